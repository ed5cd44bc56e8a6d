import Bootstrap
import ClusterModel
import Foundation

/// Passes the volumes on an existing host from the node that it was to the node that it becomes.
///
/// A volume's node affinity is immutable, so its object is deleted and created again. Its claim and its data aren't touched. A ConfigMap,
/// which no node can write, holds the host's former node names in the meantime, and a copy of the object that is being replaced.
struct VolumeHandover {
    private let machine: MachineEntry
    private let state: ClusterState
    private let cluster: any ClusterAccess
    private let record: JSONValue

    /// Returns nil unless the machine is on an existing host.
    init?(of name: String, state: ClusterState, cluster: any ClusterAccess) {
        guard let machine = state.machines[name], let key = machine.hostIdentity else { return nil }
        (self.machine, self.state, self.cluster) = (machine, state, cluster)
        let title = "slipway-volumes-\(ClusterManifests.digest(of: [.string(key)]).suffix(32))"
        record = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["namespace": "kube-system", "name": .string(title)]]
    }

    /// Records which host has the node's volumes. Call this before the node is deleted.
    func recordVolumes() async throws {
        guard try await volumes().contains(where: { $0.node == machine.name }) else { return }
        var data = try await cluster.get(record)?["data"]?.members ?? [:]
        data["nodes"] = .string(Self.nodes(in: data).union([machine.name]).sorted().joined(separator: " "))
        try await save(data)
    }

    /// Gives the node the volumes that its host had before. Call this before the node accepts pods.
    func adoptVolumes(context: StepContext) async throws {
        guard var data = try await cluster.get(record)?["data"]?.members else { return }
        // A key in the spec is the one that the login checked.
        if let line = machine.host.flatMap({ state.desired.spec.listedHosts[$0.address] }), !machine.hasKey(of: line) { return }
        if let text = data["replacing"]?.text, let volume = HostVolume(try JSONDecoder().decode(JSONValue.self, from: Data(text.utf8))) {
            try await replace(volume)
        }
        let former = Self.nodes(in: data).filter { state.machines[$0] == nil }
        for volume in try await volumes() where former.contains(volume.node) {
            context.progress("taking over the volume \(volume.name) from \(volume.node)")
            data["replacing"] = .string(String(decoding: try JSONEncoder().encode(volume.original), as: UTF8.self))
            try await save(data)
            try await replace(volume)
        }
        try await cluster.delete(record)
    }

    /// Replaces the object, or finishes an interrupted replacement. No provisioner erases the data of a volume that is still claimed.
    private func replace(_ volume: HostVolume) async throws {
        func currentUID() async throws -> String? { try await cluster.get(volume.original)?["metadata"]?["uid"]?.text }
        if try await currentUID() == volume.uid {
            // In the other order, Kubernetes would add its finalizer again.
            try await cluster.delete(volume.original)
            try await cluster.removeFinalizers(of: volume.original)
        }
        switch try await currentUID() {
        case nil: try await cluster.apply(volume.copy(on: machine.name))
        case volume.uid:
            throw SlipwayError(
                .failed, doing: "taking over the volume \(volume.name)", cause: "its object for \(volume.node) still exists",
                hint: "run the same command again", retry: .transient)
        default: break
        }
    }

    private func volumes() async throws -> [HostVolume] {
        (try await cluster.get(path: HostVolume.listPath)?["items"]?.elements ?? []).compactMap(HostVolume.init)
    }

    private func save(_ data: [String: JSONValue]) async throws { try await cluster.apply(record.merging(["data": .object(data)])) }

    private static func nodes(in data: [String: JSONValue]) -> Set<String> {
        Set((data["nodes"]?.text ?? "").split(separator: " ").map(String.init))
    }
}
