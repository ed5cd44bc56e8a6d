import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// What a worker can and can't put into a rebuilt state.
@Suite struct RebuildTrustTests {
    let controlPlane = Fixtures.machine(.controlPlane, 1)
    let worker = Fixtures.machine(.worker, 1)

    func cloud(_ entries: [MachineEntry]) -> CloudObservation {
        let tags = [Tag.etcdMark: "initialised demo-0011aabb", Tag.highWaterPrefix + "nodes": "1"]
        let records = entries.map { entry in
            MachineRecord(
                name: entry.name, providerID: entry.providerID ?? "", zone: entry.zone, role: entry.role, instanceType: entry.instanceType,
                address: entry.address ?? Fixtures.address("0.0.0.0"), status: .running,
                tags: [Tag.pool: entry.pool, Tag.podCIDR: "\(entry.podCIDR)"])
        }
        return CloudObservation(network: .init(record: Fixtures.network, isUp: true, tags: tags), machines: records)
    }

    func rebuild(_ cloud: CloudObservation, desired: Cluster = Fixtures.cluster()) throws -> StateRebuild {
        try StateRebuild(ClusterIdentity(name: "demo", uid: "0011aabb"), lineage: "lineage", serial: 9, desired: desired, cloud: cloud)
    }

    @Test func workerCannotAddATokenIssuer() throws {
        var facts = HostFacts(specDigest: "0000", services: [:])
        facts.issuers = ["https://worker.example.com", TokenIssuer.inCluster]
        let seen = Observation(cloud: cloud([controlPlane, worker]), hosts: [worker.name: .reached(facts)])
        var rebuilt = try rebuild(seen.cloud)
        try RollbackGuard.checkIssuers(of: worker.name, facts, state: rebuilt.state)
        rebuilt.add(seen)
        #expect(rebuilt.state.issuerRecord.accepted == [TokenIssuer.inCluster])
    }

    /// A kubelet may set this label on its own node.
    @Test func poolLabelDoesNotMakeANodeControlPlane() throws {
        var rebuilt = try rebuild(cloud([controlPlane]))
        let labels = ["slipway.dev/pool": "control-plane", "topology.kubernetes.io/zone": "local-a"]
        rebuilt.add([NodeObservation(name: worker.name, providerID: worker.providerID, podCIDR: "\(worker.podCIDR)", labels: labels)])
        #expect(rebuilt.state.machines.controlPlane.map(\.name) == [controlPlane.name])
    }

    @Test func hostWithAnInventedNameDoesNotOutdateTheStore() throws {
        var state = Fixtures.state([controlPlane, worker])
        state.desired.spec.cloud.provider = .simulatedHosts
        state.highWater = ["control-plane": 1, "nodes": 1]
        try RollbackGuard.check(state, secrets: nil, seen: Observation(cloud: cloud([controlPlane, Fixtures.machine(.worker, 9)])))
    }
}
