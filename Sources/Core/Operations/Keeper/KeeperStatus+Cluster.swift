import ClusterModel
import Foundation

extension KeeperStatus {
    /// Nil unless it tells of this cluster. A keeper that goes with `spec.keeper` cannot sign off: it loses its rights to the store first.
    func concerning(_ state: ClusterState, at now: Date) -> KeeperStatus? {
        let wasRemoved: Bool = isOfSpec == true && state.desired.spec.keeper == nil && isSilent(at: now)
        return uid == state.uid && !wasRemoved ? self : nil
    }
}
