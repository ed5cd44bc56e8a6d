import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("Persistent volumes", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct VolumeTests {
    @Test func `Volumes survive a cluster delete, and only the cluster's own can be deleted`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        _ = try await cloud.createMachine(Sample.machine(Sample.worker, .worker, zone: "us-east-1b"))
        let name = "kubernetes.io/cluster/demo"
        let claim = ["kubernetes.io/created-for/pvc/namespace": "default", "kubernetes.io/created-for/pvc/name": "data-0"]
        let own = try await account.volume(1, claim.merging([name: "owned", Tag.clusterUID: Sample.identity.uid]) { $1 })
        let others = try await account.volume(2, [name: "owned", Tag.clusterUID: "ffffffff"])
        let unknown = try await account.volume(3, [name: "owned"])
        _ = try await account.volume(4, ["kubernetes.io/cluster/other": "owned"])
        let wanted = [
            VolumeRecord(id: own, gibibytes: 1, claim: "default/data-0", isOwned: true),
            VolumeRecord(id: others, gibibytes: 2, isOwned: false), VolumeRecord(id: unknown, gibibytes: 3, isOwned: false),
        ].sorted { $0.id < $1.id }
        #expect(try await cloud.volumes(Sample.identity) == wanted)

        try await cloud.deleteMachine(Sample.identity, name: Sample.worker)
        try await cloud.deleteNetwork(Sample.identity)
        #expect(try await cloud.volumes(Sample.identity) == wanted)
        for id in [others, unknown] {
            let refused = await #expect(throws: SlipwayError.self) { try await cloud.deleteVolume(Sample.identity, id: id) }
            #expect(refused?.code == .refused)
        }
        try await cloud.deleteVolume(Sample.identity, id: own)
        try await cloud.deleteVolume(Sample.identity, id: own)
        #expect(try await cloud.volumes(Sample.identity) == wanted.filter { !$0.isOwned })
    }
}
