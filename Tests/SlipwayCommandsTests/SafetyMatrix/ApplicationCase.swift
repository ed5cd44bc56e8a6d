import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

/// One command that ends pods, run against one shape of application.
struct ApplicationCase: Sendable, CustomStringConvertible {
    enum Command: String, CaseIterable {
        case rollAll, resize, resizeInPlace, shrink, deletePool, deleteMachine, patch, upgrade, taint, maxPods

        /// Local machines are never patched, and the specs of hosts have neither sizes nor counts.
        func applies(to provider: CloudProvider) -> Bool {
            provider == .hosts ? [.patch, .upgrade, .taint, .maxPods].contains(self) : provider != .local || self != .patch
        }
    }

    var shape: WorkloadShape
    var command: Command
    var provider: CloudProvider

    var description: String { "\(shape)/\(command)/\(provider.rawValue)" }

    private var cluster: ApplicationCluster {
        ApplicationCluster(provider: provider, layout: shape == .spread ? .twoPools : shape == .controlPlane ? .highlyAvailable : .onePool)
    }

    /// Whether the pods have somewhere to go and can run there, so that the command has no reason to stop.
    private var mustSucceed: Bool {
        guard [.spread, .halfReady, .slowToStop, .stateful, .slowDaemonSet, .controlPlane].contains(shape) else { return false }
        return command == .deletePool ? [.spread, .controlPlane].contains(shape) : ![.taint, .maxPods].contains(command)
    }

    /// Runs the command, and runs it again without a fix if it stops.
    /// - Returns: the rules that were broken.
    func violations() async throws -> [String] {
        try await cluster.withCopy { shell in
            let uid = try shell.uid
            shell.simulator.network(uid) { network in
                // These older pods use up the new limit.
                if command == .maxPods { network.deploy("filler", replicas: 2) }
                network.deploy(shape)
            }
            func network() throws -> Simulator.Network { try #require(shell.simulator.with { $0.networks[uid] }) }
            let running = try network().pods.filter(\.isServing).byApplication.keys.sorted()
            try #require(running.contains(shape.workload.application))
            let line = try await prepare(shell) + ["--yes"]

            var found: [String] = []
            for attempt in ["first run", "second run"] {
                shell.simulator.monitor?.beginCommand()
                let run = await shell.run(line)
                found += problems(of: run, running: running, try network()).map { "\(attempt): \($0)" }
                if run.code == 0 { break }
            }
            return (shell.simulator.monitor?.violations ?? []) + found
        }
    }

    private func problems(of run: Shell.Run, running: [Application], _ network: Simulator.Network) -> [String] {
        guard run.code != 0 else {
            // A DaemonSet wants no pods once its nodes are deleted.
            let expected = running.filter { !$0.isDaemonSet || command != .deletePool }
            return expected.filter { !network.pods(of: $0).contains(where: \.isServing) }.map { "exit code 0, but \($0) has no ready pod" }
        }
        let messages = run.messages.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        let ending = "exit code \(run.code): \(messages.suffix(400))"
        if mustSucceed { return ["the pods can move, but it stopped with \(ending)"] }
        if run.code != 77 { return ["it failed instead of refusing, with \(ending)"] }
        let isNamed = running.contains { messages.contains("\($0.namespace)/\($0.name)") }
        return isNamed ? [] : ["the refusal names no application, with \(ending)"]
    }

    /// Stores the change that the command applies, and returns the command's arguments.
    private func prepare(_ shell: Shell) async throws -> [String] {
        func set(_ field: String) async throws {
            for pool in cluster.pools { try await shell.require("set", "pools.\(pool.name).\(field)") }
        }
        switch command {
        case .rollAll: return Shell.arguments("rolling-update --all")
        case .resize, .resizeInPlace:
            if command == .resizeInPlace { try await set("update.strategy=inPlace") }
            try await set("instanceType=\(cluster.sizes.large)")
            return Shell.arguments("rolling-update")
        case .shrink: try await shell.require("set pools.nodes.count=\(cluster.pools[0].count - 1)")
        case .deletePool: return ["delete", "pool", "demo", "nodes"]
        case .deleteMachine:
            let machine = try #require(shell.machines(shape == .controlPlane ? .controlPlane : .worker).first)
            return ["delete", "machine", "demo", machine.name]
        case .patch:
            shell.offerUpgrades(["linux-image-amd64"])
            return Shell.arguments("patch")
        case .upgrade: return Shell.arguments("upgrade")
        case .taint: try await set("taints=[{key: dedicated, value: x, effect: NoExecute}]")
        case .maxPods: try await set("kubelet.maxPods=1")
        }
        return Shell.arguments("update")
    }
}
