import ClusterModel
import Foundation
import HostFiles

extension FileStateStore {
    /// Returns the backups, followed by the current state. Damaged backups are skipped.
    public func history(_ cluster: String) async throws -> [HistoryEntry] {
        let folder = try folder(cluster)
        guard let now = try await readState(cluster) else { return [] }
        return try await BlockingWork.run {
            let kept = try folder.backupNames(files).reversed().compactMap { name -> HistoryEntry? in
                let path = "\(folder.backups)/\(name)"
                guard let bytes = try? files.read(path), let document = try? StateDocument(bytes), document.state.lineage == now.lineage,
                    document.state.serial < now.serial
                else { return nil }
                return HistoryEntry(state: document.state, written: files.status(path)?.modified)
            }
            return kept + [HistoryEntry(state: now, written: nil)]
        }
    }
}
