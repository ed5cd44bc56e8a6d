import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

@testable import SlipwayCommands

/// Previews as the tool prints them, at 80 and at 120 columns.
@Suite struct PlanTextTests {
    private func expectGolden(_ shell: Shell, _ arguments: [String], _ name: String) async throws {
        for width in [80, 120] {
            var shell = shell
            shell.width = width
            for (flags, suffix) in [(["-v"], ""), ([], "-outline")] {
                let run = await shell.run(arguments + flags)
                #expect(run.code == 0, "\(run.messages)")
                expectFits(run.output + run.messages, width)
                try Golden.expect(run.output, equals: "plans/\(name)-\(width)\(suffix).txt")
                // For the smallest cluster, the outline must fit on one screen even if everything changes.
                if flags.isEmpty { #expect(run.output.split(separator: "\n", omittingEmptySubsequences: false).count <= 21) }
                if flags.isEmpty, name != "no-changes" { expectTotalsMatchOutline(run.output) }
            }
        }
    }

    @Test func removalNamesTheFlagThatChanged() {
        let step = Step(Address(.machine, "a"), .cloud(.deleteMachine), reason: Reason("spot", old: "false", new: "true"))
        #expect(StepText.note(step) == " (spot: false -> true)")
        let removed = Step(Address(.machine, "a"), .cloud(.deleteMachine), reason: Reason("spec.pools", old: "gpu", new: "removed"))
        #expect(StepText.note(removed) == " (spec.pools: gpu -> removed)")
    }

    @Test func createOfOneControlPlaneNodeAndOneWorker() async throws {
        try await Shell.with { shell in
            try await expectGolden(
                shell, ["create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror"], "create")
        }
    }

    @Test func createOverTwoZones() async throws {
        try await Shell.with { shell in
            try await expectGolden(
                shell,
                [
                    "create", "cluster", "demo", "--cloud", "local", "--zones", "local-a,local-b", "--control-plane-count", "1",
                    "--node-count", "3", "--local-cidr", "100.96.9.0/24", "--assets", "/mirror",
                ], "create-zones")
        }
    }

    @Test func createWithTheLongestNames() async throws {
        try await Shell.with { shell in
            try await expectGolden(
                shell,
                [
                    "create", "cluster", "a-cluster-with-a-name-that-is-longer-still", "--cloud", "local", "--assets", "/mirror",
                    "--zones", "local-a",
                ].map { $0 == "a-cluster-with-a-name-that-is-longer-still" ? String($0.prefix(39)) : $0 }, "create-long-names")
        }
    }

    @Test func updatesAndDelete() async throws {
        try await Shell.withCluster { shell in
            try await expectGolden(shell, ["update", "cluster", "demo"], "no-changes")

            try await expectGolden(shell, ["stop", "cluster", "demo"], "stop")

            shell.simulator.reboot()
            let validation = await shell.run("validate", "cluster", "demo")
            #expect(validation.code == 2)
            try Golden.expect(validation.output, equals: "validate-stopped.txt")
            try await expectGolden(shell, ["start", "cluster", "demo"], "start")
            try await expectGolden(shell, ["plan", "cluster", "demo"], "update-reboot")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)

            let spec = await shell.run("get", "spec", "demo").output
            let grown = try shell.write(
                spec.replacing(/name: nodes\n(.*\n)*?      count: 1/) { "\($0.0)".replacing("count: 1", with: "count: 3") },
                to: "grown.yaml")
            try await expectGolden(shell, ["update", "cluster", "demo", "-f", grown], "update-grow")

            try await expectGolden(shell, ["delete", "cluster", "demo"], "delete")
        }
    }

    /// For any number of machines, shared steps are printed once and exceptions stay visible.
    @Test func manyMachinesAreListedByTheirNumbers() {
        let machines = (Array(1...13) + [20, 22, 23]).map { "demo-nodes-a-\($0)" }
        #expect(MachineNames(cluster: "demo").list(machines) == "numbers 1-13, 20, 22-23")
    }

    @Test(.tier(.sampled)) func twoHundredWorkersFitAScreen() async throws {
        try await Shell.with { shell in
            let create = [
                "create", "cluster", "demo", "--cloud", "local", "--zones", "local-a,local-b,local-c", "--control-plane-count", "3",
                "--node-count", "200", "--local-cidr", "100.64.0.0/16", "--pod-cidr", "10.128.0.0/15", "--assets", "/mirror",
            ]
            let preview = await shell.run(create)
            #expect(preview.code == 0, "\(preview.messages)")
            expectFits(preview.output, 80)
            try Golden.expect(preview.output, equals: "plans/create-200.txt")
            expectTotalsMatchOutline(preview.output)
            #expect(preview.output.split(separator: "\n", omittingEmptySubsequences: false).count <= 21)
            #expect(await shell.run(create + ["-v"]).output.split(separator: "\n").count > 1000)

            // Thirty workers are enough to overflow the screen if a plan lists them one by one.
            let size = TestDepth.isLong ? "200" : "30"
            #expect(await shell.run(create.map { $0 == "200" ? size : $0 } + ["--yes", "--log-level", "error"]).code == 0)
            shell.simulator.machine("demo-nodes-a-1") { $0.record.status = .stopped }
            let exception = await shell.run("update", "cluster", "demo")
            #expect(exception.output.contains("  ~  start demo-nodes-a-1\n"), "\(exception.output)")
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.instanceType=local.medium").code == 0)
            for verb in ["update", "rolling-update", "stop", "delete"] {
                let run = await shell.run(verb, "cluster", "demo")
                #expect(run.code == 0 && run.output.split(separator: "\n").count <= 20, "\(verb): \(run.output)\(run.messages)")
            }
        }
    }

    /// A hand-written plan, because real digests change whenever the nodes' files do.
    static let contentChange: Plan = {
        let name = "demo-nodes-a-1"
        let host = Address(.host, name)
        return Plan(
            intent: .update, cluster: ClusterIdentity(name: "demo", uid: "0011aabb"),
            steps: [
                Step(
                    Address(.network, "demo"),
                    .cloud(.ensureNetwork(cidr: Fixtures.network.cidr, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR)),
                    reason: Reason("network", old: "down", new: "up")),
                Step(host, .machine(.connect), reason: Reason("login", new: "verified")),
                Step(
                    host, .machine(.installBinaries(version: Fixtures.version)), after: ["\(host)#connect"],
                    reason: Reason("kubernetesVersion", old: "1.20.1", new: "1.20.2")),
                Step(
                    host, .machine(.installContent(specDigest: "ffff")), after: ["\(host)#connect"],
                    reason: Reason("content", old: "0123456789ab", new: "ba9876543210")),
                Step(
                    Address(.host, "demo-nodes-a-2"), .machine(.connect),
                    reason: Reason("login", old: "no answer from 100.96.8.22", new: "verified")),
                Step(
                    Address(.host, "demo-nodes-a-2"), .machine(.installContent(specDigest: "ffff")),
                    reason: Reason(
                        "content", old: "changed on the machine: /etc/systemd/system/kubelet.service, /etc/kubernetes/pki/ca.crt",
                        new: "ba9876543210")),
                Step(
                    Address(.host, "demo-nodes-a-3"), .machine(.installContent(specDigest: "ffff")),
                    reason: Reason("certificates", old: "89 days left", new: "renewed")),
                Step(
                    Address(.service, "\(name)/node"), .machine(.startServices(services: [.proxy, .kubelet])),
                    reason: Reason("services", old: "failed", new: "active")),
                Step(
                    Address(.service, "demo-control-plane-a-1/api"), .machine(.stopServices(services: [.apiserver])),
                    reason: Reason("services", old: "active", new: "inactive")),
                Step(
                    Address(.manifests, "demo"), .cluster(.applyManifests(digest: "ffff")),
                    reason: Reason("roles and bindings", old: "0123456789ab", new: "ba9876543210")),
                Step(
                    Address(.node, name), .cluster(.admitNode(definition: DesiredNode(podCIDR: Fixtures.podCIDR, labels: [:], taints: []))),
                    reason: Reason("label slipway.dev/pool", old: "none", new: "nodes")),
                Step(Address(.node, "demo-nodes-a-9"), .cluster(.deleteNode), reason: Reason("node", old: "without a machine")),
                Step(
                    Address(.route, "demo-nodes-a-9"), .cloud(.deleteRoute(podCIDR: Fixtures.cidr("10.244.9.0/24"))),
                    reason: Reason("route", old: "without a machine")),
            ],
            warnings: [
                "only one control plane machine: the loss of it is the loss of the cluster, and of everything that was ever stored in it"
            ])
    }()

    @Test(arguments: [80, 120]) func updateOfContent(_ width: Int) throws {
        let text = PlanText(plan: PlanTextTests.contentChange, page: Page(width: width, color: false)).text
        expectFits(text, width)
        try Golden.expect(text, equals: "plans/update-content-\(width).txt")
    }

    @Test func resizedPoolShowsItsUsageAndPrice() {
        func size(_ type: String, gibibytes: Int, price: Double) -> PoolUsage.Size {
            var size = PoolUsage.Size(
                machines: [type: 2], requested: ComputeResources(milliCPUs: 1000, memoryMiB: 4096),
                allocatable: ComputeResources(milliCPUs: 4000, memoryMiB: gibibytes * 1024))
            size.price = MonthlyPrice(price, currency: "USD", basis: "us-east-1")
            return size
        }
        var plan = PlanTextTests.contentChange
        let (before, after) = (size("m5.large", gibibytes: 16, price: 140.16), size("t3.medium", gibibytes: 8, price: 60.74))
        plan.pools = [PoolUsage(pool: "small", before: before, after: after, podsWithoutRequests: 0)]
        plan.pools?[0].replaces = ["nodes"]
        let expected = [
            "  pool nodes -> small: 2 x m5.large -> 2 x t3.medium", "    memory requested: 25% -> 50%", "    CPU requested: 25% -> 25%",
            "    price: 140 -> 61 USD a month (us-east-1)", "",
        ]
        #expect(PlanText(plan: plan, page: Page(width: 80, color: false)).resize(isBrief: true) == expected)
    }

    @Test func planIsColoredOnATerminal() throws {
        let text = PlanText(plan: PlanTextTests.contentChange, page: Page(width: 80, color: true)).text
        #expect(text.contains("\u{1B}[1mPlan to update cluster demo\u{1B}[0m"))
        let plain = text.replacing(/\u{1B}\[[0-9]*m/, with: "")
        #expect(plain == PlanText(plan: PlanTextTests.contentChange, page: Page(width: 80, color: false)).text, "and nothing else differs")
    }

    @Test(arguments: [true, false]) func emptyPlanMentionsARollOnlyIfNeeded(needsRoll: Bool) {
        let plan = Plan(
            intent: .update, cluster: Fixtures.state.identity, steps: [], warnings: ["demo-payroll-a-1 does not answer"],
            needsRoll: needsRoll)
        let text = PlanText(plan: plan, page: Page(width: 80, color: false)).text
        #expect(text.contains("apart from a pending rolling update") == needsRoll)
    }

    @Test func spotInstancesAreLabeled() {
        let machine = Fixtures.machine(.worker)
        var definition = DesiredMachine(
            name: machine.name, pool: machine.pool, zone: machine.zone, role: machine.role, ordinal: 1, instanceType: "t3.medium",
            podCIDR: machine.podCIDR)
        func text() -> String {
            let step = Step(Address(.machine, machine.name), .cloud(.createMachine(definition: definition)), reason: Reason("machine"))
            return StepText.text(step, in: Plan(intent: .update, cluster: Fixtures.state.identity, steps: [step]))
        }
        #expect(text().contains("worker, t3.medium, zone"))
        definition.market = .spot
        #expect(text().contains("worker, t3.medium spot, zone"))
    }

    @Test func repairOfTheNetworkIsAChange() {
        let action = Action.cloud(.ensureNetwork(cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR))
        let reason = Reason(HostsCloudSpec.peersPart, old: "broken on 192.0.2.1 (the tunnel is down)", new: HostsCloudSpec.peersAreCurrent)
        let step = Step(Address(.network, "demo"), action, reason: reason)
        let plan = Plan(intent: .update, cluster: Fixtures.state.identity, steps: [step])
        let page = Page(width: 200, color: false)
        for text in [PlanText(plan: plan, page: page).text, PlanOutline(plan: plan, page: page).text] {
            #expect(
                text.contains("  ~  network") && text.contains("broken on 192.0.2.1") && text.contains("1 to change"), "\(text)")
        }
    }

    /// Every action needs a description, a symbol and a section, and must not show its name from the code.
    @Test func everyActionHasADescription() {
        let machine = Fixtures.machine(.worker)
        let definition = DesiredMachine(
            name: machine.name, pool: machine.pool, zone: machine.zone, role: machine.role, ordinal: 1, instanceType: "local.small",
            podCIDR: machine.podCIDR)
        let actions: [Action] = [
            .cloud(.ensureNetwork(cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR)),
            .cloud(.createMachine(definition: definition)),
            .cloud(.startMachine), .cloud(.stopMachine), .cloud(.resizeMachine(instanceType: "local.medium")), .cloud(.deleteMachine),
            .cloud(.setRoute(podCIDR: machine.podCIDR, machine: machine.name)),
            .cloud(.deleteRoute(podCIDR: machine.podCIDR)),
            .cloud(.deleteNetwork), .cloud(.deleteVolume), .machine(.connect), .machine(.stageBinaries(version: Fixtures.version)),
            .machine(.installBinaries(version: Fixtures.version)),
            .machine(.installContent(specDigest: "f")),
            .machine(.storeRecoveryBundle(digest: "f")),
            .machine(.upgradePackages()), .machine(.rebootMachine),
            .machine(.startEtcd), .machine(.startServices(services: [.kubelet])), .machine(.stopServices(services: [.kubelet])),
            .etcd(.formEtcd(token: "t", members: ["m"])), .etcd(.joinEtcd),
            .etcd(.leaveEtcd), .etcd(.handOverEtcd), .etcd(.restoreEtcd(backup: "b", machine: "m", members: ["m"])), .cluster(.waitForAPI),
            .cluster(.applyManifests(digest: "f")), .cluster(.applyAddon(digest: "f")), .cluster(.removeAddon), .cluster(.spreadDNS),
            .cluster(.deleteKeptObjects), .cluster(.applyRelease(digest: "f", revision: 1, change: .upgrade)), .cluster(.disownRelease),
            .cluster(.uninstallRelease(revision: 1)),
            .cluster(.admitNode(definition: DesiredNode(podCIDR: machine.podCIDR, labels: [:], taints: []))), .cluster(.deleteNode),
            .cloud(.publishIssuer(url: "https://a.example.com")), .record(.useIssuer(url: "https://a.example.com")),
            .cloud(.withdrawIssuers(providers: ["https://a.example.com"], stores: ["s3://tokens"])), .cloud(.replacePolicies),
            .record(.ensureSecrets), .record(.markEtcd(mark: .initialised(token: "t"))), .record(.markDeleting), .record(.forgetCluster),
            .cloud(.stopMachine), .cluster(.taintNode), .cluster(.cordonNode),
            .cluster(.drainNode(options: DrainOptions())), .cluster(.uncordonNode), .cluster(.validateNode),
        ]
        #expect(Set(actions.map(\.name)) == Set(Action.Name.allCases))
        for action in actions {
            let step = Step(Address(.machine, machine.name), action, reason: Reason("field", old: "before", new: "after"))
            let text = PlanText(
                plan: Plan(intent: .update, cluster: Fixtures.state.identity, steps: [step]), page: Page(width: 80, color: false)
            ).text
            let lines = text.split(separator: "\n").map(String.init)
            #expect(lines.count >= 4, "\(text)")
            #expect(!text.contains(action.name.rawValue) || action.name == .connect, "\(text)")
            #expect(lines.last?.hasPrefix("1 step: 1 to \(PlanVerb(of: step).rawValue)") == true)
            #expect(lines[2].hasPrefix("  \(PlanVerb(of: step).symbol)\(action.isIrreversible ? "!" : " ") "))
            let outline = PlanOutline(
                plan: Plan(intent: .update, cluster: Fixtures.state.identity, steps: [step]), page: Page(width: 80, color: false)
            ).text.split(separator: "\n")
            #expect(outline.count >= 3 && outline[1].contains(machine.name), "\(outline)")
        }
    }

    /// Checks both the outline and the full preview.
    @Test func deletedObjectsAreListed() {
        var step = Step(Address(.addon, "shop"), .cluster(.removeAddon), reason: Reason("add-on", old: "not in the spec"))
        step.deletes = [
            DeletedObject("Deployment shop/web"), DeletedObject("Cluster shop/orders", holdsData: true), DeletedObject("Service shop/web"),
        ]
        let plan = Plan(intent: .update, cluster: Fixtures.state.identity, steps: [step])
        let page = Page(width: 80, color: false)
        for text in [PlanText(plan: plan, page: page).text, PlanOutline(plan: plan, page: page).text] {
            let expected = """
                  -  the manifests of shop (not in the spec)
                  -! with its data: Cluster shop/orders
                  -  Deployment shop/web, Service shop/web
                """
            #expect(text.contains(expected) && text.contains("1 can't be undone (marked !)"), "\(text)")
        }
    }

    @Test func repairCountsOnlyWhatItsOutlineShows() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.machine("demo-nodes-a-1") { $0.services[.kubelet] = .inactive }
            let outline = await shell.run("update", "cluster", "demo").output
            expectTotalsMatchOutline(outline)
            let full = await shell.run("update", "cluster", "demo", "-v").output
            #expect(full.contains("update node demo-nodes-a-1"), "\(full)")
            #expect(!outline.contains("to create") && !full.contains("to create"), "\(outline)\(full)")
        }
    }

    @Test func totalsMatchUnusualOutlines() {
        var removal = Step(Address(.addon, "shop"), .cluster(.removeAddon), reason: Reason("add-on", old: "not in the spec"))
        removal.deletes = [DeletedObject("Cluster shop/orders", holdsData: true), DeletedObject("Service shop/web")]
        let routine = Step(Address(.cluster, "demo"), .cluster(.waitForAPI), reason: Reason("API", new: "ready"))
        for steps in [Self.contentChange.steps, [removal, routine], [routine]] {
            let plan = Plan(intent: .update, cluster: Self.contentChange.cluster, steps: steps)
            expectTotalsMatchOutline(PlanOutline(plan: plan, page: Page(width: 80, color: false)).text)
        }
    }

    @Test func jsonHasTheFullPlan() async throws {
        try await Shell.with { shell in
            let run = await shell.run("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror", "-o", "json")
            #expect(run.code == 0)
            try Golden.expect(shell.stable(run.output), equals: "plans/create.json")
            struct Head: Decodable {
                var apiVersion: String
                var kind: String
            }
            let head = try JSONDecoder().decode(Head.self, from: Data(run.output.utf8))
            #expect(head.apiVersion == "slipway.dev/v1alpha1" && head.kind == "Plan")
            let plan = try JSONDecoder().decode(Plan.self, from: Data(run.output.utf8))
            #expect(plan.steps.contains { $0.reason == Reason("pod range", new: "10.244.0.0/24") }, "JSON has the full reasons")
            let again = await shell.run("plan", "cluster", "demo", "-o", "json")
            #expect(try JSONDecoder().decode(Plan.self, from: Data(again.output.utf8)).steps == plan.steps)
        }
    }

    @Test func detailedExitCodeReportsPendingChanges() async throws {
        try await Shell.with { shell in
            let create = ["create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror"]
            #expect(await shell.run(create + ["--detailed-exit-code"]).code == 2)
            #expect(await shell.run("plan", "cluster", "demo", "--detailed-exit-code").code == 2)
            #expect(await shell.run(create + ["--yes"]).code == 0)
            #expect(await shell.run(create + ["--detailed-exit-code"]).code == 0)
            #expect(await shell.run("plan", "cluster", "demo", "--detailed-exit-code").code == 0)
        }
    }
}
