import ClusterModel
import Crypto
import Foundation
import PKI
import StateStore
import TestSupport
import Testing

@testable import Operations

/// A command that waited for the lock must continue from the state that the previous holder stored.
@Suite struct TwoOperatorsTests {
    /// Runs `work` while another session holds the lock. That session records `change` once all commands are waiting.
    /// - Parameter waiting: The number of commands that `work` runs at once.
    private func withChange(
        _ change: @escaping @Sendable (ClusterState) -> StateChange, waiting count: Int = 1, _ harness: Harness,
        _ work: (OperationContext) async throws -> Void
    ) async throws {
        var context = harness.context
        context.lockTimeout = .seconds(600)
        let session = try await harness.store.lock("demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
        let (waits, signal) = AsyncStream<Void>.makeStream()
        harness.events.watch { if $0.message.hasPrefix("waiting for the lock") { signal.yield() } }
        try await withChildTasks { tasks in
            let other = tasks.start {
                var left = count
                for await _ in waits {
                    left -= 1
                    if left == 0 { break }
                }
                if let state = await session.state { try await session.record(change(state)) }
                await session.release()
            }
            try await work(context)
            try await other.value
        }
    }

    private static let oneMore: @Sendable (ClusterState) -> StateChange = { state in
        var more = state.desired
        more.spec.pools[0].count += 1
        return .desired(more)
    }

    private func archive(_ text: String, in harness: Harness) throws -> (file: AssetFile, images: [ContainerImage]) {
        let path = "\(harness.folder)/\(text).tar"
        try Data(text.utf8).write(to: URL(filePath: path))
        let file = AssetFile(path: path, sha256: SHA256.hash(data: Data(text.utf8)).hexadecimal, size: text.utf8.count)
        return (file, [try #require(ContainerImage("\(text):1"))])
    }

    @Test func imageLoadKeepsConcurrentChange() async throws {
        try await Harness.withCluster { harness in
            let web = try archive("web", in: harness)
            try await withChange(Self.oneMore, harness) { context in _ = try await LoadImages(context)("demo", [web], yes: true) { _ in } }
            let spec = try await harness.state().desired.spec
            #expect(spec.pools[0].count == 2 && spec.images?.count == 1)
            #expect(try await harness.update().plan.newMachines.count == 1)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func registryLoginKeepsConcurrentChange() async throws {
        try await Harness.withCluster { harness in
            try await withChange(Self.oneMore, harness) { context in
                _ = try await StoreLogin(context)("demo", registry: "registry.example", login: Secret("ann:one"), yes: true) { _ in }
            }
            let spec = try await harness.state().desired.spec
            #expect(spec.pools[0].count == 2 && spec.registries?.count == 1)
            #expect(try await harness.update().plan.newMachines.count == 1)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func concurrentLoadsKeepBothImages() async throws {
        try await Harness.withCluster { harness in
            let (web, api) = (try archive("web", in: harness), try archive("api", in: harness))
            try await withChange(Self.oneMore, waiting: 2, harness) { context in
                try await withChildTasks { tasks in
                    let first = tasks.start { try await LoadImages(context)("demo", [web], yes: true) { _ in } }
                    let second = tasks.start { try await LoadImages(context)("demo", [api], yes: true) { _ in } }
                    _ = try await (first.value, second.value)
                }
            }
            #expect(try await harness.state().desired.spec.images?.count == 2)
            let imageStore = ImageStore("demo", in: harness.store)
            for archive in [web, api] { #expect(try await imageStore.open(archive.file.sha256) != nil) }
            #expect(try await harness.update().plan.newMachines.count == 1)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    /// The waiting upgrade was planned from a release that the cluster no longer has.
    @Test func upgradeDoesNotUndoConcurrentUpgrade() async throws {
        let releases = [KubernetesVersion(major: 1, minor: 35, patch: 6), KubernetesVersion(major: 1, minor: 35, patch: 7)]
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = releases[0]
        try await CreatedCluster(cluster, versions: releases).copy { harness in
            let change: @Sendable (ClusterState) -> StateChange = { state in
                var newer = state.desired
                newer.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 35, patch: 8)
                return .desired(newer)
            }
            try await withChange(change, harness) { context in
                let error = try await expectError(.tryAgain) { _ = try await UpgradeCluster(context)("demo", yes: true) { _ in } }
                #expect(error.cause.contains("another command changed the Kubernetes version"))
            }
            #expect(try await harness.state().desired.spec.kubernetesVersion?.patch == 8)
        }
    }

    /// The second command finds the secrets that the first one recovered.
    @Test func concurrentRecoveriesRecoverOnce() async throws {
        try await Harness.withCluster { harness in
            let secrets = try #require(try await harness.store.readSecrets("demo"))
            for file in ["secrets.enc", "backups/secrets.enc"] {
                try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/\(file)")
            }
            var context = harness.context
            context.lockTimeout = .seconds(600)
            context.recovery = RecoveryRequest()
            let session = try await harness.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            let (waits, signal) = AsyncStream<Void>.makeStream()
            harness.events.watch { if $0.message.hasPrefix("waiting for the lock") { signal.yield() } }
            try await withChildTasks { tasks in
                let other = tasks.start {
                    for await _ in waits { break }
                    _ = try await session.saveSecrets(secrets)
                    await session.release()
                }
                // This command has no SSH key that the machines accept, so it couldn't recover the secrets itself.
                _ = try await UpdateCluster(context)("demo", yes: false) { _ in }
                try await other.value
                #expect(try await harness.store.readSecrets("demo") == secrets)
            }
        }
    }
}
