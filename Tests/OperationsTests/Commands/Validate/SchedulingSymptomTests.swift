import Bootstrap
import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// Pods that get no node while the scheduler looks healthy.
@Suite struct SchedulingSymptomTests {
    private static let webhookDown =
        #"running Bind plugin "DefaultBinder": Internal error occurred: failed calling webhook "bind.example.com": connection refused"#

    private static func pod(_ name: String, created: Int, node: String? = nil, reason: String? = nil) -> PodObservation {
        var pod = PodObservation(
            namespace: "shop", name: name, uid: name, node: node, phase: "Pending", isReady: false, podIP: nil, labels: [:])
        // The selector keeps the simulator's scheduler from placing it.
        pod.traits = PodObservation.Traits(created: created, placement: PodPlacement(nodeSelector: ["pool": "none"]))
        pod.details = reason.map { PodObservation.Details(unschedulable: $0) }
        return pod
    }

    @Test(arguments: [true, false]) func webhookThatBlocksBindingsIsNamed(isHeldBack: Bool) async throws {
        try await Harness.withCluster { harness in
            let spec: JSONValue = isHeldBack ? ["resourceClaims": [["name": "gpu"]]] : [:]
            harness.simulator.network(try await harness.uid) {
                $0.pods.append(Self.pod("web", created: 1000, reason: Self.webhookDown))
                $0.objects["Pod/shop/web"] = ["metadata": ["uid": "web"], "spec": spec]
                $0.objects["ValidatingWebhookConfiguration/gate"] = [
                    "metadata": ["name": "gate"], "webhooks": [["name": "bind.example.com", "clientConfig": ["url": "https://gate"]]],
                ]
            }
            let roots = try await ValidateCluster(harness.context)("demo").rootProblems
            #expect(roots.map(\.condition) == (isHeldBack ? [] : [.extensions]), "\(roots)")
            #expect(roots.allSatisfy { $0.cause.contains("shop/web") && $0.remedy.hasSuffix("delete validatingwebhookconfiguration/gate") })
        }
    }

    @Test func onlyPodsThatWaitForTheClusterCount() async throws {
        try await Harness.withCluster { harness in
            let state = try await harness.state()
            func condition(age: Int, _ reason: String?, isQueued: Bool = true, hasNewer: Bool = false) -> String? {
                var probes = Probes()
                probes.api = Probes.API()
                probes.api?.queuedPods = isQueued ? ["web"] : []
                probes.machines[Harness.controlPlaneNode] = Probes.Machine(MachineProbe.Result("time 1000"), sent: Date(), received: Date())
                let pods = [
                    Self.pod("web", created: 1000 - age, reason: reason),
                    Self.pod("other", created: hasNewer ? 999 : 1, node: Harness.worker),
                ]
                return ProbeRules(state: state, probes: probes, pods: pods).schedulingOutage?.condition.rawValue
            }
            let denied = #"running Bind plugin "DefaultBinder": admission webhook "bind.example.com" denied the request"#
            #expect(condition(age: 20, Self.webhookDown, hasNewer: true) == "extensions")
            #expect(condition(age: 5, Self.webhookDown) == nil)
            #expect(condition(age: 90, denied) == "controllers")
            #expect(condition(age: 90, denied, hasNewer: true) == nil)
            #expect(condition(age: 90, nil) == "controllers")
            #expect(condition(age: 30, nil) == nil)
            #expect(condition(age: 90, nil, hasNewer: true) == nil)
            #expect(condition(age: 90, nil, isQueued: false) == nil)
            #expect(condition(age: 90, "0/2 nodes are available: 2 Insufficient cpu.") == nil)
            #expect(condition(age: 90, #"running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded"#) == nil)
        }
    }
}
