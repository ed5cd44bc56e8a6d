import ClusterModel
import Engine
import Foundation
import TestSupport
import Testing

@testable import Planning

@Suite struct ConvergeTests {
    private func converged(_ cluster: Cluster = Fixtures.cluster()) throws -> ModelCluster {
        var model = ModelCluster(cluster)
        try model.converge()
        return model
    }

    private func actions(_ plan: Plan) -> [String] { plan.steps.map(\.id) }

    @Test func clusterConvergesInOneRun() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 3, zones: ["local-a", "local-b"]))
        try model.converge()
        #expect(actions(try model.plan()) == [])
        #expect(model.state.machines.keys.sorted() == ["demo-control-plane-a-1", "demo-nodes-a-1", "demo-nodes-a-3", "demo-nodes-b-2"])
        #expect(Set(model.state.machines.values.map(\.podCIDR)).count == 4)
    }

    @Test func identicalInputsGiveByteIdenticalPlans() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let model = ModelCluster(Fixtures.cluster(workers: 5, zones: ["local-a", "local-b", "local-c"]))
        let first = try encoder.encode(model.plan())
        for _ in 0..<20 { #expect(try encoder.encode(model.plan()) == first) }
    }

    @Test func planRoundTripsThroughJSON() throws {
        let plan = try ModelCluster().plan()
        #expect(try JSONDecoder().decode(Plan.self, from: JSONEncoder().encode(plan)) == plan)
    }

    @Test func etcdStatusIsRecordedBeforeAndAfterBootstrap() throws {
        let ids = actions(try ModelCluster().plan())
        let forming = try #require(ids.firstIndex(of: "state/etcd-initialising#mark-etcd"))
        let formed = try #require(ids.firstIndex(of: "etcd/demo#form-etcd"))
        let marked = try #require(ids.firstIndex(of: "state/etcd-initialised#mark-etcd"))
        let api = try #require(ids.firstIndex(of: "service/demo-control-plane-a-1/api#start-services"))
        #expect(forming < formed && formed < marked && marked < api)
        let steps = Dictionary(uniqueKeysWithValues: try ModelCluster().plan().steps.map { ($0.id, $0) })
        #expect(steps["etcd/demo#form-etcd"]?.after.contains("state/etcd-initialising#mark-etcd") == true)
        #expect(steps["etcd/demo#form-etcd"]?.guards == [.neverInitialised])
        #expect(steps["service/demo-control-plane-a-1/api#start-services"]?.after.contains("state/etcd-initialised#mark-etcd") == true)
    }

    @Test func routePrecedesKubeletAndAdmissionFollowsIt() throws {
        let steps = try ModelCluster().plan().steps
        let kubelet = try #require(steps.first { $0.id == "service/demo-nodes-a-1/kubelet#start-services" })
        #expect(kubelet.after.contains("route/demo-nodes-a-1#set-route"))
        let admission = try #require(steps.first { $0.id == "node/demo-nodes-a-1#admit-node" })
        #expect(admission.after.contains(kubelet.id))
    }

    /// The proxy doesn't wait for the kubelet either, because after a reboot the kubelet waits for the proxy.
    @Test func onlyTheProxyWaitsForTheAPI() throws {
        let plan = try ModelCluster().plan()
        let steps = Dictionary(uniqueKeysWithValues: plan.steps.map { ($0.id, $0) })
        func allBefore(_ id: String) -> Set<String> {
            (steps[id]?.after ?? []).reduce(into: []) { $0.formUnion(allBefore($1).union([$1])) }
        }
        for machine in ["demo-nodes-a-1", "demo-control-plane-a-1"] {
            let (runtime, kubelet) = ("service/\(machine)/runtime#start-services", "service/\(machine)/kubelet#start-services")
            let (proxy, api) = ("service/\(machine)/proxy#start-services", "cluster/demo#wait-for-api")
            #expect(allBefore(kubelet).isSuperset(of: [runtime, "state/etcd-initialised#mark-etcd"]))
            #expect(allBefore(proxy).isSuperset(of: [runtime, api]))
            #expect(allBefore(kubelet).isDisjoint(with: [api, proxy]) && !allBefore(proxy).contains(kubelet))
            #expect(allBefore("node/\(machine)#admit-node").isSuperset(of: [kubelet, proxy]))
            #expect(allBefore("etcd/demo#form-etcd").isDisjoint(with: [runtime]))
        }
    }

    @Test func onlyTheControlPlaneRuntimeWaitsForEtcd() throws {
        let formed = "state/etcd-initialised#mark-etcd"
        let waiting = try ModelCluster().plan().steps.filter { $0.id.hasSuffix("/runtime#start-services") && $0.after.contains(formed) }
        #expect(waiting.map(\.id) == ["service/demo-control-plane-a-1/runtime#start-services"])
    }

    @Test func onNewMachinesFilesDoNotWaitForBinaries() throws {
        let steps = try ModelCluster().plan().steps
        let content = try #require(steps.first { $0.id == "host/demo-nodes-a-1#install-content" })
        #expect(content.after == ["host/demo-nodes-a-1#connect"])
    }

    /// Wherever a run is interrupted, the next plan reaches the same end state.
    @Test func everyPrefixOfAPlanConvergesToTheSameCluster() throws {
        let whole = try converged()
        let count = try ModelCluster().plan().steps.count
        for cut in 0...count {
            var model = ModelCluster()
            for step in try model.plan().steps.prefix(cut) { model.perform(step) }
            try model.converge()
            #expect(try model.plan().isEmpty, "interrupted after \(cut) steps")
            #expect(model.state.machines == whole.state.machines, "interrupted after \(cut) steps")
            #expect(model.state.etcd == whole.state.etcd)
        }
    }

    @Test func recordedIntentIsRetriedWithTheSameMachine() throws {
        var model = ModelCluster()
        for step in try model.plan().steps {
            if case .cloud(.createMachine(let definition)) = step.action {
                model.state.apply(
                    .machineIntended(
                        MachineEntry(
                            definition, token: "token")))
                break
            }
            model.perform(step)
        }
        let created = try model.plan().steps.compactMap {
            if case .cloud(.createMachine(let definition)) = $0.action { definition.name } else { nil }
        }
        #expect(created == ["demo-control-plane-a-1", "demo-nodes-a-1"])
    }

    @Test func growingAPoolTouchesNothingElse() throws {
        var model = try converged()
        model.desired.spec.pools[0].count = 2
        let plan = try model.plan()
        #expect(plan.steps.allSatisfy { $0.address.name.hasPrefix("demo-nodes-a-2") }, "\(actions(plan))")
        #expect(!plan.isEmpty)
    }

    @Test func ordinalsAreNotReusedAfterStateLoss() throws {
        var model = try converged()
        model.state.apply(.machineGone(name: "demo-nodes-a-1"))
        model.state.highWater = [:]
        model.observation.cloud.network?.tags[Tag.highWaterPrefix + "nodes"] = "7"
        let created = try model.plan().steps.compactMap {
            if case .cloud(.createMachine(let definition)) = $0.action { definition.name } else { nil }
        }
        #expect(created == ["demo-nodes-a-8"])
    }

    @Test func rebootRestoresNetworkAndRoutesBeforeMachines() throws {
        var model = try converged()
        model.observation.cloud.routes = [:]
        model.reboot()
        let plan = try model.plan()
        let ids = actions(plan)
        #expect(ids.first == "network/demo#ensure-network")
        #expect(ids.contains("machine/demo-nodes-a-1#start-machine"))
        #expect(!ids.contains { $0.hasSuffix("create-machine") || $0.hasSuffix("form-etcd") })
        let start = try #require(plan.steps.first { $0.id == "machine/demo-nodes-a-1#start-machine" })
        #expect(start.after.contains("route/demo-nodes-a-1#set-route"))
        try model.converge()
        model.change("demo-control-plane-a-1") { $0.hasEtcdData = true }
        #expect(try model.plan().isEmpty)
    }

    @Test func dataLossOnTheOnlyControlPlaneNodeIsRefused() throws {
        var model = try converged()
        model.change("demo-control-plane-a-1") { facts in
            facts.hasEtcdData = false
            facts.services[.etcd] = .failed
        }
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains("/var/lib/etcd/member") == true)
    }

    @Test func lostControlPlaneIsRefusedEvenWithoutState() throws {
        var model = try converged()
        model.observation.cloud.machines.removeAll { $0.role == .controlPlane }
        #expect(throws: SlipwayError.self) { try model.plan() }
        model.state = ClusterState(lineage: "other", uid: "0011aabb", desired: model.desired)
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .refused, "the network's tag still says that it was initialised")
    }

    /// The etcd status is written in two places. A kill in between must not leave a cluster that can't be resumed.
    @Test func etcdStatusIsCopiedFromStateToNetworkTag() throws {
        var model = ModelCluster()
        for step in try model.plan().steps {
            if step.id == "state/etcd-initialising#mark-etcd", case .record(.markEtcd(let mark)) = step.action {
                model.state.apply(.etcd(mark))
                break
            }
            model.perform(step)
        }
        #expect(actions(try model.plan()).contains("state/etcd-initialising#mark-etcd"))
        try model.converge()
        model.observation.cloud.network?.tags[Tag.etcdMark] = "initialising demo-0011aabb demo-control-plane-a-1"
        #expect(actions(try model.plan()) == ["state/etcd-initialised#mark-etcd"])
    }

    @Test func startNeverFormsEtcdWithoutMembers() throws {
        var model = ModelCluster()
        for step in try model.plan().steps.prefix(while: { $0.action.name != .markEtcd }) { model.perform(step) }
        model.observation.cloud.machines.removeAll { $0.role == .controlPlane }
        model.observation.hosts["demo-control-plane-a-1"] = nil
        let error = try #require(throws: SlipwayError.self) { try Planner.start(model.input) }
        #expect(error.hint == "finish creating it: slipway update cluster demo --yes")
        try model.converge()
        #expect(model.state.etcd.isInitialised)
    }

    @Test func certificatesAreRenewedNinetyDaysBeforeExpiry() throws {
        var model = try converged()
        let until = Int(model.now.timeIntervalSince1970) + 91 * 86_400
        model.change("demo-nodes-a-1") { $0.certificatesUntil = until }
        #expect(try model.plan().isEmpty)
        model.now.addTimeInterval(2 * 86_400)
        let plan = try model.plan()
        let step = try #require(plan.steps.first { $0.id == "host/demo-nodes-a-1#install-content" })
        #expect(step.reason.description == "certificates: 89 days left -> renewed")
    }

    @Test func stoppedServicesAreStartedAgain() throws {
        var model = try converged()
        model.change("demo-nodes-a-1") { $0.services[.kubelet] = .inactive }
        let plan = try model.plan()
        #expect(actions(plan) == ["service/demo-nodes-a-1/node#start-services", "node/demo-nodes-a-1#admit-node"])
        #expect(plan.steps.first?.action == .machine(.startServices(services: [.kubelet])))
    }

    @Test func modifiedFilesAreRestored() throws {
        var model = try converged()
        model.change("demo-nodes-a-1") { $0.damagedFiles = ["/etc/kubernetes/kubelet.yaml"] }
        let plan = try model.plan()
        #expect(actions(plan).contains("host/demo-nodes-a-1#install-content"))
        #expect(plan.steps.first { $0.id == "host/demo-nodes-a-1#install-content" }?.reason.description.contains("kubelet.yaml") == true)
    }

    @Test func planningFailsIfAMachineStatusIsUnknown() throws {
        var model = try converged()
        model.observation.cloud.machines[0].status = .unknown
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .unreachable)
    }

    @Test func changingThePodRangeIsRefused() throws {
        var model = try converged(Fixtures.cluster(workers: 2))
        model.desired.spec.network.podCIDR = Fixtures.cidr("10.245.0.0/16")
        #expect(#expect(throws: SlipwayError.self) { try model.plan() }?.code == .refused)
    }

    @Test func everyPlanCanBeScheduled() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 4, zones: ["local-a", "local-b"]))
        _ = try Schedule(model.plan(), limits: .standard)
        try model.converge()
        model.reboot()
        _ = try Schedule(model.plan(), limits: .standard)
    }
}
