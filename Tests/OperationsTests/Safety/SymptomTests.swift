import Bootstrap
import ClusterModel
import Drivers
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// The checks of what users and pods experience, on a simulated cluster.
@Suite struct SymptomTests {
    private static let noPlugin =
        #"Failed to create pod sandbox: failed to setup network for sandbox "\#(String(repeating: "a", count: 64))": "#
        + #"plugin type="cilium-cni" failed (add): failed to find plugin"#

    // MARK: Pods that don't start

    private static func event(_ reason: String, _ message: String, seconds: Double = 60) -> JSONValue {
        func time(_ offset: Double) -> JSONValue { .string(Date(timeIntervalSince1970: 1000 + offset).formatted(.iso8601)) }
        return [
            "reason": .string(reason), "message": .string(message), "involvedObject": ["uid": "stuck"], "firstTimestamp": time(0),
            "lastTimestamp": time(seconds),
        ]
    }

    private static func pod(_ name: String, created: Int, address: String? = nil) -> PodObservation {
        var pod = PodObservation(
            namespace: "shop", name: name, uid: name, node: Harness.worker, phase: address == nil ? "Pending" : "Running",
            isReady: address != nil, podIP: address, labels: [:])
        pod.traits = PodObservation.Traits(created: created)
        return pod
    }

    @Test func nodeThatCreatesNoSandboxIsUnhealthy() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) {
                $0.pods.append(Self.pod("stuck", created: 1000))
                $0.objects["Event/shop/stuck"] = Self.event("FailedCreatePodSandBox", Self.noPlugin)
            }
            let problems = try await ValidateCluster(harness.context)("demo").distinctProblems
            #expect(problems.map(\.address) == ["node/\(Harness.worker)"])
            #expect(problems.first?.cause.contains(#"for sandbox: plugin type="cilium-cni""#) == true, "\(problems)")
            #expect(problems.first?.remedy.hasSuffix("ls /etc/cni/net.d") == true)
        }
    }

    private static let errors: [(String, String, Bool)] = [
        ("FailedCreatePodSandBox", "failed to get sandbox image: failed to pull image", true),
        ("FailedCreatePodSandBox", "an error that nobody has listed", true),
        ("FailedMount", #"MountVolume.SetUp failed for volume "kube-api-access-x5lxg" : no space left on device"#, true),
        ("FailedMount", #"MountVolume.SetUp failed for volume "settings" : configmap "settings" not found"#, false),
        ("FailedMount", #"MountVolume.SetUp failed for volume "share" : mount failed: exit status 32"#, false),
        ("FailedMount", #"MountVolume.SetUp failed for volume "kube-api-access-x5lxg" : serviceaccounts "web" not found"#, false),
        ("FailedMount", "Unable to attach or mount volumes: timed out waiting for the condition", false),
    ]

    @Test(arguments: errors) func podWithoutSettingsOfItsOwnShowsItsNodesFault(reason: String, message: String, counts: Bool) {
        let failures = PodStarts.failures(of: [Self.pod("stuck", created: 1000)], events: [Self.event(reason, message)], now: 2000)
        #expect(failures.count == (counts ? 1 : 0))
    }

    @Test func failuresThatAreBriefOrOverDontCount() {
        let (stuck, failure) = (Self.pod("stuck", created: 1000), Self.event("FailedCreatePodSandBox", Self.noPlugin))
        func count(_ pods: [PodObservation], _ events: [JSONValue]) -> Int { PodStarts.failures(of: pods, events: events, now: 2000).count }
        #expect(count([stuck], [Self.event("FailedCreatePodSandBox", Self.noPlugin, seconds: 20)]) == 0)
        #expect(count([stuck], [failure, Self.event("Pulling", "Pulling image")]) == 0)
        #expect(count([Self.pod("stuck", created: 1000, address: "10.244.1.5")], [failure]) == 0)
        #expect(count([stuck, Self.pod("newer", created: 1030, address: "10.244.1.5")], [failure]) == 0)
        #expect(count([stuck, Self.pod("older", created: 900, address: "10.244.1.5")], [failure]) == 1)
    }

    // MARK: The API's address

    @Test func addressThatNoMachineHoldsOrAnswersIsAProblem() async throws {
        try await Harness.withCluster { harness in
            let state = try await harness.state()
            func causes(_ output: String, failure: String? = nil) -> [String] {
                var probes = Probes()
                probes.api = Probes.API()
                probes.apiURLFailure = failure
                probes.machines[Harness.controlPlaneNode] = Probes.Machine(MachineProbe.Result(output), sent: Date(), received: Date())
                let report = ValidationReport(
                    cluster: "demo", isHealthy: true, conditions: [ValidationReport.Condition(name: .api, summary: "", problems: [])])
                return ProbeRules(state: state, probes: probes).adding(to: report).conditions[0].problems.map(\.cause)
            }
            #expect(causes("floating held") == [])
            #expect(causes("floating free", failure: "no route").map { $0.hasPrefix("no machine holds the API's address") } == [true])
            #expect(causes("floating held", failure: "no route").map { $0.hasSuffix("the address in kubeconfigs: no route") } == [true])
            #expect(causes("floating held", failure: "no route").first?.contains("\(Harness.controlPlaneNode), which holds") == true)
        }
    }

    @Test func twoHoldersAreRestartedBeforeTheFirewallIsBlamed() async throws {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane.count = 3
        try await CreatedCluster(cluster).copy { harness in
            let state = try await harness.state()
            let clients = ClusterClients(
                try harness.context.infrastructure(state.place), secrets: try await harness.store.readSecrets("demo"),
                run: harness.clock.context)
            let prober = Prober(clients: clients, run: harness.clock.context)
            #expect(await prober.lastingAddressConflict(in: state) == nil)
            let names = state.machines.controlPlane.map(\.name).sorted()
            harness.simulator.machine(names[2]) { $0.faults = [.secondAPIAddress] }
            let conflict = try #require(await prober.lastingAddressConflict(in: state))
            #expect(conflict.remedy.hasPrefix("restart its unit") && conflict.remedy.contains("VRRP"))
            #expect(names.map { conflict.remedy.contains("\($0) -- systemctl restart") } == [true, false, true], "\(conflict)")
            #expect(try await ValidateCluster(harness.context)("demo").rootProblems.map(\.problem) == [conflict])
        }
    }

    // MARK: Grouping

    @Test(arguments: [true, false]) func systemPodIsAConsequenceOfItsNodesFault(isCutOff: Bool) async throws {
        try await Harness.withCluster { harness in
            if isCutOff { harness.simulator.machine(Harness.worker) { $0.faults = [.unreachablePods] } }
            let inspection = try await ValidateCluster(harness.context).inspect("demo")
            var (pod, observation) = (Self.pod("stuck", created: 1000), inspection.observation)
            pod.namespace = Validation.systemNamespace
            observation.cluster.workload?.pods.append(pod)
            let starts = ValidationReport.Problem(Address(.node, Harness.worker), "no sandbox", "wait").marked(.podStarts)
            let roots = inspection.report.adding([
                .init(name: .nodes, summary: "", problems: isCutOff ? [] : [starts]),
                .init(name: .systemPods, summary: "", problems: [.init(Address(.pod, pod.title), "not ready", "wait")]),
            ]).grouped(state: inspection.state, observation: observation).rootProblems
            #expect(roots.map(\.address) == ["node/\(Harness.worker)"], "\(roots)")
        }
    }

    @Test func startingReplacementIsAConsequenceOfADeadWorker() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.with { $0.machines[Harness.worker] = nil }
            let inspection = try await ValidateCluster(harness.context).inspect("demo")
            var (pod, observation) = (Self.pod("new", created: 1000), inspection.observation)
            pod.node = Harness.controlPlaneNode
            observation.cluster.workload?.pods.append(pod)
            let roots = inspection.report.adding([
                .init(name: .systemPods, summary: "", problems: [.init(Address(.pod, pod.title), "not ready", "wait")])
            ]).grouped(state: inspection.state, observation: observation).rootProblems
            #expect(roots.map(\.address) == ["machine/\(Harness.worker)"], "\(roots)")
        }
    }

    @Test func hungAPIServerExplainsItsOwnKubelet() async throws {
        try await Harness.withCluster { harness in
            let name = Harness.controlPlaneNode
            harness.simulator.machine(name) { $0.faults = [.closedKubeletPort] }
            let inspection = try await ValidateCluster(harness.context).inspect("demo")
            let hung = ValidationReport.Problem(Address(.service, "\(name)/kube-apiserver"), "no answer", "restart it")
            let roots = inspection.report.adding([.init(name: .api, summary: "", problems: [hung])])
                .grouped(state: inspection.state, observation: inspection.observation).rootProblems
            #expect(roots.map(\.problem) == [hung] && roots.first?.consequences.map(\.address) == ["node/\(name)"], "\(roots)")
        }
    }

    // MARK: Advice

    @Test func crashingKubeletIsNotAClosedPort() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.faults = [.restartingKubelet, .closedKubeletPort] }
            let problems = try await ValidateCluster(harness.context)("demo").distinctProblems
            #expect(!problems.isEmpty && problems.allSatisfy { $0.remedy.hasSuffix("journalctl -u kubelet -n 50") }, "\(problems)")
        }
    }

    @Test func policyThatRefusesTestPodsIsOnlyAWarning() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) {
                $0.podRefusal = #"pods "a" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no team"#
            }
            let report = try await ValidateCluster(harness.context, isDeep: true)("demo")
            let remedies = report.warnings.filter { $0.name == .admission }.map(\.remedy.text)
            #expect(report.isHealthy && !report.conditions.contains { $0.name == .deep })
            #expect(remedies.first?.contains("get validatingadmissionpolicies") == true && remedies.last?.contains("--deep-label") == true)
        }
    }

    // MARK: Deep check

    @Test func testPodsBorrowOnlyHarmlessLabelKeys() {
        var pod = Self.pod("web", created: 0)
        pod.labels = ["team": "shop", "sidecar.istio.io/inject": "true"]
        #expect(DeepCheck.labels(like: [pod]) == ["team": "slipway-validate"])
    }

    private static let three = CreatedCluster(Fixtures.cluster(workers: 3))

    @Test(arguments: 1...3) func deepCheckTriesEveryNodeAndBlamesDNSForAWrongAnswer(ordinal: Int) async throws {
        try await Self.three.copy { harness in
            harness.simulator.machine("demo-nodes-a-\(ordinal)") { $0.faults = [.staleDNS] }
            let problems = try await Self.deepProblems(in: harness)
            #expect(problems.map(\.address) == ["addon/dns"] && problems.first?.remedy.contains("logs") == true, "\(problems)")
        }
    }

    @Test func deepCheckNamesAMachineThatRunsNoScript() async throws {
        try await Self.three.copy { harness in
            let problems = try await Self.deepProblems(in: harness, silencing: "demo-nodes-a-2")
            #expect(problems.map(\.address) == ["host/demo-nodes-a-2"], "\(problems)")
            #expect(problems.first?.remedy.contains("get events") == false)
        }
    }

    private static func deepProblems(in harness: Harness, silencing machine: String? = nil) async throws -> [ValidationReport.Problem] {
        var state = try await harness.state()
        state.desired.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        var infrastructure = try harness.context.infrastructure(state.place)
        infrastructure.hosts = AlteredHosts(infrastructure.hosts) { request, result in
            guard request.machine != machine else { throw SlipwayError(.unreachable, doing: "connecting", cause: "connection refused") }
            return result
        }
        let clients = ClusterClients(infrastructure, secrets: try await harness.store.readSecrets("demo"), run: harness.clock.context)
        let check = DeepCheck(
            clients: clients, access: try await clients.api.access(state), state: state, run: harness.clock.context, say: { _ in })
        return try await check.adding(to: ValidationReport(cluster: "demo", isHealthy: true, conditions: [])).distinctProblems
    }

    @Test func sampleOfALargePoolRotates() async throws {
        try await Harness.withCluster { harness in
            var state = try await harness.state()
            let worker = try #require(state.machines[Harness.worker])
            let names = (10..<35).map { "node-\($0)" }
            for name in names { state.machines[name] = worker }
            let nodes = names.map { NodeObservation(name: $0, conditions: [.init(type: "Ready", status: "True")]) }
            let samples = [0, 10, 20].map { TestTarget.sample(of: nodes, in: state, start: $0).compactMap(\.node) }
            #expect(samples.allSatisfy { Set($0).count == TestTarget.limitPerPool } && Set(samples.joined()) == Set(names))
        }
    }
}
