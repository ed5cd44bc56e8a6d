import ClusterModel
import Foundation

extension KeeperStatus {
    /// Whether it tells of this cluster. A keeper that goes with `spec.keeper` cannot sign off: it loses its rights to the store first.
    func concerns(_ state: ClusterState, at now: Date) -> Bool {
        let wasRemoved: Bool = isOfSpec == true && state.desired.spec.keeper == nil && isSilent(at: now)
        return uid == state.uid && !wasRemoved
    }
}
