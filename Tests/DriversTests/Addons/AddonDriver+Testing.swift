import ClusterModel
import Planning

@testable import Drivers

extension AddonDriver {
    /// A driver for entries that the spec itself holds, in a cluster without a cloud.
    init(api: APIConnection) {
        self.init(
            api: api, stored: NothingStored(), images: nil, cloud: nil, cloudToken: nil, absent: AbsentMachines(),
            consents: Consents(), webhooks: nil)
    }
}

private struct NothingStored: StoredObjectSource {
    func loading(into state: ClusterState) -> ClusterState { state }
    func renderings() -> [StoredObjects] { [] }
}
