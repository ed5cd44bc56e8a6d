import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@Suite struct RehearseLossTests {
    private static let worker = "demo-nodes-a-1"

    @Test func singlePointsAreListedWithoutALockOrAChange() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.network(try shell.uid) { $0.deploy(Simulator.Workload("shop", replicas: 1)) }
            shell.simulator.changes.clear()
            let text = try await shell.stateStore.withLock("demo", as: .current(operation: "test", version: "0")) { _ in
                await shell.run("rehearse", "cluster", "demo", "--lose", "any")
            }
            #expect(text.code == 2, "\(text.messages)")
            #expect(text.output.hasPrefix("tried 1 zone and 2 machines: 3 single points of failure"), "\(text.output)")
            #expect(text.output.contains("outage: Deployment default/shop loses its last ready pod"))

            let json = await shell.run("rehearse", "cluster", "demo", "--lose", "any", "-o", "json")
            let document = try JSONDecoder().decode(JSONValue.self, from: Data(json.output.utf8))
            #expect(json.code == 2 && document["kind"] == "LossForecast")
            let keys: [String] = ["alreadyDown", "apiVersion", "cluster", "ignored", "kind", "scenarios", "survives", "target", "verdict"]
            #expect(document.members.keys.sorted() == keys)
            let scenarios: [JSONValue] = document["scenarios"]?.elements ?? []
            #expect(scenarios.compactMap { $0["name"]?.text } == ["local-a", "demo-control-plane-a-1", Self.worker])
            let fields: [String] = ["etcd", "findings", "keeper", "keepsAPIAddress", "kind", "machines", "name", "survives", "verdict"]
            #expect(scenarios.first?.members.keys.sorted() == fields)
            #expect(shell.simulator.changes.all.isEmpty)

            let page = try await shell.report().text("report.html")
            #expect(page.contains("3 single points of failure") && page.contains("If lost: etcd loses its quorum"))
        }
    }

    @Test func applicationThatAllowsDowntimeIsOnlyAWarning() async throws {
        try await Shell.withCluster { shell in
            var workload = Simulator.Workload("shop", replicas: 1)
            workload.annotations[Application.exemptionAnnotation] = "true"
            shell.simulator.network(try shell.uid) { $0.deploy(workload) }
            let run = await shell.run("rehearse", "cluster", "demo", "--lose", Self.worker)
            #expect(run.code == 0, "\(run.output)\(run.messages)")
            #expect(run.output.contains("warning: Deployment default/shop loses its last ready pod"))
            #expect(run.output.hasSuffix("cluster demo survives the loss of machine \(Self.worker)\n"))
        }
    }

    @Test func jobsPolicyIsReadFromTheCluster() async throws {
        try await Shell.withCluster { shell in
            let job: JSONValue = ["metadata": ["namespace": "default", "name": "import"], "spec": ["podReplacementPolicy": "Failed"]]
            shell.simulator.network(try shell.uid) { network in
                network.objects["Job/default/import"] = job
                network.pods.append(
                    PodObservation(
                        namespace: "default", name: "import-1", uid: "import-1", node: Self.worker, phase: "Running", isReady: true,
                        podIP: nil, labels: [:], controller: .init(kind: "Job", name: "import")))
            }
            let run = await shell.run("rehearse", "cluster", "demo", "--lose", Self.worker, "-o", "json")
            #expect(run.output.contains("policy waits for the old pod"), "\(run.output)\(run.messages)")
        }
    }

    @Test func badTargetsAndAnUnreachableAPIAreErrors() async throws {
        try await Shell.withCluster { shell in
            let unknown = await shell.run("rehearse", "cluster", "demo", "--lose", "local-z")
            #expect(unknown.code == 66 && unknown.messages.contains("local-a"), "\(unknown.messages)")
            #expect(await shell.run("rehearse", "cluster", "demo", "--lose", "any", "--delete").code == 64)
            shell.simulator.reboot()
            let stopped = await shell.run("rehearse", "cluster", "demo", "--lose", "any")
            #expect(stopped.code == 69 && stopped.output.isEmpty, "\(stopped.messages)")
        }
    }
}
