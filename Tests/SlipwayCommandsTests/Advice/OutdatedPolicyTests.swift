import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@Suite struct OutdatedPolicyTests {
    @Test func clusterStaysHealthyUntilAnUpdateRewritesThePolicies() async throws {
        try await MatrixCluster(provider: .aws, controlPlaneCount: 1).withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.parts?[AWSNetworkPart.outdatedPolicies] = "present" }
            try await shell.require("validate")
            #expect(await shell.run(Shell.arguments("status")).output.contains("update the network"))
            let preview = await shell.run(Shell.arguments("update --detailed-exit-code"))
            #expect(preview.code == 2, "\(preview.output)\(preview.messages)")
            try await shell.require("update --yes")
            #expect(await shell.run(Shell.arguments("update --detailed-exit-code")).code == 0)
        }
    }

    @Test func policiesAreRewrittenAlthoughAnotherStepFails() async throws {
        try await MatrixCluster(provider: .aws, controlPlaneCount: 1).withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.parts?[AWSNetworkPart.outdatedPolicies] = "present" }
            try await shell.require("set pools.nodes.count=4")
            shell.simulator.fail { what, _ in
                what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: "creating the machine", cause: "there is none") : nil
            }
            #expect(await shell.run(Shell.arguments("update --yes")).code == 1)
            let parts = shell.simulator.with { $0.networks.values.first?.parts }
            #expect(parts?.isEmpty == false && parts?[AWSNetworkPart.outdatedPolicies] == nil)
        }
    }

    @Test func oldPermissionsStayUntilTheAddonsAreUpdated() async throws {
        try await MatrixCluster(provider: .aws, controlPlaneCount: 1).withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.parts?[AWSNetworkPart.outdatedPolicies] = "present" }
            try await shell.require("set", "addons=[{name: dns}]")
            let plan = try JSONDecoder().decode(JSONValue.self, from: Data(await shell.run(Shell.arguments("update -o json")).output.utf8))
            func after(_ action: Action.Name) -> String {
                let step = plan["steps"]?.elements.first { $0["id"]?.text?.contains(action.rawValue) == true }
                return (step?["after"]?.elements ?? []).compactMap(\.text).joined(separator: " ")
            }
            #expect(after(.applyAddon).contains("ensure-network") && after(.replacePolicies).contains("apply-addon"), "\(plan)")
            try await shell.require("update --yes")
            #expect(await shell.run(Shell.arguments("update --detailed-exit-code")).code == 0)
        }
    }
}
