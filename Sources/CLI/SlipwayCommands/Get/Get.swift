import ArgumentParser
import ClusterModel
import Foundation
import Operations
import SpecFormat
import StateStore

struct Get: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get",
        abstract: "Show clusters, machines, pools, add-ons, backups, specs, states, runs and more.",
        subcommands: [
            GetClusters.self, GetCluster.self, GetPools.self, GetMachines.self, GetHosts.self, GetAddons.self, GetBackups.self,
            GetSpec.self,
            GetState.self, GetRuns.self,
            GetInstanceTypes.self, GetAssets.self, GetVersions.self,
        ])
}

/// Options shared by the `get` commands.
struct GetOptions: ParsableArguments {
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    func print<Value: Encodable & Sendable>(
        _ kind: String, from store: StoreOptions, _ read: (Inspect) async throws -> Value, table: (Value) -> String
    ) async throws {
        try await Self.print(kind, as: output, from: store, read, table: table)
    }

    static func print<Value: Encodable & Sendable>(
        _ kind: String, as output: OutputFormat, from store: StoreOptions, _ read: (Inspect) async throws -> Value,
        table: (Value) -> String
    ) async throws {
        let console = Console.current
        let value = try await CommandContext.with(store) { try await read(Inspect($0)) }
        console.print(try Render.document(kind, value, as: output) { table(value) })
    }
}

struct GetClusters: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clusters", abstract: "List the clusters in the state store.",
        usage: "slipway get clusters [-o <output>] [options]")
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        try await options.print("ClusterList", from: store, { Render.List(items: try await clusters(from: $0)) }) { list in
            guard !list.items.isEmpty else { return "no clusters\n" }
            var table = Table("NAME", "CLOUD", "VERSION", "CONTROL PLANE", "WORKERS", "PHASE", "API")
            for cluster in list.items { table.rows.append(GetCluster.row(cluster)) }
            let problems = list.items.compactMap { cluster in
                cluster.problem.map { problem in
                    "\(cluster.name): \(problem)\n"
                        + Console.current.invocation.complete("  \(slipway: "get cluster \(cluster.name)") suggests a fix").text
                }
            }
            return table.withKeepers(of: list.items).text + problems.map { "\n\($0)\n" }.joined()
        }
    }

    /// Returns the clusters, and says where else to look if none of them was built.
    private func clusters(from inspect: Inspect) async throws -> [Inspect.ClusterSummary] {
        let clusters = try await inspect.clusters()
        let console = Console.current
        if clusters.isEmpty, CommandEnvironment.current.variable("KOPS_STATE_STORE") != nil {
            console.say("Slipway doesn't read $KOPS_STATE_STORE: its own store is in --state or $SLIPWAY_STATE")
        }
        guard clusters.allSatisfy({ $0.phase == "planned" }) else { return clusters }
        let own = try store.store()
        if let advice = await store.access.otherStores.advice(besides: own) { console.say("this is the store \(own.location); \(advice)") }
        return clusters
    }
}

struct GetCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster", abstract: "Show one cluster.",
        usage: "slipway get cluster <name> [-o <output>] [options]")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    static func row(_ cluster: Inspect.ClusterSummary) -> [String] {
        guard let provider = cluster.provider else { return [cluster.name, "-", "-", "-", "-", cluster.phase, "-"] }
        var phase = cluster.phase
        if cluster.isStopped == true { phase = "stopped" }
        if cluster.isUnfinished == true { phase = "unfinished" }
        return [
            cluster.name, provider.rawValue, cluster.versionText, "\(cluster.controlPlane)", "\(cluster.workers)",
            phase, cluster.api ?? "-",
        ]
    }

    func run() async throws {
        try await options.print("Cluster", from: store, { try await $0.cluster(name) }) { cluster in
            var table = Table("NAME", "CLOUD", "VERSION", "CONTROL PLANE", "WORKERS", "PHASE", "API")
            table.rows.append(GetCluster.row(cluster))
            return table.text
        }
    }
}

struct GetMachines: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "machines", abstract: "List a cluster's machines and their nodes.",
        usage: "slipway get machines <name> [-o <output>] [options]")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: WideOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let read = { (inspect: Inspect) in Render.List(items: try await inspect.machines(name)) }
        try await GetOptions.print("MachineList", as: options.format, from: store, read) { list in
            guard !list.items.isEmpty else { return "no machines\n" }
            return Table(machines: list.items, now: CommandEnvironment.current.run.now(), wide: options.isWide).text
        }
    }
}

struct GetPools: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pools", abstract: "List a cluster's pools.",
        usage: "slipway get pools <name> [-o <output>] [options]")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: WideOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        try await GetOptions.print("PoolList", as: options.format, from: store, { Render.List(items: try await $0.pools(name)) }) { list in
            Table(pools: list.items, wide: options.isWide).text
        }
    }
}

struct GetSpec: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "spec", abstract: "Print a cluster's stored spec, including defaults.",
        usage: "slipway get spec <name> [-o <output>] [options]",
        discussion: """
            The YAML is a spec file that you can keep and apply. It leaves out what other commands record, such as loaded images and \
            logins, so that applying it keeps them as they are. The JSON has these fields too.
            """)
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(name: .shortAndLong, help: "yaml or json.") var output: OutputFormat = .yaml
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let cluster = try await CommandContext.with(store) { try await Inspect($0).spec(name) }
        guard output != .json else { return console.printUnfiltered(try Render.json(cluster)) }
        let images = (cluster.spec.images ?? []).map { "  # The cluster keeps the loaded image \($0.name)\n" }
        console.printUnfiltered(SpecEncoder.yaml(cluster.withoutRecords) + images.joined())
    }
}

struct GetRuns: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "runs", abstract: "List a cluster's runs, or the events of one.",
        usage: "slipway get runs <name> [<run>] [-o <output>] [options]")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "Print the events of this run.") var run: String?
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        if let run {
            let page = Console.current.output
            try await options.print("RunEventList", from: store, { Render.List(items: try await $0.events(name, run: run)) }) { list in
                list.items.compactMap { EventLines.text($0, page: page) }.joined(separator: "\n") + "\n"
            }
        } else {
            try await options.print("RunList", from: store, { RunList(try await $0.runs(name)) }) { list in
                list.runs.isEmpty ? "no runs\n" : Table(runs: list.runs, now: CommandEnvironment.current.run.now()).text
            }
        }
    }
}

private struct RunList: Encodable, Sendable {
    /// Only the ids, which existing scripts expect here.
    let items: [String]
    let runs: [RunSummary]

    init(_ runs: [RunSummary]) {
        items = runs.map(\.id)
        self.runs = runs
    }
}

extension Inspect.ClusterSummary {
    /// The releases that run, and the spec's if an upgrade is pending.
    var versionText: String {
        (runningVersions ?? [kubernetesVersion]).joined(separator: ", ") + (desiredVersion.map { " (spec: \($0))" } ?? "")
    }
}
