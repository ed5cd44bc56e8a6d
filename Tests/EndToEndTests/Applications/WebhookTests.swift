import Foundation
import Glibc
import TestTiers
import Testing

/// Brings a real cluster up under a webhook that fails closed on every kind, in every namespace. Part of `make test-long`.
@Suite("WebhookTests", .tier(.long), .serialized, .harness("webhook"), .needsMachines)
struct WebhookTests {
    private static let name = "guarded"
    private static let setAside = "setting the webhook \(PolicyWebhook.name) aside"

    @Test("start, a repair and a killed restore succeed, and leave the webhook as it was")
    func clusterComesUpUnderAWebhook() async throws {
        // Kubernetes 1.20 has no match conditions.
        guard Setup.budgetVersion == "policy/v1" else { return }
        try await withHarness { harness in
            let (store, name) = (harness.store("state"), Self.name)
            let mirror = try await PodImage.mirrorWithAddons(harness)
            try await store.run(harness.binary, Store.createArguments(name, mirror: mirror)).expect(0)
            let webhook = try await PolicyWebhook(in: name, of: store)
            try await webhook.configure(rule: PolicyWebhook.everything)
            let definition = try await webhook.definition()
            func expectAsBefore() async throws {
                try await store.slipway("export", "kubeconfig", name).expect(0)
                let now = try await webhook.definition()
                try check(now == definition, "the webhook is now \(now)")
                try await webhook.expectEnforced()
                try await store.expectHealthy(name, wait: "4m")
            }
            try await expectAsBefore()

            try await store.slipway("stop", "cluster", name, "--yes").expect(0)
            try await store.slipway("start", "cluster", name, "--yes").expect(0)
            try await expectAsBefore()

            let host = try await HostMachines(name, of: store)
            let worker = try unwrap(host.leaders().first { !$0.key.contains("control-plane") }, "no worker runs")
            kill(worker.value, SIGKILL)
            _ = try await until("\(worker.key) has stopped") { host.members().contains { $0.machine == worker.key } ? nil : true }
            try FileManager.default.removeItem(atPath: "\(host.folder(in: harness))/machines/\(worker.key)")
            let preview = try await store.slipway("update", "cluster", name).expect(0)
            try check((preview.output + preview.errors).contains(PolicyWebhook.name), "the plan doesn't name it:\(preview.outputTail)")
            try await store.slipway("update", "cluster", name, "--yes").expect(0)
            try await expectAsBefore()

            try await store.slipway("backup", "cluster", name).expect(0)
            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
            let killed = try await store.slipway("restore", "cluster", name, "--yes", "-o", "json") { program in
                _ = try await until(within: .seconds(300), "a node is admitted") {
                    program.errors.contains(Self.setAside) && program.errors.contains("admit-node") ? true : nil
                }
                program.send(SIGKILL)
            }
            try check(killed.wasKilled, "the restore wasn't killed:\(killed.outputTail)")
            let report = try await store.slipway("validate", "cluster", name).output
            try check(report.contains("is set aside"), "validate doesn't report the webhook: \(report)")
            try await store.slipway("restore", "cluster", name, "--yes").expect(0)
            try await expectAsBefore()
            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
        }
    }
}
