import ClusterModel
import Synchronization
import Testing

@testable import HostsCloud

/// Mock hosts, and the state of a cluster on them.
final class HostsHarness: Sendable {
    let hosts = MockHosts()
    private let state: Mutex<ClusterState>
    private let messageLog = Mutex<[String]>([])

    init(_ cluster: Cluster) { state = Mutex(ClusterState(lineage: "lineage", uid: Sample.identity.uid, desired: cluster)) }

    /// Returns a harness with the control plane on host 1 and a worker on host 2.
    static func withTwoHosts(_ settings: HostsCloudSpec = HostsCloudSpec()) async throws -> HostsHarness {
        var cluster = Sample.cluster()
        cluster.spec.cloud.hosts = settings
        let harness = HostsHarness(cluster)
        let cloud = try harness.cloud()
        try await harness.claim(Sample.definition(1, .controlPlane), in: cloud)
        try await harness.claim(Sample.definition(2, .worker), in: cloud)
        return harness
    }

    func change(_ edit: (inout ClusterState) -> Void) { state.withLock { edit(&$0) } }

    var messages: [String] { messageLog.withLock { $0 } }

    /// Returns a new cloud, as a new command would have.
    func cloud(towards desired: Cluster? = nil, forgetting: Bool = false) throws -> HostsCloud {
        let known = state.withLock { $0 }
        let found = HostInventory((desired ?? known.desired).spec, state: known)
        var inventory = try #require(found)
        inventory.forgetsUnreachableHosts = forgetting
        return HostsCloud(inventory, logins: HostLogins(ssh: hosts, localUser: Sample.localUser())) { advice in
            self.messageLog.withLock { $0.append(advice.text) }
        }
    }

    /// Returns the cloud that a create uses before any state is stored.
    func cloud(forNew cluster: Cluster) throws -> HostsCloud {
        HostsCloud(try #require(HostInventory(cluster.spec)), logins: HostLogins(ssh: hosts, localUser: Sample.localUser())) { advice in
            self.messageLog.withLock { $0.append(advice.text) }
        }
    }

    func claim(_ definition: DesiredMachine, in cloud: HostsCloud) async throws {
        let request = MachineRequest(
            cluster: Sample.identity, definition: definition, token: "token", tags: [:], hostKey: Secret("unused"), authorizedKeys: [],
            toolsCheck: nil)
        let record = try await cloud.createMachine(request)
        let entry = MachineEntry(
            definition, token: "token", hostKeyFingerprint: record.tags[Tag.hostKey], providerID: record.providerID, address: record.address
        )
        state.withLock { $0.apply(.machineIntended(entry)) }
    }
}
