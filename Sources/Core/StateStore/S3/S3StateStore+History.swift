import AWSAPI
import ClusterModel

extension S3StateStore {
    /// Returns the documents under `history/`, followed by the current state. Damaged documents are skipped.
    public func history(_ cluster: String) async throws -> [HistoryEntry] {
        guard let now = try await readState(cluster) else { return [] }
        let keys = try keys(cluster)
        var kept: [HistoryEntry] = []
        for object in try await objects.get(keys.states(in: objects.list(keys.history, delimiter: nil).entries)) {
            guard let object, let document = try? StateDocument(object.bytes), document.state.lineage == now.lineage,
                document.state.serial < now.serial
            else { continue }
            kept.append(HistoryEntry(state: document.state, written: object.modified))
        }
        return kept + [HistoryEntry(state: now, written: nil)]
    }
}
