import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// A cluster that cases of the safety matrix start from: three workers that run an application, and one backup.
struct MatrixCluster: Sendable, Hashable, CustomStringConvertible {
    var provider: CloudProvider
    var controlPlaneCount: Int

    static let all = [1, 3].flatMap { count in [CloudProvider.local, .aws, .hosts].map { Self(provider: $0, controlPlaneCount: count) } }
    static let onHetzner = [1, 3].map { Self(provider: .hetzner, controlPlaneCount: $0) }
    static let releases = SupportedVersions.tested.suffix(2).map(\.version)
    static let workerCount = 3

    var description: String { "\(provider.rawValue)-\(controlPlaneCount)" }

    var sizes: (small: String, large: String) {
        switch provider {
        case .aws: ("t3.medium", "t3.large")
        case .hetzner: ("cpx22", "cpx32")
        default: ("local.small", "local.medium")
        }
    }

    /// The zones of the control plane, followed by one that it can move to.
    private var zones: [String] {
        provider == .hetzner
            ? ["fsn1", "nbg1", "hel1", "nbg1"] : ["a", "b", "c", "d"].map { (provider == .aws ? "us-east-1" : "local-") + $0 }
    }

    /// A change of the spec that is stored but not yet applied.
    enum Change: String, CaseIterable {
        case none, more, fewer, size, fewerAndLarger, sizeInPlace, renamedPool, controlPlaneSize, controlPlaneZone, release
        /// Combined edits. Each also adds a label, which changes the nodes that stay.
        case moreAndLabel, sizeAndMore, releaseAndMore

        var addsWorker: Bool { [.more, .moreAndLabel, .sizeAndMore, .releaseAndMore].contains(self) }

        /// Hosts have no sizes, and Hetzner has no fourth location in one network.
        func applies(to cluster: MatrixCluster) -> Bool {
            if self == .controlPlaneZone, cluster.provider == .hetzner { return cluster.controlPlaneCount == 1 }
            return cluster.provider != .hosts || ![.size, .sizeAndMore, .fewerAndLarger, .sizeInPlace, .controlPlaneSize].contains(self)
        }
    }

    func spec(_ change: Change = .none, workers: Int? = nil) -> String {
        let count = workers ?? Self.workerCount + (change.addsWorker ? 1 : [.fewer, .fewerAndLarger].contains(change) ? -1 : 0)
        let zones = (0..<controlPlaneCount).map { self.zones[$0 == 0 && change == .controlPlaneZone ? 3 : $0] }
        let range = provider == .aws ? "10.0.0.0/8" : "198.51.100.0/24"
        let controlPlane: String
        let pool: String
        if provider == .hosts {
            controlPlane = "hosts: [\(zones.enumerated().map { "{address: 192.0.2.\($0 + 1), zone: \($1)}" }.joined(separator: ", "))]"
            pool = "hosts: [\((1...count).map { "{address: 192.0.2.1\($0), zone: local-a}" }.joined(separator: ", "))]"
        } else {
            let size = [.size, .sizeAndMore, .fewerAndLarger, .sizeInPlace].contains(change) ? sizes.large : sizes.small
            let controlPlaneSize = change == .controlPlaneSize ? sizes.large : sizes.small
            controlPlane = "count: \(controlPlaneCount), zones: [\(zones.joined(separator: ", "))], instanceType: \(controlPlaneSize)"
            pool =
                "count: \(count), zones: [\(self.zones[0])], instanceType: \(size)"
                + (change == .sizeInPlace ? ", update: {strategy: inPlace}" : "")
        }
        let labels = change.addsWorker && change != .more ? ", labels: {tier: web}" : ""
        return """
            apiVersion: \(Cluster.apiVersion)
            kind: Cluster
            metadata: {name: demo}
            spec:
              kubernetesVersion: \(Self.releases[[.release, .releaseAndMore].contains(change) ? 1 : 0])
              cloud: {provider: \(provider.rawValue)\(provider == .aws ? ", aws: {region: us-east-1}" : "")}
              \(provider.traits.enforcesAccess ? "access: {api: [\(range)], ssh: [\(range)]}" : "")
              assets: {source: /mirror}
              addons: []
              controlPlane: {\(controlPlane)}
              pools: [{name: \(change == .renamedPool ? "workers" : "nodes"), \(pool)\(labels)}]
            """
    }

    private static let created = Dictionary(
        uniqueKeysWithValues: (all + onHetzner).map { cluster in (cluster, Task { try await cluster.create() }) })

    private func create() async throws -> (simulator: Simulator, files: FolderCopy) {
        try await Shell.with(simulator: Simulator(provider: provider, versions: Self.releases)) { shell in
            try await shell.require("create -f", try shell.write(spec(), to: "demo.yaml"), "--yes")
            shell.simulator.network(try shell.uid) { $0.deploy("web", replicas: Self.workerCount) }
            try await shell.require("backup")
            return (Simulator(copying: shell.simulator), try FolderCopy(of: shell.folder))
        }
    }

    /// Runs `body` on a copy of the cluster. The caller checks the monitor.
    func withCopy<Result>(_ body: (Shell) async throws -> Result) async throws -> Result {
        let original = try await #require(Self.created[self]).value
        return try await Shell.withCopy(of: original, body)
    }
}

extension Shell {
    /// Runs `body` on a copy of a simulator and its store, an hour later. The caller checks the monitor.
    static func withCopy<Result>(of original: (simulator: Simulator, files: FolderCopy), _ body: (Shell) async throws -> Result)
        async throws -> Result
    {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-safety-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try original.files.write(to: folder)
        let clock = TestClock(start: TestClock().now + 3600)
        // The clock's random numbers count up, and must not repeat the uid of the original.
        for _ in 0..<100 { _ = clock.context.randomHex(8) }
        let simulator = Simulator(copying: original.simulator, run: clock.context, monitor: SafetyMonitor())
        var shell = Shell(folder: folder, simulator: simulator, clock: clock)
        shell.width = 120
        return try await body(shell)
    }

    /// Turns `"update --yes"` into the arguments of that command for the cluster demo.
    static func arguments(_ line: String) -> [String] {
        let words = line.split(separator: " ").map(String.init)
        return [words[0], "cluster", "demo"] + words.dropFirst()
    }

    /// Runs a command that has to succeed on the cluster demo.
    func require(_ line: String, _ more: String...) async throws {
        let run = await run(Self.arguments(line) + more)
        try #require(run.code == 0, "\(line): \(run.messages)")
    }

    func offerUpgrades(_ packages: [String]) {
        for name in simulator.with({ Array($0.machines.keys) }) { simulator.machine(name) { $0.upgrades = packages } }
    }

    func machines(_ role: MachineRole) -> [MachineRecord] {
        simulator.with { $0.machines.values.map(\.record) }.filter { $0.role == role }.sorted { $0.name < $1.name }
    }
}
