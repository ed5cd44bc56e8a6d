import Bootstrap
package import ClusterModel
import Foundation

/// The progress of the moves from one node, in a ConfigMap that no node can write.
///
/// A volume's object alone says which copy is the real one. The record only covers the moment in which that object is replaced, and
/// remembers which applications have yet to come back.
package struct MoveRecord {
    struct Contents: Codable, Equatable {
        /// The objects that are being replaced, as they were, and the node that they go to.
        var volumes: [JSONValue] = []
        var destination = ""
        /// The claims that had a ready pod when their move began.
        var running: Set<String> = []
        /// The ones among them that have moved, and whose pods haven't been ready since.
        var awaited: Set<String> = []
    }

    var contents = Contents()
    private var stored = Contents()
    private let node: String
    private let cluster: any ClusterAccess

    private var object: JSONValue {
        ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["namespace": "kube-system", "name": .string("slipway-move-\(node)")]]
    }

    /// Reads the node's record, which is empty if there is none.
    package init(of node: String, in cluster: any ClusterAccess) async throws {
        self.node = node
        self.cluster = cluster
        guard let text = try await cluster.get(object)?["data"]?["move"]?.text else { return }
        contents = try JSONDecoder().decode(Contents.self, from: Data(text.utf8))
        stored = contents
    }

    mutating func save() async throws {
        guard contents != stored else { return }
        if contents == Contents() {
            try await cluster.delete(object)
        } else {
            let text = String(decoding: try JSONEncoder().encode(contents), as: UTF8.self)
            try await cluster.apply(object.merging(["data": ["move": .string(text)]]))
        }
        stored = contents
    }

    /// Returns the volumes whose objects an interrupted handover has deleted, on the node where `finishHandover` will put them.
    package func missingVolumes() async throws -> [BoundVolume] {
        let (volumes, live) = try await readVolumes()
        return volumes.filter { live[$0.name] == nil }.compactMap { volume in
            guard let claim = volume.folder.claim?.split(separator: "/").map(String.init), claim.count == 2 else { return nil }
            var bound = BoundVolume(namespace: claim[0], claim: claim[1], nodes: [owner(given: live)], isOfMachine: true)
            bound.followsHost = true
            bound.folder = volume.folder
            bound.folder?.node = owner(given: live)
            return bound
        }
    }

    /// Creates the objects that a handover has deleted, and takes the mark off the real copies. Does nothing between handovers.
    mutating func finishHandover(login: MachineLogin, context: StepContext) async throws {
        guard !contents.volumes.isEmpty else { return }
        let (volumes, live) = try await readVolumes()
        let owner = owner(given: live)
        for volume in volumes {
            let object = live[volume.name]
            let isDeleted = object == nil || object?["metadata"]?["deletionTimestamp"] != nil
            guard isDeleted else { continue }
            try await cluster.replace(volume, on: owner)
        }
        await login.mark(volumes, asOutdated: false, on: owner, context: context)
        if owner != node {
            let claims = contents.running.intersection(volumes.compactMap(\.folder.claim))
            contents.running.subtract(claims)
            contents.awaited.formUnion(claims)
        }
        contents.volumes = []
        contents.destination = ""
        try await save()
    }

    private func readVolumes() async throws -> (recorded: [HostVolume], live: [String: JSONValue]) {
        let volumes = contents.volumes.compactMap(HostVolume.init)
        var live: [String: JSONValue] = [:]
        for volume in volumes {
            live[volume.name] = try await cluster.get(volume.original)
        }
        return (volumes, live)
    }

    /// All objects are deleted before the first is created again, so one on the destination proves that no pod has used the others since.
    private func owner(given live: [String: JSONValue]) -> String {
        live.values.contains { HostVolume($0)?.node == contents.destination } ? contents.destination : node
    }
}

extension MachineLogin {
    /// Only warns of a failure, because a full disk must not block a move, nor a dead machine its own removal.
    func mark(_ volumes: [HostVolume], asOutdated isOutdated: Bool, on machine: String, context: StepContext) async {
        let state = await context.state()
        for volume in volumes {
            let script = VolumeCopyScripts(volume: volume.name, path: volume.folder.path, in: state).mark(isOutdated: isOutdated)
            do {
                try await run(script, on: machine, state: state, doing: "marking a folder")
            } catch {
                let mark = "\(TerminalText.clean(volume.folder.path))/\(HostVolume.outdatedMark)"
                let cause = SlipwayError(wrapping: error, doing: "marking a folder").cause
                context.warn("\(mark) on \(machine) wasn't \(isOutdated ? "created" : "deleted"): \(cause)")
            }
        }
    }
}
