import AWSAPI
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import StateStore

/// Races readers and writers. Writers can stall at any point for long enough to lose the lock, and then continue.
@Suite struct S3RaceTests {
    @Test func acknowledgedWritesSurviveRandomStalls() async throws {
        let written = try await withThrowingTaskGroup(of: Int.self) { group in
            for seed in 1...24 { group.addTask { try await race(seed) } }
            return try await group.reduce(0, +)
        }
        // With some seeds every holder loses its lock, so only the total is checked.
        #expect(written > 24, "\(written)")
    }

    /// Runs one race and returns the number of acknowledged changes.
    private func race(_ seed: Int) async throws -> Int {
        let objects = MemoryObjects(sendsTimestamps: seed % 4 != 0)
        let written = Shared(0)
        try await S3Fixture.with(objects: objects) { given in
            var folding = given
            folding.store.foldingSegments = 3
            let fixture = folding
            let store = fixture.store
            let clock = fixture.clock
            let generator = Shared(SeededGenerator(seed: UInt64(seed)))
            @Sendable func draw(_ range: Range<Int>) -> Int { generator.change { Int.random(in: range, using: &$0) } }
            let first = try await fixture.lock()
            try await first.create(try Sample.state())
            await first.release()
            // Any request may stall while other tasks continue and leases expire.
            objects.before { _, _ in
                if draw(0..<12) == 0 { clock.advance(.seconds(draw(10..<130))) }
                for _ in 0..<draw(0..<40) { await Task.yield() }
            }
            let acknowledged = Shared<Set<String>>([])
            let submitted = Shared<Set<String>>([])
            try await withThrowingTaskGroup(of: Void.self) { group in
                for writer in 0..<4 {
                    group.addTask {
                        for turn in 0..<12 {
                            guard let any = try? await store.lock("demo", as: Sample.owner("w"), timeout: .zero, waiting: { _ in }) else {
                                for _ in 0..<200 { await Task.yield() }
                                clock.advance(.seconds(5))
                                continue
                            }
                            let session = try #require(any as? S3StateSession)
                            for number in 0..<5 {
                                var entry = try Sample.machine(writer * 1000 + turn * 10 + number + 1)
                                entry.definition.name = "demo-w\(writer)-\(turn)-\(number)"
                                submitted.change { [name = entry.name] in _ = $0.insert(name) }
                                do {
                                    try await session.record(.machineIntended(entry))
                                    acknowledged.change { [name = entry.name] in _ = $0.insert(name) }
                                    if draw(0..<6) == 0 { try await session.checkpoint() }
                                } catch let error as SlipwayError {
                                    #expect(error.code == .tryAgain, "\(error)")
                                    break
                                }
                            }
                            if draw(0..<4) == 0 { await session.abandon() } else { await session.release() }
                        }
                    }
                }
                for _ in 0..<2 {
                    group.addTask {
                        for _ in 0..<20 {
                            let before = acknowledged.value
                            let state = try #require(try await store.readState("demo"))
                            let missing = before.subtracting(state.machines.keys)
                            #expect(missing.isEmpty, "\(missing.sorted())")
                        }
                    }
                }
                try await group.waitForAll()
            }
            objects.before { _, _ in }
            let last = try await fixture.forceLock()
            let names = Set(try #require(await last.state).machines.keys)
            #expect(acknowledged.value.isSubset(of: names) && names.isSubset(of: submitted.value))
            written.change { $0 = acknowledged.value.count }
            await last.release()
            #expect(try await fixture.names(fixture.keys.journal) == [])
        }
        return written.value
    }
}
