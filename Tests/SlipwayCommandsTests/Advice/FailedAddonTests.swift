import Addons
import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

/// An add-on's pods never become ready during a create, and the user runs the commands in the error.
@Suite(.tier(.sampled)) struct FailedAddonTests {
    struct Case: Sendable {
        var provider: CloudProvider
        var addon: String
    }

    /// Every built-in add-on except DNS, each on one provider.
    static let cases: [Case] = {
        let local = Addon.all(on: .local).filter { $0.name != AddonSpec.dns }
        let aws = Addon.all(on: .aws).filter { $0.usesCloud || Addon.named($0.name, on: .local) == nil }
        return local.map { Case(provider: .local, addon: $0.name) } + aws.map { Case(provider: .aws, addon: $0.name) }
    }()

    private static func spec(on provider: CloudProvider, addons: String, more: String = "") -> String {
        MatrixCluster(provider: provider, controlPlaneCount: 1).spec(workers: 1)
            .replacing("addons: []", with: "addons: [\(addons)]\(more)")
            .replacing("region: us-east-1", with: "region: us-east-1, issuerURL: 'https://id.example.com'")
    }

    /// Clusters that have their machines, so that a create continues with the add-ons.
    private static let bare = Dictionary(
        uniqueKeysWithValues: [CloudProvider.local, .aws].map { provider in (provider, Task { try await create(on: provider) }) })

    private static func create(on provider: CloudProvider) async throws -> (simulator: Simulator, files: FolderCopy) {
        try await Shell.with(simulator: Simulator(provider: provider, versions: MatrixCluster.releases)) { shell in
            try await shell.require("create -f", try shell.write(spec(on: provider, addons: ""), to: "demo.yaml"), "--yes")
            return (Simulator(copying: shell.simulator), try FolderCopy(of: shell.folder))
        }
    }

    /// Returns the add-on of an object that runs pods.
    private static func addon(running object: JSONValue) -> String? {
        guard ["Deployment", "DaemonSet", "StatefulSet"].contains(object["kind"]?.text ?? "") else { return nil }
        return object["metadata"]?["labels"]?[Addon.label]?.text
    }

    private func runningAddons(in shell: Shell) -> Set<String> {
        Set(shell.simulator.with { $0.networks.values.flatMap(\.objects.values) }.compactMap(Self.addon(running:)))
    }

    /// Runs a create in which the pods of one add-on never become ready, and returns its messages as one line.
    private func create(from file: String, breaking name: String, in shell: Shell) async -> String {
        shell.simulator.fail { [simulator = shell.simulator] call, isDone in
            guard isDone, call.hasPrefix("api apply") else { return nil }
            for uid in simulator.with({ Array($0.networks.keys) }) {
                simulator.network(uid) { network in
                    for (key, object) in network.objects where Self.addon(running: object) == name {
                        network.objects[key] = .object(object.members.merging(["status": .object([:])]) { $1 })
                    }
                }
            }
            return nil
        }
        var wide = shell
        wide.width = 1000
        let run = await wide.run("create", "cluster", "demo", "-f", file, "--yes")
        let text = run.messages.replacing(/\s+/, with: " ")
        #expect(run.code == 1 && text.contains("addon/\(name)"), "\(text)")
        return text
    }

    private func follow(_ text: String, in shell: Shell) async throws {
        let advice = try #require(text.firstMatch(of: /or run: (.*?--yes)/), "\(text)").1
        for command in String(advice).components(separatedBy: "slipway ").dropFirst() {
            let words = command.prefix { $0 != ";" }.split(separator: " ").map { String($0).replacing("'", with: "") }
            let run = await shell.run(words)
            try #require(run.code == 0, "\(command): \(run.messages)")
        }
    }

    @Test(arguments: TestDepth.sample(cases, oneIn: 2)) func createContinuesWithoutABuiltInAddon(_ test: Case) async throws {
        let original = try await #require(Self.bare[test.provider]).value
        try await Shell.withCopy(of: original) { shell in
            let file = try shell.write(Self.spec(on: test.provider, addons: "{name: \(test.addon)}, {name: dns}"), to: "demo.yaml")
            try #require(await shell.run("replace", "-f", file).code == 0)
            let text = await create(from: file, breaking: test.addon, in: shell)
            #expect(text.contains("the rest of the cluster is ready to use; to continue without \(test.addon),"), "\(text)")
            #expect(runningAddons(in: shell) == [AddonSpec.dns, test.addon])
            try await follow(text, in: shell)
            #expect(runningAddons(in: shell) == [AddonSpec.dns])
        }
    }

    /// The manifest `carts` uses a kind that `shop` defines, so it is skipped.
    @Test func newClusterIsUsableAlthoughAManifestFails() async throws {
        try await Shell.with(simulator: Simulator(versions: MatrixCluster.releases)) { shell in
            let shop = """
                {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: carts.shop.example},
                 spec: {group: shop.example, names: {kind: Cart, plural: carts}, versions: [{name: v1, served: true}]}}
                ---
                {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: default}, spec: {replicas: 2}}

                """
            _ = try shell.write(shop, to: "shop.yaml")
            _ = try shell.write("{apiVersion: shop.example/v1, kind: Cart, metadata: {name: first, namespace: default}}\n", to: "c.yaml")
            let manifests = "\n  manifests: [{name: shop, files: [shop.yaml]}, {name: carts, files: [c.yaml]}]"
            let file = try shell.write(Self.spec(on: .local, addons: "{name: dns}, {name: metrics}", more: manifests), to: "demo.yaml")
            let text = await create(from: file, breaking: "shop", in: shell)
            #expect(text.contains("to continue without shop and carts,"), "\(text)")
            #expect(shell.exists("kube/config") && runningAddons(in: shell) == [AddonSpec.dns, "metrics", "shop"])
            let nodes: [NodeObservation] = shell.simulator.with { $0.networks.values.flatMap(\.nodes) }
            #expect(nodes.count == 2 && nodes.allSatisfy { !$0.taints.contains(DesiredNode.startupTaint) })
            try await follow(text, in: shell)
            #expect(runningAddons(in: shell) == [AddonSpec.dns, "metrics"])
            try await shell.require("validate")
        }
    }

    /// On its own, a list of only optional add-ons would bring the failed one back.
    @Test func adviceWorksIfOnlyAnOptionalAddonRemains() async throws {
        let original = try await #require(Self.bare[.local]).value
        try await Shell.withCopy(of: original) { shell in
            let file = try shell.write(Self.spec(on: .local, addons: "{name: metrics}, {name: autoscaler}"), to: "demo.yaml")
            try #require(await shell.run("replace", "-f", file).code == 0)
            try await follow(await create(from: file, breaking: "metrics", in: shell), in: shell)
            #expect(runningAddons(in: shell) == [AddonSpec.autoscaler])
        }
    }

    @Test func nothingAdvisesToContinueWithoutDNS() async throws {
        let original = try await #require(Self.bare[.local]).value
        try await Shell.withCopy(of: original) { shell in
            let file = try shell.write(Self.spec(on: .local, addons: "{name: dns}"), to: "demo.yaml")
            try #require(await shell.run("replace", "-f", file).code == 0)
            let text = await create(from: file, breaking: AddonSpec.dns, in: shell)
            #expect(!text.contains("continue without") && !text.contains("ready to use"), "\(text)")
        }
    }
}
