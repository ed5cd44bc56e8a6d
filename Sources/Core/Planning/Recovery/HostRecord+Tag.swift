public import ClusterModel
import Foundation

/// The copy of the host records that the control plane hosts keep, for when the state is lost.
extension HostRecord {
    /// Returns the records in the network's tag, or none if it is missing or can't be read.
    static func all(inTag text: String?) -> [HostRecord] {
        text.flatMap { try? JSONDecoder().decode([HostRecord].self, from: Data($0.utf8)) } ?? []
    }

    /// Returns the tag's value. Workers in use are left out, because their nodes and their own claim files name them.
    public static func tag(of state: ClusterState) throws -> String {
        let members = state.machines.controlPlane.filter { $0.address != nil }.sorted { $0.name < $1.name }.map { entry in
            var entry = entry
            // The copy isn't updated for these, and a recovery reads the release from the cluster.
            entry.version = nil
            entry.isUpgrading = nil
            entry.isNew = nil
            return HostRecord(entry, .inUse)
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(members + (state.formerHosts ?? [])), as: UTF8.self)
    }
}
