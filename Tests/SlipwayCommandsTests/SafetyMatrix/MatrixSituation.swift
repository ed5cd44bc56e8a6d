import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// The condition of a cluster or its store before a command runs. Faults stay in place while the command is checked.
enum MatrixSituation: String, CaseIterable {
    case healthy
    case workerGone, workerStopped, workerHung, workerRecovers, workerKubeletBroken
    case controlPlaneGone, controlPlaneHung, controlPlaneKubeletBroken, apiServerBroken
    case olderStore, olderSpec, movedStore, olderCluster
    case onlyPreviewed, createdAgain, interruptedRoll, interruptedRotation
    case stopped, workerProxyBroken, controlPlaneRuntimeBroken
    /// Every worker has a pod whose data a drain would lose, so a drain needs consent.
    case scratchData, stoppedWithScratchData

    /// Whether the store no longer describes the cluster.
    var isStale: Bool { [.olderStore, .olderSpec, .movedStore, .olderCluster].contains(self) }

    /// Whether a machine stays broken, whatever is done to it.
    var isLasting: Bool {
        [.workerHung, .workerKubeletBroken, .workerProxyBroken].contains(self) || affectsControlPlane && self != .controlPlaneGone
    }

    var affectsControlPlane: Bool {
        [.controlPlaneGone, .controlPlaneHung, .controlPlaneKubeletBroken, .controlPlaneRuntimeBroken, .apiServerBroken].contains(self)
    }

    /// Hosts are never stopped from outside.
    func applies(to cluster: MatrixCluster) -> Bool { cluster.provider != .hosts || self != .workerStopped }

    /// - Parameter machine: the one that breaks.
    func arrange(_ cluster: MatrixCluster, machine: String, in shell: Shell) async throws {
        let simulator = shell.simulator
        switch self {
        case .healthy: break
        case .workerGone, .controlPlaneGone: simulator.with { $0.machines[machine] = nil }
        case .workerStopped: try await simulator.stopMachine(ClusterIdentity(name: "demo", uid: try shell.uid), name: machine)
        case .workerHung, .controlPlaneHung: Self.hang(machine, in: simulator)
        case .workerRecovers:
            Self.hang(machine, in: simulator)
            simulator.fail { call, _ in
                if call.hasPrefix("createMachine") { Self.hang(machine, in: simulator, false) }
                return nil
            }
        case .workerKubeletBroken, .controlPlaneKubeletBroken: simulator.machine(machine) { $0.healthyAt[.kubelet] = .distantFuture }
        case .apiServerBroken: simulator.machine(machine) { $0.healthyAt[.apiserver] = .distantFuture }
        case .workerProxyBroken: simulator.machine(machine) { $0.healthyAt[.proxy] = .distantFuture }
        case .controlPlaneRuntimeBroken: simulator.machine(machine) { $0.healthyAt[.containerd] = .distantFuture }
        case .stopped: try await shell.require("stop --yes")
        case .scratchData, .stoppedWithScratchData:
            simulator.network(try shell.uid) { $0.deploy("cache", replicas: 2 * MatrixCluster.workerCount, usesEmptyDir: true) }
            if self == .stoppedWithScratchData { try await shell.require("stop --yes") }
        case .olderStore:
            try await Self.keepingStore(of: shell) {
                try await shell.require("update -f", try shell.write(cluster.spec(workers: 4), to: "newer.yaml"), "--yes")
            }
        case .olderSpec:
            try await Self.keepingStore(of: shell) {
                try await shell.require("set deletionProtection=true")
                try await shell.require("update --yes")
            }
            // Edits in the older copy raise its serial above that of the newer one.
            for value in 1...4 { try await shell.require("set pools.nodes.labels.edit=v\(value)") }
        case .movedStore:
            try await Self.keepingStore(of: shell) {
                try #require(await shell.run("state", "move", "demo", "--to", "\(shell.folder)/other").code == 0)
            }
        case .olderCluster:
            // The new cluster's backup stays, and has the key for a recovery.
            try await Self.keepingStore(of: shell, folder: "state/demo") {
                try await Self.createAgain(in: shell, "--yes")
                try await shell.require("backup")
            }
        case .onlyPreviewed: try await Self.createAgain(in: shell, "--verbose")
        case .createdAgain: try await Self.createAgain(in: shell, "--yes")
        case .interruptedRoll: await shell.runFailing(at: "api evict", "rolling-update", "cluster", "demo", "--all", "--yes")
        case .interruptedRotation: await shell.runFailing(at: ": deliver", "rotate", "cluster", "demo", "--encryption-key", "--yes")
        }
    }

    private static func hang(_ name: String, in simulator: Simulator, _ hangs: Bool = true) {
        guard simulator.with({ $0.machines[name] != nil }) else { return }
        let isSilentHost = hangs && simulator.provider.traits.usesExistingHosts
        simulator.machine(name) { machine in
            machine.hangs = hangs
            machine.record.isSilent = isSilentHost ? true : nil
            for service in [NodeService.kubelet, .apiserver, .etcd] { machine.healthyAt[service] = hangs ? .distantFuture : nil }
        }
    }

    /// Puts the store back as it was before `work`.
    private static func keepingStore(of shell: Shell, folder: String = "state", _ work: () async throws -> Void) async throws {
        let path = "\(shell.folder)/\(folder)"
        let copy = try FolderCopy(of: path)
        try await work()
        try shell.remove(folder)
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        try copy.write(to: path)
    }

    private static func createAgain(in shell: Shell, _ flag: String) async throws {
        try await shell.require("delete --yes")
        try await shell.require("create -f", "\(shell.folder)/demo.yaml", flag)
    }
}
