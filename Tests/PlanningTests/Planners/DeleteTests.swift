import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct DeleteTests {
    @Test func removesMachinesThenTheNetworkThenTheState() throws {
        var model = ModelCluster()
        try model.converge()
        let plan = try Planner.delete(model.state.identity, state: model.state, observation: model.observation.cloud)
        #expect(
            plan.steps.map(\.id) == [
                "state/deleting#mark-deleting", "machine/demo-control-plane-a-1#delete-machine", "machine/demo-nodes-a-1#delete-machine",
                "network/demo#delete-network", "state/demo#forget-cluster",
            ])
        let network = try #require(plan.steps.first { $0.action.name == .deleteNetwork })
        #expect(Set(network.after).isSuperset(of: plan.steps[1...2].map(\.id)))
        #expect(plan.steps.filter { $0.action.isIrreversible && $0.address.kind != .state }.allSatisfy { $0.guards == [.ownership] })
    }

    @Test func tagsAloneSufficeWhenTheStateWasLost() throws {
        var model = ModelCluster()
        try model.converge()
        let plan = try Planner.delete(model.state.identity, state: nil, observation: model.observation.cloud)
        #expect(plan.steps.filter { $0.action.name == .deleteMachine }.count == 2)
        #expect(!plan.steps.contains { $0.action.name == .forgetCluster })
    }

    @Test func machineThatWasDeletedEarlierIsNotListed() throws {
        var model = ModelCluster()
        try model.converge()
        var seen = model.observation.cloud
        var former = try #require(seen.machines.last)
        (former.name, former.status) = ("demo-nodes-a-0", .terminated)
        seen.machines.append(former)
        let plan = try Planner.delete(model.state.identity, state: model.state, observation: seen)
        #expect(plan.targets(of: .deleteMachine) == ["demo-control-plane-a-1", "demo-nodes-a-1"])
    }

    @Test func machinesKnownToTheStateOnlyAreDeletedToo() throws {
        var model = ModelCluster()
        try model.converge()
        model.observation.cloud.machines = []
        let plan = try Planner.delete(model.state.identity, state: model.state, observation: model.observation.cloud)
        #expect(plan.steps.filter { $0.action.name == .deleteMachine }.count == 2)
    }

    @Test func protectedClusterIsNotDeleted() throws {
        var model = ModelCluster()
        model.state.desired.spec.deletionProtection = true
        let error = #expect(throws: SlipwayError.self) {
            try Planner.delete(model.state.identity, state: model.state, observation: CloudObservation())
        }
        #expect(error?.code == .refused)
    }

    @Test func volumesAreDeletedOnlyIfOwnedAndRequested() throws {
        var model = ModelCluster()
        try model.converge()
        let volumes = [
            VolumeRecord(id: "vol-1", gibibytes: 10, claim: "default/data-0", isOwned: true),
            VolumeRecord(id: "vol-2", gibibytes: 20, isOwned: false),
        ]
        func plan(deleting: Bool) throws -> Plan {
            try Planner.delete(
                model.state.identity, state: model.state, observation: model.observation.cloud, volumes: volumes, deletingVolumes: deleting)
        }
        let kept = try plan(deleting: false)
        #expect(!kept.steps.contains { $0.action.name == .deleteVolume })
        let others: Advice =
            "keeping volumes that have the cluster's name but not its uid, and may belong to another cluster: vol-2 (20 GiB)"
        let own =
            "volumes are kept with their data, and are still billed, unless you pass --delete-volumes: vol-1 (10 GiB for default/data-0); "
            + "to delete them later: slipway delete cluster demo --cloud local --uid 0011aabb --delete-volumes --yes"
        #expect(kept.warnings.map(\.text) == [own, others.text])
        let gone = try plan(deleting: true)
        let step = try #require(gone.steps.first { $0.action.name == .deleteVolume })
        #expect(gone.steps.count { $0.action.name == .deleteVolume } == 1 && step.address == Address(.volume, "vol-1"))
        #expect(step.action.isIrreversible && step.reason.old == "10 GiB for default/data-0")
        // A volume can't be deleted while it's attached to a running machine.
        #expect(Set(step.after).isSuperset(of: gone.steps.filter { $0.action.name == .deleteMachine }.map(\.id)))
        #expect(gone.steps.last?.after.contains(step.id) == true && gone.warnings == [others])
    }

    @Test func deletingAMissingClusterPlansNothing() throws {
        let plan = try Planner.delete(ClusterIdentity(name: "demo", uid: "0011aabb"), state: nil, observation: CloudObservation())
        #expect(plan.isEmpty)
    }

    /// Roles are created alongside the VPC, which AWS may refuse.
    @Test func networkIsDeletedOnAWSEvenIfItWasNeverSeen() throws {
        var state = ModelCluster().state
        state.desired.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "us-east-1"))
        func deletesNetwork() throws -> Bool {
            try Planner.delete(state.identity, state: state, observation: CloudObservation()).targets(of: .deleteNetwork).count == 1
        }
        #expect(try !deletesNetwork(), "no run has started")
        state.account = "the AWS account 123456789012"
        #expect(try deletesNetwork())
    }
}
