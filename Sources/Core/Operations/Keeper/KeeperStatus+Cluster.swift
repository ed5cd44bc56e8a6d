import ClusterModel
import Foundation

extension KeeperStatus {
    /// Returns the status if it applies to this cluster. A keeper removed from `spec.keeper` loses access to the store before it can sign
    /// off, so its stale status is ignored.
    func ifApplicable(_ state: ClusterState, at now: Date) -> KeeperStatus? {
        let wasRemoved: Bool = isOfSpec == true && state.desired.spec.keeper == nil && isSilent(at: now)
        return uid == state.uid && !wasRemoved ? self : nil
    }
}
