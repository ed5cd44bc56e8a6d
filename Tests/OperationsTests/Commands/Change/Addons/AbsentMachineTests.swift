import ClusterModel
import Crypto
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import Drivers
@testable import Operations

/// Copying images while machines are stopped or being removed.
@Suite struct AbsentMachineTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 2))
    private static let (image, second) = ("docker.io/library/web:1", "demo-nodes-a-2")

    private func archive(_ harness: Harness) throws -> AssetFile {
        let (bytes, path) = (Data("web".utf8), "\(harness.folder)/web.tar")
        try bytes.write(to: URL(filePath: path))
        return AssetFile(path: path, sha256: SHA256.hash(data: bytes).hexadecimal, size: bytes.count)
    }

    private func loadImage(_ harness: Harness) async throws {
        let file = try archive(harness)
        let images = [Self.image].compactMap { ContainerImage($0) }
        _ = try await LoadImages(harness.context)("demo", [(file: file, images: images)], yes: true) { _ in }
    }

    private func hasImage(_ machine: String, _ harness: Harness) -> Bool {
        harness.simulator.with { $0.machines[machine]?.images?.contains(Self.image) == true }
    }

    @Test func loadLeavesALostMachineToTheNextUpdate() async throws {
        try await Self.created.copy(updatesStoreTag: true) { harness in
            try await harness.simulator.deleteMachine(try await harness.state().identity, name: Self.second)
            try await loadImage(harness)
            #expect(hasImage(Harness.worker, harness))
            let successor = try #require(try await harness.update().plan.newMachines.first)
            #expect(hasImage(successor.name, harness))
        }
    }

    @Test func stoppedMachineThatThePlanRemovesIsLeftOut() async throws {
        try await Self.created.copy(updatesStoreTag: true) { harness in
            try await harness.simulator.stopMachine(try await harness.state().identity, name: Self.second)
            let file = try archive(harness)
            try await ImageStore("demo", in: harness.context.store).save(file)
            var smaller = Fixtures.cluster(workers: 1)
            smaller.spec.images = [ImageSpec(name: Self.image, sha256: file.sha256)]
            _ = try await UpdateCluster(harness.context)("demo", spec: smaller, yes: true) { _ in }
            let messages = harness.events.all.filter { $0.address == Address(.addon, "images") }.map(\.message)
            let attempts = messages.filter { $0.contains("could not copy") || $0.contains("failed") }
            #expect(attempts == [])
            #expect(messages.contains("copying its images to 1 machine"), "\(messages)")
            #expect(hasImage(Harness.worker, harness))
            #expect(try await harness.state().machines[Self.second] == nil)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func machineThatStopsDuringTheRunGetsImagesAfterItReturns() async throws {
        try await Self.created.copy(updatesStoreTag: true) { harness in
            harness.events.watch { event in
                guard event.kind == .stepStarted, event.action == .applyAddon else { return }
                harness.simulator.machine(Self.second) { $0.record.status = .stopped }
            }
            try await loadImage(harness)
            #expect(hasImage(Harness.worker, harness))
            #expect(!hasImage(Self.second, harness))

            // The machine returns without Slipway, so no step starts its services.
            harness.events.watch { _ in }
            harness.simulator.machine(Self.second) { $0.record.status = .running }
            try await harness.update()
            #expect(hasImage(Self.second, harness))
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test(.timeLimit(.minutes(1))) func removalEndsTheWorkOnAMachine() async throws {
        try await Self.created.copy(updatesStoreTag: true) { harness in
            let plan = try await harness.update(Fixtures.cluster(workers: 1), yes: false).plan
            let leaving = try #require(plan.targets(of: .deleteMachine).first)
            let (absent, log) = (AbsentMachines(for: plan, seen: nil), CallLog())
            try await absent.unlessRemoved(leaving) { log.add("before") }
            try await absent.unlessRemoved(leaving) {
                absent.markRemoved(leaving)
                // Only a cancellation ends this wait.
                await Interrupt().wait()
                throw SlipwayError(.unreachable, doing: "connecting", cause: "no answer")
            }
            try await absent.unlessRemoved(leaving) { log.add("after") }
            #expect(log.all == ["before"])
        }
    }
}
