import ClusterModel
import SimulatedCloud
import Synchronization
import TestSupport

/// A cluster with two workers and no pods. With so few workers, a single mistake takes an application down.
struct ApplicationCluster: Sendable, Hashable {
    enum Layout {
        case onePool, twoPools
        /// One pool, and three control plane nodes.
        case highlyAvailable
    }

    var provider: CloudProvider
    var layout: Layout

    var pools: [(name: String, count: Int)] { layout == .twoPools ? [("nodes", 1), ("other", 1)] : [("nodes", 2)] }
    var sizes: (small: String, large: String) { base.sizes }

    private var base: MatrixCluster { MatrixCluster(provider: provider, controlPlaneCount: layout == .highlyAvailable ? 3 : 1) }

    private var spec: String {
        let spec = base.spec(workers: pools[0].count)
        guard layout == .twoPools else { return spec }
        let zone = provider == .aws ? "us-east-1a" : "local-a"
        let machines =
            provider == .hosts
            ? "hosts: [{address: 192.0.2.21, zone: \(zone)}]" : "count: 1, zones: [\(zone)], instanceType: \(sizes.small)"
        // The spec ends with the list of pools.
        return "\(spec.dropLast()), {name: other, \(machines)}]"
    }

    private typealias Creation = Task<(simulator: Simulator, files: FolderCopy), any Error>
    private static let created = Mutex<[ApplicationCluster: Creation]>([:])

    private func create() async throws -> (simulator: Simulator, files: FolderCopy) {
        try await Shell.with(simulator: Simulator(provider: provider, versions: MatrixCluster.releases)) { shell in
            try await shell.require("create -f", try shell.write(spec, to: "demo.yaml"), "--yes")
            return (Simulator(copying: shell.simulator), try FolderCopy(of: shell.folder))
        }
    }

    /// Runs `body` on a copy of the cluster, which is created on first use. The caller checks the monitor.
    func withCopy<Result>(_ body: (Shell) async throws -> Result) async throws -> Result {
        let creation = Self.created.withLock { created in
            let creation = created[self] ?? Task { try await create() }
            created[self] = creation
            return creation
        }
        return try await Shell.withCopy(of: try await creation.value, body)
    }
}
