import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// The cases that the rig can't set up. It judges the placement itself.
@Suite struct RoomForecastTests {
    /// Returns a roll of two workers, each with one pod, from 8 GiB to 4 GiB.
    private func input(
        mebibytes: Int, architecture: Architecture = .amd64, pod change: (inout PodObservation) -> Void = { _ in },
        spec edit: (inout PoolSpec) -> Void = { _ in }
    ) throws -> ForecastInput {
        var model = try RollTests.outdated(2)
        let plan = try Planner.roll(model.input, .differing)
        let pods = (1...2).map { number in
            var pod = PodObservation(
                namespace: "shop", name: "web-\(number)", uid: "\(number)", node: "demo-nodes-a-\(number)", phase: "Running", isReady: true,
                podIP: nil, labels: [:], controller: .init(kind: "ReplicaSet", name: "web"))
            pod.traits = .init(requests: ComputeResources(milliCPUs: 10, memoryMiB: mebibytes))
            pod.traits?.placement.nodeSelector = ["tier": "web"]
            change(&pod)
            return pod
        }
        for name in pods.compactMap(\.node) {
            model.node(name) { node in
                node.allocatable = InstanceType.local[2].allocatable(.worker)
                node.labels.merge(["kubernetes.io/arch": "amd64", "tier": "web"]) { $1 }
            }
        }
        model.observation.cluster.workload = .init(pods: pods, budgets: [])
        edit(&model.desired.spec.pools[0])
        var input = ForecastInput(plan, seen: model.observation, state: model.state, spec: model.desired.spec, consents: Consents())
        input.hardware["local.medium"] = Hardware(type: InstanceType.local[1], architecture: architecture)
        return input
    }

    private func verdicts(_ input: ForecastInput) -> [String] {
        OutageForecast.result(for: input).outages.map { "\($0.cause.rawValue) \($0.needsConsent ? "refusal" : "warning")" }
    }

    @Test func podFitsUpToTheAllocatableMemory() throws {
        #expect(verdicts(try input(mebibytes: 3712)) == [])
        #expect(verdicts(try input(mebibytes: 3713)) == ["no-room refusal"])
    }

    @Test func newNodeHasTheArchitectureOfItsType() throws {
        let input = try input(
            mebibytes: 1, architecture: .arm64, pod: { $0.traits?.placement.nodeSelector["kubernetes.io/arch"] = "amd64" })
        #expect(verdicts(input) == ["nowhere-to-go refusal"])
        #expect(ResizedPool.all(input).flatMap(\.warnings) == ["pool nodes changes from amd64 to arm64, so its pods need images for arm64"])
    }

    @Test func poolThatMayGetAnotherTypeIsNotRefused() throws {
        #expect(verdicts(try input(mebibytes: 5000, spec: { $0.otherInstanceTypes = ["local.large"] })) == ["no-room warning"])
    }

    @Test func replacingBrokenMachinesIsNotRefused() throws {
        var input = try input(mebibytes: 5000)
        for number in 1...2 { input.seen.hosts["demo-nodes-a-\(number)"] = .unreachable(reason: "no route") }
        #expect(verdicts(input) == ["no-room warning"])
    }

    @Test func jobsAndExemptPodsBlockNothing() throws {
        #expect(verdicts(try input(mebibytes: 5000, pod: { $0.controller?.kind = "Job" })) == [])
        #expect(verdicts(try input(mebibytes: 5000, pod: { $0.traits?.allowsDowntime = true })) == [])
    }

    @Test func unknownSizeIsReported() throws {
        var input = try input(mebibytes: 5000)
        input.hardware = [:]
        #expect(input.unknownTypes == ["local.medium"])
        #expect(ResizedPool.all(input).first?.warnings.first?.contains("can't tell whether the pods fit") == true)
    }

    @Test func memberOnADeadNodeThatStaysIsNamed() throws {
        var input = try input(mebibytes: 1, pod: { $0.controller?.kind = "StatefulSet" })
        #expect(verdicts(input) == [])
        input.seen.cluster.nodes.append(NodeObservation(name: "elsewhere"))
        input.seen.cluster.workload?.pods[0].node = "elsewhere"
        #expect(verdicts(input) == ["blocked warning"])
        #expect(OutageForecast.result(for: input).outages.first?.explanation.hasSuffix("web-1 is on elsewhere, which is down") == true)
    }

    @Test func renamedPoolIsComparedWithItsPredecessor() throws {
        let rolled = try input(mebibytes: 1000)
        var model = try RollTests.outdated(2)
        model.desired.spec.pools[0].name = "small"
        let plan = try Planner.roll(model.input, .differing)
        var input = ForecastInput(plan, seen: rolled.seen, state: model.state, spec: model.desired.spec, consents: Consents())
        input.hardware = rolled.hardware
        let usage = try #require(ResizedPool.all(input).first?.usage)
        #expect(usage.pool == "small" && usage.replaces == ["nodes"] && usage.after.machines == ["local.medium": 2])
        #expect(usage.after.requested.memory >> 20 == 2000 && usage.after.allocatable != nil)
    }
}
