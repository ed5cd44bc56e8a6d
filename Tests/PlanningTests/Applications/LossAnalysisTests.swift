import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct LossAnalysisTests {
    private static let zoneKey = "topology.kubernetes.io/zone"
    private static let hostKey = "kubernetes.io/hostname"

    /// The zones a, b and c, each with a control plane machine such as `cp-a`. A worker's name starts with its zone, and it has 1000 MiB.
    private struct Scene {
        var state = Fixtures.state([])
        var seen = Observation(cloud: CloudObservation(), cluster: ClusterObservation(api: APIHealth(status: .ready)))
        var workload = ClusterObservation.Workload(pods: [], budgets: [], boundVolumes: [])
        var presence = LossAnalysis.KeeperPresence.running
        var templateNodes: [Application: String] = [:]
        var jobs: [String: JobRetries] = [:]
        var webhooks: [ServedWebhooks.Entry] = []
        var services: [JSONValue] = []

        init(workers: [String] = ["a1", "b1", "c1"], controlPlane: [String] = ["a", "b", "c"]) {
            state.desired.spec.controlPlane = ControlPlaneSpec(count: controlPlane.count, zones: controlPlane, instanceType: "local.small")
            state.desired.spec.pools = [PoolSpec(name: "nodes", zones: ["a", "b", "c"], count: workers.count, instanceType: "local.small")]
            for zone in controlPlane { add("cp-\(zone)", zone: zone, role: .controlPlane) }
            for name in workers { add(name, zone: String(name.prefix(1)), role: .worker) }
        }

        private mutating func add(_ name: String, zone: String, role: MachineRole) {
            var entry = Fixtures.machine(role, seen.cluster.nodes.count + 1)
            entry.definition.name = name
            entry.definition.zone = zone
            state.apply(.machineIntended(entry))
            seen.cloud.machines.append(
                MachineRecord(
                    name: name, providerID: name, zone: zone, role: role, instanceType: "local.small",
                    address: entry.address ?? Fixtures.address("100.96.8.9"), status: .running, tags: [:]))
            var node = NodeObservation(
                name: name,
                labels: [LossAnalysisTests.zoneKey: zone, LossAnalysisTests.hostKey: name, "slipway.dev/pool": entry.definition.pool],
                taints: role == .worker ? [] : [Taint(key: "control-plane", effect: .noSchedule)],
                conditions: [.init(type: "Ready", status: "True")])
            node.allocatable = ComputeResources(milliCPUs: 2000, memoryMiB: 1000)
            node.podLimit = 110
            seen.cluster.nodes.append(node)
        }

        /// Adds a ready pod to each node, named like `web-a1`.
        mutating func deploy(
            _ name: String, on nodes: [String], kind: String? = "ReplicaSet", memory: Int = 0, toleration: Int? = 300,
            selector: [String: String] = [:], claim: String? = nil, rules change: (inout SchedulingRules) -> Void = { _ in }
        ) {
            var rules = SchedulingRules()
            change(&rules)
            let tolerated = PodPlacement.Toleration(
                key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds: toleration)
            for node in nodes {
                var pod = PodObservation(
                    namespace: "shop", name: "\(name)-\(node)", uid: "\(name)-\(node)", node: node, phase: "Running", isReady: true,
                    podIP: nil,
                    labels: ["app": name], controller: kind.map { PodObservation.Controller(kind: $0, name: name) },
                    claims: claim.map { [$0] })
                pod.traits = .init(
                    placement: PodPlacement(tolerations: [tolerated], nodeSelector: selector),
                    requests: ComputeResources(milliCPUs: 0, memoryMiB: memory))
                pod.traits?.rules = rules
                workload.pods.append(pod)
            }
        }

        mutating func stop(_ name: String) {
            for index in seen.cloud.machines.indices where seen.cloud.machines[index].name == name {
                seen.cloud.machines[index].status = .stopped
            }
        }

        func forecast(_ target: String) throws -> LossForecast {
            var whole = seen
            whole.cluster.workload = workload
            let keeper = KeeperObservation(state, seen: whole, isRotating: false, recoveryDigest: "")
            var analysis = LossAnalysis(state, seen: whole, keeper: keeper, presence: presence)
            analysis.templateNodes = templateNodes
            analysis.jobs = jobs
            analysis.add(services: services)
            analysis.webhooks = ServedWebhooks(webhooks)
            return try analysis.forecast(losing: target)
        }

        func lose(_ target: String) throws -> LossForecast.Scenario { try #require(try forecast(target).scenarios.first) }

        /// Returns the outcome and the reason for one pod, such as `pending: no remaining node has room`.
        func fate(of pod: String, losing target: String) throws -> String {
            let pods: [LossForecast.Pod] = try lose(target).pods ?? []
            guard let found = pods.first(where: { $0.name == pod }) else { return "unaffected" }
            return found.outcome.rawValue + (found.reason.map { ": \($0)" } ?? "")
        }
    }

    private static func term(_ app: String, _ key: String) -> SchedulingRules.Term {
        SchedulingRules.Term(topologyKey: key, selector: LabelSelector(matchLabels: ["app": app]), namespaces: ["shop"])
    }

    @Test func spreadClusterHasNoSinglePointOfFailure() throws {
        var scene = Scene()
        scene.deploy("web", on: ["a1", "b1"])
        let forecast = try scene.forecast("any")
        #expect(forecast.survives && forecast.scenarios.count == 9)
        #expect(forecast.scenarios.allSatisfy { $0.findings.isEmpty })
        #expect(throws: SlipwayError.self) { try scene.forecast("d") }
    }

    @Test func preemptionTakesAnotherApplicationDown() throws {
        var scene = Scene(workers: ["a1", "b1"])
        scene.deploy("api", on: ["a1", "b1"], memory: 400) { $0.priority = 1000 }
        scene.deploy("shop", on: ["b1"], memory: 500)
        let scenario = try scene.lose("a1")
        #expect(scenario.verdict == .outage && scenario.summary?.contains("shop/shop is preempted by ReplicaSet shop/api") == true)
        #expect(try scene.fate(of: "api-a1", losing: "a1") == "moves")
        for index in scene.workload.pods.indices { scene.workload.pods[index].traits?.rules?.neverPreempts = true }
        #expect(try scene.lose("a1").verdict == .survives)
    }

    @Test func choiceOfVictimMakesTheResultUnknown() throws {
        var scene = Scene()
        scene.deploy("api", on: ["a1", "b1", "c1"], memory: 400) { $0.priority = 1000 }
        scene.deploy("shop", on: ["c1"], memory: 500)
        scene.deploy("batch", on: ["b1"], kind: "Job", memory: 500)
        let forecast = try scene.forecast("a1")
        #expect(forecast.verdict == .unknown && !forecast.survives)
        #expect(forecast.scenarios.first?.decisiveFindings.map(\.subject) == ["ReplicaSet shop/shop"])
    }

    @Test(arguments: [(0, false, LossForecast.Verdict.survives), (0, true, .unknown), (600, false, .outage)])
    func budgetThatStaysBrokenIsAnOutage(memory: Int, needsGPU: Bool, verdict: LossForecast.Verdict) throws {
        var scene = Scene()
        scene.deploy("web", on: ["a1", "b1", "c1"], memory: memory) { $0.ignored = needsGPU ? ["requests for gpu"] : [] }
        #expect(try scene.lose("a1").verdict == .survives)
        scene.workload.budgets = [
            .init(namespace: "shop", name: "web", selector: .init(matchLabels: ["app": "web"]), disruptionsAllowed: 0)
        ]
        #expect(try scene.lose("a1").verdict == verdict)
    }

    @Test func webhookThatCoversItsOwnPodNeverReturns() throws {
        var scene = Scene()
        scene.deploy("policy", on: ["a1"])
        scene.deploy("web", on: ["a1", "b1"])
        scene.workload.pods[0].traits?.allowsDowntime = true
        scene.webhooks = [try .fixture("policy", in: "shop")]
        #expect(try scene.fate(of: "web-a1", losing: "a1") == "waits: the webhook policy is down, and fails closed")
        #expect(try scene.lose("a1").verdict == .outage && scene.lose("b1").verdict == .survives)
        scene.webhooks = [try .fixture("policy", in: "shop", conditions: [["name": "some"]])]
        #expect(try scene.lose("a1").verdict == .unknown)
        scene.webhooks = [try .fixture("policy", in: "shop", sparing: ["shop"])]
        #expect(try scene.lose("a1").verdict == .survives)
    }

    @Test func controllerDecidesWhetherAPodIsReplaced() throws {
        var scene = Scene()
        scene.deploy("web", on: ["a1"])
        scene.deploy("db", on: ["a1"], kind: "StatefulSet")
        scene.deploy("agent", on: ["a1", "b1"], kind: "DaemonSet")
        scene.deploy("bare", on: ["a1"], kind: nil)
        scene.deploy("patient", on: ["a1"], toleration: nil)
        let scenario = try scene.lose("a")
        let outcomes: [LossForecast.Pod.Outcome] = (scenario.pods ?? []).map(\.outcome)
        #expect(outcomes == [.moves, .waits, .endsWithNode, .lost, .waits])
        #expect(
            scenario.findings.filter(\.isOutage).map(\.sentence) == [
                "ReplicaSet shop/patient loses its last ready pod, and stays down",
                "StatefulSet shop/db loses its last ready pod, and stays down",
                "ReplicaSet shop/web loses its last ready pod, and is rescheduled within 6m10s",
            ])
    }

    @Test(arguments: [(nil, false), (1, false), (2, true)] as [(Int?, Bool)])
    func statefulSetNeedsAMajorityUnlessItsBudgetSaysOtherwise(allowed: Int?, survives: Bool) throws {
        var scene = Scene(workers: ["a1", "a2", "b1"])
        scene.deploy("db", on: ["a1", "a2", "b1"], kind: "StatefulSet")
        let selector = LabelSelector(matchLabels: ["app": "db"])
        if let allowed {
            scene.workload.budgets = [DisruptionBudget(namespace: "shop", name: "db", selector: selector, disruptionsAllowed: allowed)]
        }
        #expect(try scene.lose("b").survives)
        let outages = try scene.lose("a").findings.filter { $0.isOutage && $0.kind != .budget }.map(\.sentence)
        #expect(outages == (survives ? [] : ["StatefulSet shop/db keeps only 1 of its 3 members, and stays down"]))
        let remedy = try scene.lose("a").findings.first?.remedy.text ?? ""
        #expect(remedy.hasPrefix("spread its members evenly over at least three zones") == !survives)
    }

    @Test func podWhoseTemplateNamesItsNodeStaysDown() throws {
        var scene = Scene()
        scene.deploy("web", on: ["a1"])
        let application = try #require(scene.workload.pods.first?.application)
        scene.templateNodes[application] = "a1"
        #expect(try scene.fate(of: "web-a1", losing: "a1") == "pending: its template names the lost node")
        let outage = try #require(try scene.lose("a1").findings.first)
        #expect(outage.effect.hasSuffix("stays down") && outage.remedy.contains("without nodeName"))
    }

    @Test func jobReplacesItsPodsOnlyWithinItsLimitAndPolicies() throws {
        func outcome(_ spec: JSONValue, failed: Int = 0, losing target: String = "a1", release: String = "1.33.4") throws -> String {
            var scene = Scene(workers: ["a1", "a2", "b1"])
            scene.state.desired.spec.kubernetesVersion = KubernetesVersion(release)
            scene.deploy("import", on: ["a1", "a2"], kind: "Job")
            scene.jobs["shop/import"] = JobRetries(["spec": spec, "status": ["failed": .int(failed)]])
            return String(try scene.fate(of: "import-a1", losing: target).prefix { $0 != ":" })
        }
        #expect(try outcome(["backoffLimit": 0]) == "lost")
        #expect(try outcome(["backoffLimit": 0], release: "1.20.2") == "moves")
        #expect(try outcome(["backoffLimit": 1]) == "moves")
        #expect(try outcome(["backoffLimit": 1], failed: 1) == "lost")
        #expect(try outcome(["backoffLimit": 1], losing: "a") == "lost")
        #expect(try outcome(["backoffLimit": 99, "backoffLimitPerIndex": 0]) == "lost")
        #expect(try outcome(["backoffLimit": 0, "podReplacementPolicy": "Failed"]) == "waits")
    }

    @Test func limitsPerIndexAndVolumesWithoutAffinityAreNamedAsIgnored() throws {
        var scene = Scene()
        scene.jobs["shop/import"] = JobRetries(["spec": ["backoffLimitPerIndex": 1]])
        scene.deploy("import", on: ["a1"], kind: "Job")
        scene.deploy("wiki", on: ["a1"], claim: "folder")
        let ignored: [String] = try scene.forecast("a1").ignored
        #expect(ignored.contains { $0.contains("backoffLimit") && $0.hasSuffix("(shop/import-a1)") })
        #expect(ignored.contains { $0.contains("hostPath") && $0.hasSuffix("(shop/wiki-a1)") })
    }

    @Test func remediesAreChangesThatTakeEffect() throws {
        var scene = Scene()
        scene.deploy("old", on: ["a1"], kind: "ReplicationController")
        scene.deploy("patient", on: ["b1"], toleration: nil)
        #expect(try scene.lose("a1").findings.first?.remedy.contains("annotate its pods with") == true)
        let remedies: [String] = try scene.lose("b1").findings.map(\.remedy.text)
        #expect(remedies.contains { $0.contains("annotate it with") })
        // The API server rejects tolerationSeconds with any other effect.
        #expect(remedies.contains { $0.contains("effect: NoExecute and tolerationSeconds") })
    }

    @Test func podsShareTheRemainingRoom() throws {
        var scene = Scene(workers: ["a1", "a2", "b1"])
        scene.deploy("big", on: ["a1", "a2"], memory: 600)
        let outcomes: [LossForecast.Pod.Outcome] = (try scene.lose("a").pods ?? []).map(\.outcome)
        #expect(outcomes == [.moves, .pending])
        scene.seen.cluster.nodes[5].podLimit = 0
        #expect(try scene.fate(of: "big-a1", losing: "a1") == "pending: no remaining node has room")
    }

    @Test func selectorsPortsAndAffinityLimitTheNodes() throws {
        var scene = Scene(workers: ["a1", "a2", "b1"])
        scene.deploy("zonal", on: ["a1"], selector: [Self.zoneKey: "a"])
        scene.deploy("port", on: ["a1", "a2", "b1"], rules: { $0.hostPorts = ["80/TCP"] })
        scene.deploy("apart", on: ["a1", "b1"], rules: { $0.antiAffinity = [Self.term("apart", Self.zoneKey)] })
        scene.deploy("shy", on: ["a2", "b1"], rules: { $0.antiAffinity = [Self.term("shunned", Self.hostKey)] })
        scene.deploy("shunned", on: ["a1"])
        scene.deploy("follower", on: ["a1"], rules: { $0.affinity = [Self.term("shunned", Self.hostKey)] })
        #expect(try scene.fate(of: "zonal-a1", losing: "a1") == "moves")
        #expect(try scene.fate(of: "zonal-a1", losing: "a").contains("node selector"))
        #expect(try scene.fate(of: "port-a1", losing: "a1").contains("host port"))
        // The terminating pod on a1 keeps its replacement out of zone a.
        #expect(try scene.fate(of: "apart-a1", losing: "a1").contains("anti-affinity"))
        #expect(try scene.fate(of: "shunned-a1", losing: "a1").contains("anti-affinity"))
        #expect(try scene.fate(of: "follower-a1", losing: "a1").contains("its pod affinity"))
    }

    @Test(arguments: [false, true]) func lostZoneCountsForSpreadUnlessTaintsAreHonored(honorsTaints: Bool) throws {
        var scene = Scene(workers: ["a1", "a2", "b1", "c1"])
        var spread = SchedulingRules.Spread(Self.term("web", Self.zoneKey), maxSkew: 1)
        spread.honorsTaints = honorsTaints
        scene.deploy("web", on: ["a1", "b1", "c1"], rules: { $0.spread = [spread] })
        #expect(try scene.fate(of: "web-a1", losing: "a1") == "moves")
        #expect(try scene.fate(of: "web-a1", losing: "a").hasPrefix(honorsTaints ? "moves" : "pending: its topology spread"))
    }

    @Test func volumesAreStrandedOrStayAttached() throws {
        var scene = Scene(workers: ["a1", "a2", "b1"])
        scene.workload.boundVolumes = [
            BoundVolume(namespace: "shop", claim: "disk", nodes: ["a1"], isOfMachine: true),
            BoundVolume(namespace: "shop", claim: "zonal", nodes: ["a1", "a2", "cp-a"], isOfMachine: false),
        ]
        scene.deploy("cache", on: ["a1"], claim: "disk")
        scene.deploy("wiki", on: ["a1"], claim: "zonal")
        func stranded(_ target: String) throws -> [String] { try scene.lose(target).findings.filter { $0.kind == .volume }.map(\.subject) }
        #expect(try stranded("a1") == ["volume claim shop/disk"])
        #expect(try stranded("a") == ["volume claim shop/disk", "volume claim shop/zonal"])
        #expect(try scene.fate(of: "cache-a1", losing: "a1") == "pending: no remaining node can mount its volume")
        #expect(try scene.fate(of: "wiki-a1", losing: "a1").contains("stays attached"))
        #expect(try scene.lose("a1").keeper.hasSuffix("to an operator"))
    }

    @Test func degradedControlPlaneLosesItsQuorumAndNothingMoves() throws {
        var scene = Scene()
        scene.deploy("web", on: ["a1"])
        scene.stop("cp-c")
        let forecast = try scene.forecast("any")
        #expect(forecast.alreadyDown == ["cp-c"])
        #expect(forecast.scenarios.filter { !$0.survives }.map(\.name) == ["a", "b", "cp-a", "cp-b", "a1"])
        #expect(try scene.fate(of: "web-a1", losing: "a") == "waits: the API is down")
        #expect(try scene.lose("b").findings.first?.remedy.hasPrefix("repair the control plane") == true)
        #expect(try Scene(controlPlane: ["a"]).lose("a").findings.first?.remedy.hasPrefix("run three") == true)
    }

    @Test func evictionsStopInAZoneThatIsMostlyDown() throws {
        var scene = Scene(workers: ["a1", "a2", "a3", "b1"])
        scene.deploy("web", on: ["a1", "a2"])
        #expect(try scene.lose("a1").survives)
        scene.stop("a2")
        scene.stop("a3")
        #expect(try !scene.lose("a1").survives, "the pod on a stopped machine doesn't count as ready")
        #expect(try scene.fate(of: "web-a1", losing: "a1").contains("stops evicting"))
        #expect(try scene.fate(of: "web-a1", losing: "a") == "moves")
    }

    @Test func floatingAddressStaysWithItsHolderWithoutAKeeper() throws {
        var scene = Scene()
        scene.seen.cloud.addressHolder = "cp-b"
        #expect(try scene.forecast("any").survives)
        scene.presence = .paused
        #expect(try scene.forecast("any").scenarios.filter { !$0.keepsAPIAddress }.map(\.name) == ["b", "cp-b"])
    }

    @Test func lostPodsUseUpTheirBudget() throws {
        var scene = Scene()
        scene.deploy("db", on: ["a1", "b1", "c1"], kind: "StatefulSet")
        let selector = LabelSelector(matchLabels: ["app": "db"])
        scene.workload.budgets = [DisruptionBudget(namespace: "shop", name: "db", selector: selector, disruptionsAllowed: 1)]
        #expect(try scene.lose("a").findings.map(\.kind) == [.pods, .budget])
        scene.workload.budgets[0].disruptionsAllowed = 2
        #expect(try scene.lose("a").findings.map(\.kind) == [.pods])
    }

    @Test func keeperFollowsItsRules() throws {
        var scene = Scene(workers: ["a1", "a2", "b1", "c1"])
        #expect(try scene.lose("b1").keeper == "waits 10m, then starts to replace the machine (hung)")
        #expect(try scene.lose("b1").keeperIfGone == "starts to replace the machine (gone)")
        #expect(try scene.lose("cp-a").keeper.contains("repairs only workers"))
        var policy = RepairSpec()
        policy.controlPlane = true
        scene.state.desired.spec.repair = policy
        #expect(try scene.lose("cp-a").keeper.hasSuffix("replace the machine (hung)"))
        #expect(try scene.lose("a").keeper.contains("most machines in its zone have failed"))
        scene.presence = .absent
        #expect(try scene.lose("b1").keeper.hasPrefix("is not running"))
    }

    @Test func autoscalerGrowsAPoolThatHasHeadroom() throws {
        var scene = Scene()
        scene.deploy("big", on: ["a1", "b1", "c1"], memory: 600, rules: { $0.ignored = ["requests for example.com/gpu"] })
        #expect(try scene.lose("a1").autoscaler == nil)
        #expect(try scene.forecast("a1").ignored.first == "requests for example.com/gpu (shop/big-a1)")
        scene.state.desired.spec.pools[0].maximum = 3
        #expect(try scene.lose("a1").autoscaler == "can't grow pool nodes: it is at its max")
        scene.state.desired.spec.pools[0].maximum = 5
        #expect(try scene.lose("a1").autoscaler == "grows pool nodes for 1 pending pod, by at most 2 machines")
    }

    // MARK: Services

    private static func service(selecting key: String, _ value: JSONValue) -> JSONValue {
        ["metadata": ["namespace": "shop", "name": value], "spec": ["selector": .object([key: value])]]
    }

    @Test func serviceOfAnOperatorsPodsThatNeverRestartGoesDown() throws {
        var scene = Scene(workers: ["a1", "a2", "b1"])
        scene.deploy("db", on: ["a1", "a2"], kind: "Database")
        for index in scene.workload.pods.indices { scene.workload.pods[index].traits?.runsOnce = true }
        #expect(try scene.lose("a").survives)
        scene.services = [Self.service(selecting: "app", "db")]
        #expect(try scene.lose("a").summary == "Service shop/db loses its last ready pod, and stays down")
        #expect(try scene.lose("a1").survives)
        scene.services.append(Self.service(selecting: "app", "db").merging(["metadata": ["name": "reads"]]))
        #expect(try scene.lose("a").decisiveFindings.map(\.subject) == ["Service shop/db", "Service shop/reads"])
    }

    @Test(arguments: [(1, true), (0, false), (nil, false)] as [(Int?, Bool)])
    func statefulSetsOfAllZonesAreJudgedByTheirServiceAndBudget(allowed: Int?, survives: Bool) throws {
        var scene = Scene()
        for zone in ["a", "b", "c"] { scene.deploy("store-\(zone)", on: ["\(zone)1"], kind: "StatefulSet") }
        for index in scene.workload.pods.indices { scene.workload.pods[index].labels["part"] = "store" }
        let selector = LabelSelector(matchLabels: ["part": "store"])
        scene.workload.budgets =
            allowed.map { [DisruptionBudget(namespace: "shop", name: "store", selector: selector, disruptionsAllowed: $0)] } ?? []
        #expect(try !scene.lose("a").survives)
        scene.services = [Self.service(selecting: "part", "store")]
        #expect(try scene.lose("a").survives == survives)
        scene.services.append(Self.service(selecting: "app", "store-a"))
        #expect(try !scene.lose("a").survives)
    }
}
