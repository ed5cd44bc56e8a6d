import Bootstrap
import ClusterModel

/// The progress of the requested restore. Running the command again resumes it, and never restores the same data twice.
enum RestoreProgress: Sendable {
    /// No restore of this backup is in progress.
    case new
    /// The control plane was stopped for the restore, and etcd hasn't served since. `machine` already has the restored data, if any does.
    case begun(RestoreRecord, machine: String?)
    /// Etcd serves the restored data.
    case inPlace(RestoreRecord)

    /// - Parameters:
    ///   - record: the record of the most recently started restore.
    ///   - asked: the id of the backup to restore now, or nil if the user named none.
    init(_ record: RestoreRecord?, asked: String?, _ machines: ControlPlaneMachines) async throws {
        guard let record, asked == nil || asked == record.backup else {
            self = .new
            return
        }
        let holder = try await machines.answers(to: EtcdBackup.isInPlaceScript(record.id)).keys.min()
        let hasLeader = try await ControlPlaneMachines.leader(machines.facts()) != nil
        self =
            switch (hasLeader, record.isInPlace || holder != nil) {
            case (true, true): .inPlace(record)
            // The earlier restore ended before it stopped anything.
            case (true, false): .new
            // The restored data has since been lost.
            case (false, _) where record.isInPlace: .new
            case (false, _): .begun(record, machine: holder)
            }
    }
}
