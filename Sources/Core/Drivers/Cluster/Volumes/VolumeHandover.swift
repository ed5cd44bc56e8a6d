import Bootstrap
package import ClusterModel
import Foundation
import Planning

/// Passes the volumes on an existing host from the node that it was to the node that it becomes, if their data is there. The owner
/// can also name another host, to which they have copied a volume.
///
/// A volume's node affinity is immutable, so its object is deleted and created again. Its claim and its data aren't touched. A ConfigMap,
/// which no node can write, holds the host's former node names in the meantime, and a copy of the object that is being replaced.
package struct VolumeHandover {
    /// The ConfigMap of one host key.
    private struct Record {
        let object: JSONValue
        var data: [String: JSONValue] = [:]

        init(hostKey: String) {
            let title = "slipway-volumes-\(ClusterManifests.digest(of: [.string(hostKey)]).suffix(32))"
            object = ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["namespace": "kube-system", "name": .string(title)]]
        }

        /// The host's former nodes.
        var nodes: Set<String> {
            get { words("nodes") }
            set { data["nodes"] = .string(newValue.sorted().joined(separator: " ")) }
        }

        /// The UIDs of the volumes that had no data when their node left, so that none can be missing.
        var empty: Set<String> {
            get { words("empty") }
            set { data["empty"] = newValue.isEmpty ? nil : .string(newValue.sorted().joined(separator: " ")) }
        }

        private func words(_ key: String) -> Set<String> { Set((data[key]?.text ?? "").split(separator: " ").map(String.init)) }
    }

    /// A volume of a former node, and what is known about its data.
    private struct Candidate {
        let volume: HostVolume
        let hasData: Bool
        let wasEmpty: Bool
        let isOutdated: Bool

        var isReady: Bool { hasData || !isOutdated && (wasEmpty || volume.acceptsEmpty) }

        var waiting: WaitingVolume {
            var waiting = WaitingVolume(volume.folder, isReady: isReady)
            waiting.isOutdated = isOutdated ? true : nil
            return waiting
        }
    }

    private let machine: MachineEntry
    private let hostKey: String
    private let state: ClusterState
    private let cluster: any ClusterAccess
    private let login: MachineLogin

    /// Returns nil unless the machine is on an existing host.
    package init?(of name: String, state: ClusterState, cluster: any ClusterAccess, login: MachineLogin) {
        guard let machine = state.machines[name], let key = machine.hostIdentity else { return nil }
        self.machine = machine
        hostKey = key
        self.state = state
        self.cluster = cluster
        self.login = login
    }

    /// Records which host has the node's volumes. Call this before the node is deleted.
    /// - Parameter isReachable: whether the host can be asked which of them are empty.
    func recordVolumes(isReachable: Bool, context: StepContext) async throws {
        let own = try await volumes().filter { $0.node == machine.name }
        guard !own.isEmpty else { return }
        for volume in own where volume.folder.destination != nil {
            let labels: JSONValue = .object([HostVolume.destinationLabel: .null])
            try await cluster.patch(path: "\(HostVolume.listPath)/\(volume.name)", ["metadata": ["labels": labels]])
            let advice = state.adviceToCopy([volume.folder], to: volume.folder.destination.flatMap { IPv4Address($0) })
            context.warn(
                "\(volume.name) was labeled as copied while its pod could still write to it, so the label was removed: \(advice.text)")
        }
        var record = try await record(of: hostKey) ?? Record(hostKey: hostKey)
        record.nodes.insert(machine.name)
        // A volume that can't be checked counts as having data.
        if isReachable, let found = try? await findData(of: own) {
            record.empty.formUnion(Set(own.indices).subtracting(found.withData).subtracting(found.outdated).map { own[$0].uid })
        }
        try await save(record)
    }

    /// Gives the node the volumes that its host had before. Call this before the node accepts pods.
    /// - Parameter beforeReplacing: called before a volume's object is deleted.
    /// - Returns: whether it took any, and whether some are left because their data is missing.
    func adoptVolumes(context: StepContext, beforeReplacing: () async throws -> Void) async throws -> (tookAny: Bool, isWaiting: Bool) {
        var tookAny = false
        var isWaiting = false
        for var record in try await records() {
            if let text = record.data["replacing"]?.text,
                let volume = HostVolume(try JSONDecoder().decode(JSONValue.self, from: Data(text.utf8)))
            {
                try await cluster.replace(volume, on: machine.name)
            }
            let candidates = try await candidates(in: record)
            if candidates.contains(where: \.isReady) {
                try await beforeReplacing()
            }
            for candidate in candidates where candidate.isReady {
                try await adopt(candidate, noting: &record, context: context)
            }
            let waiting = candidates.filter { !$0.isReady }.map(\.waiting)
            for volume in waiting {
                context.warn(state.warning(about: volume, on: machine.definition).text)
            }
            if waiting.isEmpty {
                try await cluster.delete(record.object)
            } else if record.data.removeValue(forKey: "replacing") != nil {
                try await save(record)
            }
            isWaiting = isWaiting || !waiting.isEmpty
            tookAny = tookAny || waiting.count < candidates.count
        }
        return (tookAny, isWaiting)
    }

    /// Returns the volumes that `adoptVolumes` has left, and whether it would take them now. Changes nothing.
    package func waitingVolumes() async throws -> [WaitingVolume] {
        var all: [WaitingVolume] = []
        for record in try await records() {
            all += try await candidates(in: record).map(\.waiting)
        }
        return all
    }

    private func adopt(_ candidate: Candidate, noting record: inout Record, context: StepContext) async throws {
        let volume = candidate.volume
        context.progress("taking over the \(candidate.hasData ? "" : "empty ")volume \(volume.name) from \(volume.node)")
        if !candidate.hasData, let mode = volume.folderMode {
            try await login.run(
                VolumeData.creationScript(volume.folder.path, mode: mode), on: machine.name, state: state,
                doing: "creating the folder of the volume \(volume.name)")
        }
        record.data["replacing"] = .string(String(decoding: try JSONEncoder().encode(volume.original), as: UTF8.self))
        try await save(record)
        try await cluster.replace(volume, on: machine.name)
    }

    // MARK: Reading

    /// Returns the records of this host's key, and of the keys that hosts at its address had before. A reinstall changes the key, and the
    /// owner may have put the data back.
    private func records() async throws -> [Record] {
        // A key in the spec is the one that the login checked.
        if let line = machine.host.flatMap({ state.desired.spec.listedHosts[$0.address] }), !machine.hasKey(of: line) {
            return []
        }
        let earlier = (state.formerHosts ?? []).filter { $0.machine.host?.address == machine.host?.address }
        var found: [Record] = []
        for key in ([hostKey] + earlier.compactMap(\.machine.hostIdentity)).uniqued() {
            // Another server may have taken the address of a host that is still a member.
            guard key == hostKey || !state.machines.values.contains(where: { $0.hostIdentity == key }) else { continue }
            if let record = try await record(of: key) {
                found.append(record)
            }
        }
        // A copied volume needs a record too while it is replaced.
        if !found.contains(where: isOwn), try await volumes(at: HostVolume.copiedListPath).contains(where: isCopiedHere) {
            found.append(Record(hostKey: hostKey))
        }
        return found
    }

    private func isOwn(_ record: Record) -> Bool { record.object == Record(hostKey: hostKey).object }

    private func isCopiedHere(_ volume: HostVolume) -> Bool {
        state.destination(of: volume.folder).map { $0 == machine.host?.address.description } == true
    }

    private func record(of key: String) async throws -> Record? {
        var record = Record(hostKey: key)
        guard let data = try await cluster.get(record.object)?["data"]?.members else { return nil }
        record.data = data
        return record
    }

    private func candidates(in record: Record) async throws -> [Candidate] {
        let former = record.nodes.filter { state.machines[$0] == nil }
        let empty = record.empty
        let left = try await volumes().filter { volume in
            state.destination(of: volume.folder) == nil ? former.contains(volume.node) : isOwn(record) && isCopiedHere(volume)
        }
        guard !left.isEmpty else { return [] }
        let found = try await findData(of: left)
        return left.enumerated().map {
            Candidate(
                volume: $1, hasData: found.withData.contains($0), wasEmpty: empty.contains($1.uid), isOutdated: found.outdated.contains($0))
        }
    }

    private func findData(of volumes: [HostVolume]) async throws -> VolumeData.Findings {
        let script = VolumeData.checkScript(volumes.map(\.folder.path))
        let result = try await login.run(script, on: machine.name, state: state, doing: "looking for the data of its volumes")
        return VolumeData.Findings(result.text)
    }

    private func volumes(at path: String = HostVolume.listPath) async throws -> [HostVolume] {
        (try await cluster.get(path: path)?["items"]?.elements ?? []).compactMap(HostVolume.init)
    }

    private func save(_ record: Record) async throws { try await cluster.apply(record.object.merging(["data": .object(record.data)])) }
}

extension ClusterAccess {
    /// Replaces a volume's object with one on another node, or finishes an interrupted replacement.
    func replace(_ volume: HostVolume, on node: String) async throws {
        try await remove(volume)
        guard try await get(volume.original) == nil else { return }
        try await apply(volume.copy(on: node))
        guard let claim = volume.folder.claim?.split(separator: "/"), claim.count == 2 else { return }
        // The claim is `Lost` now, and its pod can't be scheduled. Kubernetes would correct that too, but takes up to 15 seconds.
        let path = "/api/v1/namespaces/\(claim[0])/persistentvolumeclaims/\(claim[1])/status"
        try? await patch(path: path, ["status": volume.claimStatus])
    }

    /// Deletes a volume's object, unless it was replaced already. No provisioner erases the data of a volume that is still claimed.
    func remove(_ volume: HostVolume) async throws {
        func exists() async throws -> Bool { try await get(volume.original)?["metadata"]?["uid"]?.text == volume.uid }
        guard try await exists() else { return }
        // In the other order, Kubernetes would add its finalizer again.
        try await delete(volume.original)
        try await removeFinalizers(of: volume.original)
        guard try await exists() else { return }
        throw SlipwayError(
            .failed, doing: "taking over the volume \(volume.name)", cause: "its object for \(volume.node) still exists",
            hint: "run the same command again", retry: .transient)
    }
}
