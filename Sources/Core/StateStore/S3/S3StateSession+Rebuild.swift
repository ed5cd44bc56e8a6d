import AWSAPI
public import ClusterModel

extension S3StateSession {
    /// Rebuilds the state. The lost document's segments and history are left in place for inspection.
    @discardableResult
    public func rebuild(_ state: ClusterState, secrets: [String: Secret]) async throws -> KeyInfo {
        if phase.followed(by: state) != nil { return try await succeed(with: state, secrets) }
        try phase.checkMayBegin(state, cluster: cluster, doing: "rebuilding the state")
        var state = state
        if let backup = try await store.newestGoodBackup(keys) { state.serial = max(state.serial, backup.serial + 1) }
        let use = try await seal(secrets, lineage: state.lineage)
        var document = StateDocument(state)
        // Start past all earlier sequence numbers, so that the new segments get an unused prefix.
        document.body.sequence = max(state.serial, try await lastSequenceStored()) + 1
        try await begin(document, doing: "rebuilding the state")
        return use
    }

    /// Returns the highest number in the names of all documents' segments and their prefixes.
    private func lastSequenceStored() async throws -> Int {
        try await objects.list(keys.journal, delimiter: nil).entries.flatMap { entry in
            entry.key.dropFirst(keys.journal.count).split { !$0.isASCII || !$0.isNumber }.filter { $0.count == 12 }.compactMap { Int($0) }
        }.max() ?? 0
    }
}
