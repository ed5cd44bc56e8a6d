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

    /// Returns a rebuild on existing hosts, where the second worker describes itself as `edit` says.
    private func rebuildHosts(_ edit: (inout MachineRecord) -> Void) throws -> StateRebuild {
        let entries = [controlPlane, worker, Fixtures.machine(.worker, 2)]
        let hosts: [HostSpec] = entries.compactMap(\.address).map { HostSpec(address: $0) }
        var desired = Fixtures.cluster(workers: 2)
        desired.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        desired.spec.controlPlane.hosts = [hosts[0]]
        desired.spec.pools[0].hosts = [hosts[1], hosts[2]]
        var seen = cloud(entries)
        seen.machines[2].accessAddress = hosts[2].address
        edit(&seen.machines[2])
        return try rebuild(seen, desired: desired)
    }

    @Test func hostThatContradictsTheClusterIsNamed() throws {
        try rebuildHosts { _ in }.checkWorkers()
        let edits: [(inout MachineRecord) -> Void] = [
            { ($0.name, $0.tags[Tag.pool]) = ("demo-control-plane-a-2", "control-plane") },
            { ($0.name, $0.tags[Tag.pool]) = ("demo-billing-a-1", "billing") },
            { $0.name = "demo-control-plane-a-2" },
            { $0.tags[Tag.podCIDR] = "10.244.0.0/16" },
            { $0.tags[Tag.podCIDR] = "10.244.21.0/24" },
            { $0.address = Fixtures.address("100.96.8.11") },
        ]
        for edit in edits {
            let error = #expect(throws: SlipwayError.self) { try rebuildHosts(edit).checkWorkers() }
            #expect(error?.description.contains("100.96.8.22") == true)
        }
    }

    @Test func hostCannotTakeTheNameOfASilentNode() throws {
        var rebuilt = try rebuildHosts { $0.name = "demo-nodes-a-3" }
        rebuilt.add([NodeObservation(name: "demo-nodes-a-3", addresses: ["100.96.8.23"])])
        #expect(throws: SlipwayError.self) { try rebuilt.checkWorkers() }
    }

    @Test func marksOutliveTheControlPlaneHosts() throws {
        var seen = cloud([worker])
        seen.network?.tags = [:]
        var old = Fixtures.state([controlPlane, worker])
        old.highWater = ["control-plane": 4]
        var rebuilt = try rebuild(seen)
        rebuilt.keepMarks(of: old)
        #expect(rebuilt.state.etcd == old.etcd && rebuilt.state.highWater == ["control-plane": 4, "nodes": 1])
    }
}
