import Bootstrap
package import ClusterModel
import Foundation

/// The progress of the moves from one node, in a ConfigMap that no node can write.
///
/// A volume's object says which copy is the real one. The record takes its place while that object is replaced, and remembers which
/// applications have yet to come back.
package struct MoveRecord {
    struct Contents: Codable, Equatable {
        /// The objects that are being replaced, as they were, and the node that they go to.
        var volumes: [JSONValue] = []
        var destination = ""
        /// Whether the destination's copies are the real ones. It is set once all objects are deleted and no pod has the old copies.
        var isCommitted = false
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

    /// The node that the volumes of the current handover belong to.
    private var owner: String { contents.isCommitted ? contents.destination : node }

    /// Returns the volumes whose objects an interrupted handover has deleted, on the node where `finishHandover` will put them.
    package func missingVolumes() async throws -> [BoundVolume] {
        var missing: [BoundVolume] = []
        for volume in contents.volumes.compactMap(HostVolume.init) {
            guard try await cluster.get(volume.original) == nil else { continue }
            guard let claim = volume.folder.claim?.split(separator: "/").map(String.init), claim.count == 2 else { continue }
            var bound = BoundVolume(namespace: claim[0], claim: claim[1], nodes: [owner], isOfMachine: true)
            bound.followsHost = true
            bound.folder = volume.folder
            bound.folder?.node = owner
            missing.append(bound)
        }
        return missing
    }

    /// Creates the objects that a handover has deleted: on the destination if it was committed, and otherwise where they were.
    mutating func finishHandover(login: MachineLogin, context: StepContext) async throws {
        let volumes = contents.volumes.compactMap(HostVolume.init)
        guard !volumes.isEmpty else { return }
        // The mark goes first, so that no pod ever runs on a folder that looks safe to delete.
        await login.mark(volumes, asOutdated: false, on: owner, context: context)
        if contents.isCommitted {
            let claims = contents.running.intersection(volumes.compactMap(\.folder.claim))
            contents.running.subtract(claims)
            contents.awaited.formUnion(claims)
        }
        for volume in volumes {
            let object = try await cluster.get(volume.original)
            let isDeleted = object == nil || object?["metadata"]?["deletionTimestamp"] != nil
            guard isDeleted else { continue }
            try await cluster.replace(volume, on: owner)
        }
        contents = Contents(running: contents.running, awaited: contents.awaited)
        try await save()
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
