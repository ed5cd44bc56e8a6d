import Bootstrap
import ClusterModel

/// How far the restore is that is asked for: a command that is run again goes on, and never puts the same data in place a second time.
enum RestoreProgress: Sendable {
    /// Nothing was begun, or something else.
    case new
    /// The control plane was stopped for it, and etcd has served nothing since. Where its data is in place already, that machine has it.
    case begun(RestoreNote, machine: String?)
    /// Etcd serves its data.
    case inPlace(RestoreNote)

    /// - Parameters:
    ///   - note: of the restore that was begun last.
    ///   - asked: the id of the backup that is to be restored now; nil where none was named.
    init(_ note: RestoreNote?, asked: String?, _ machines: ControlPlaneMachines) async throws {
        guard let note, asked == nil || asked == note.backup else {
            self = .new
            return
        }
        let holder = try await machines.answers(to: EtcdBackup.isInPlaceScript(note.id)).keys.min()
        let hasLeader = try await ControlPlaneMachines.leader(machines.facts()) != nil
        self =
            switch (hasLeader, note.isInPlace || holder != nil) {
            case (true, true): .inPlace(note)
            // It ended before it stopped anything.
            case (true, false): .new
            // What it had restored was lost since.
            case (false, _) where note.isInPlace: .new
            case (false, _): .begun(note, machine: holder)
            }
    }
}
