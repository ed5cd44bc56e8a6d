import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

/// Every command that brings nodes up announces a webhook that would block them, and puts it back.
@Suite struct BlockingWebhookTests {
    private static let key = "ValidatingWebhookConfiguration/policy"
    private static let configuration: JSONValue = [
        "kind": "ValidatingWebhookConfiguration", "metadata": ["name": "policy"],
        "webhooks": [
            [
                "name": "policy.example.com", "clientConfig": ["service": ["namespace": "default", "name": "policy"]],
                "rules": [["apiGroups": ["*"], "operations": ["*"], "resources": ["*"]]],
            ]
        ],
    ]

    /// The webhook's pod never runs.
    private func install(in shell: Shell) throws {
        shell.simulator.network(try shell.uid) {
            $0.objects[Self.key] = Self.configuration
            $0.objects["Service/default/policy"] = ["kind": "Service", "spec": ["selector": ["app": "policy"]]]
        }
    }

    private func isUnchanged(in shell: Shell) -> Bool {
        shell.simulator.with { $0.networks.values.first?.objects[Self.key] } == Self.configuration
    }

    @Test(arguments: [CloudProvider.local, .aws, .hosts], ["start", "restore", "update"])
    func webhookThatStaysDownIsPutBackAndNamed(on provider: CloudProvider, command: String) async throws {
        try await MatrixCluster(provider: provider, controlPlaneCount: 1).withCopy { shell in
            try install(in: shell)
            if command == "restore" { try await shell.require("backup") }
            if command == "start" { try await shell.require("stop --yes") }
            if command == "update" { try await shell.require("set pools.nodes.labels.team=shop") }
            shell.simulator.changes.clear()
            let run = await shell.run(Shell.arguments("\(command) --yes"))
            let text = (run.output + run.messages).replacing(/\s+/, with: " ")
            #expect(text.contains(command == "update" ? "policy.example.com fails closed" : "was set aside, and is back"), "\(text)")
            #expect(shell.simulator.changes.all.contains { $0.contains("patch \(Self.key)") })
            #expect(run.code == 1 && text.contains("policy.example.com still doesn't answer") && isUnchanged(in: shell), "\(text)")
        }
    }

    @Test func failedRunPutsItBack() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            try await shell.require("set pools.nodes.labels.team=shop")
            try install(in: shell)
            await shell.runFailing(at: "patch node", "update", "cluster", "demo", "--yes")
            #expect(shell.simulator.changes.all.contains { $0.contains("patch \(Self.key)") } && isUnchanged(in: shell))
        }
    }

    @Test func updateWithNothingToDoPutsBackWhatAKilledCommandLeft() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            try install(in: shell)
            let webhook = Self.configuration["webhooks"]?.elements.first?.merging([
                "matchConditions": [["name": "slipway.dev/starting-cluster"]]
            ])
            shell.simulator.network(try shell.uid) { network in
                network.objects[Self.key] = Self.configuration.merging(["webhooks": [webhook ?? .null]])
                network.deploy("policy", replicas: 1)
            }
            #expect(await shell.run(Shell.arguments("validate")).output.contains("is set aside"))
            try await shell.require("update --yes")
            #expect(isUnchanged(in: shell))
        }
    }
}
