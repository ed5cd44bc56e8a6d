import ClusterModel
import Foundation
import Glibc
import StateStore
import TestSupport
import TestTiers
import Testing

@testable import SimulatedCloud

/// Runs the built binary against a store on an S3 server, and many processes at once against either kind of store.
@Suite(.tier(.realTime), .serialized, .enabled(if: ProcessHarness.binary != nil, "$SLIPWAY_TEST_BINARY names the program"))
struct SharedStoreTests {
    enum Kind: String, Sendable, CaseIterable {
        case folder, s3
    }

    /// The lease in seconds: long enough for another process to start while the lock is held, but some tests wait for it to expire.
    private static let lease = "20"

    /// Returns the environment variables that select the store.
    private static func environment(_ kind: Kind, _ harness: ProcessHarness, prefix: String) throws -> [String: String] {
        switch kind {
        case .folder: return [:]
        case .s3:
            let server = try S3Server.shared
            return server.environment.merging([
                "SLIPWAY_STATE": "s3://\(server.bucket)/\(prefix)", "SLIPWAY_S3_LEASE": lease,
                "SLIPWAY_SIMULATED_WORLD": harness.simulatorPath,
            ]) { $1 }
        }
    }

    private static func store(_ kind: Kind, _ harness: ProcessHarness, prefix: String) throws -> any StateStore {
        switch kind {
        case .folder: return harness.store
        case .s3:
            let server = try S3Server.shared
            return try S3StateStore(
                bucket: server.bucket, prefix: prefix, key: SecretsKey(keyFile: KeyFile(path: "\(harness.folder)/key")),
                environment: server.environment)
        }
    }

    private static let create = Scenario.all(controlPlane: 1)[0]

    /// Runs a create without interruption, and returns its end state and the failpoints that it passed.
    private func wanted(_ kind: Kind, _ more: [String] = []) async throws -> (endState: EndState, trace: [String]) {
        try await Harness.withFolder { folder in
            let harness = ProcessHarness(folder: folder)
            let prefix = UUID().uuidString.lowercased()
            var environment = try Self.environment(kind, harness, prefix: prefix)
            environment["SLIPWAY_SIMULATED_TRACE"] = "\(folder)/trace"
            try await harness.run(Self.create, environment, more).expect(0)
            let trace = try String(contentsOfFile: "\(folder)/trace", encoding: .utf8).split(separator: "\n").map(String.init)
            let state = try await Self.store(kind, harness, prefix: prefix).readState("demo")
            return (EndState(try harness.contents(), state, normalizesRanges: false), trace)
        }
    }

    @Test func killedCreateOnS3Converges() async throws {
        let (endState, trace) = try await wanted(.s3)
        let count = trace.count
        let points = (0..<10).map { 1 + $0 * (count - 1) / 9 }
        let failed = try await concurrently(points) { last in
            try await Harness.withFolder { folder -> [String] in
                let harness = ProcessHarness(folder: folder)
                let prefix = UUID().uuidString.lowercased()
                var environment = try Self.environment(.s3, harness, prefix: prefix)
                let store = try Self.store(.s3, harness, prefix: prefix)
                environment["SLIPWAY_SIMULATED_KILL"] = "\(last)"
                let killed = try await harness.run(Self.create, environment)
                environment["SLIPWAY_SIMULATED_KILL"] = nil
                var problems = killed.signal == SIGKILL ? [] : ["it was not killed: \(killed)"]
                let secrets = try await store.readSecrets("demo")
                // Rerun immediately: a lock whose process is known to be dead is taken over without waiting.
                let again = try await harness.run(Self.create, environment)
                if again.status != 0 { problems.append("the rerun: \(again)") }
                let state = try await store.readState("demo")
                problems += EndState.problems(try harness.contents(), state)
                problems += EndState(try harness.contents(), state, normalizesRanges: false).differences(from: endState)
                if let secrets, try await store.readSecrets("demo") != secrets { problems.append("the secrets were regenerated") }
                let update = try await harness.slipway(["update", "cluster", "demo", "--yes"], environment)
                if update.status != 0 || !update.errors.contains("no changes") { problems.append("the next update: \(update)") }
                return problems.isEmpty ? [] : ["killed at \(last)"] + problems
            }
        }.filter { !$0.isEmpty }
        print("crash matrix: create on S3: \(points.count) of \(count) points by SIGKILL, \(points.count - failed.count) converged")
        for problems in failed.prefix(3) { Issue.record("\(problems.joined(separator: "\n  "))") }
    }

    /// The process is suspended between a record and the next cloud call. Meanwhile another run deletes or completes the cluster.
    @Test(arguments: [("machineIntended", "delete"), ("machineIntended", "create"), ("start of", "delete")])
    func processSuspendedPastItsLeaseChangesNothing(_ place: String, _ other: String) async throws {
        let alone = ["--parallelism", "1"]
        let (endState, trace) = try await wanted(.s3, alone)
        let index = try #require(
            trace.firstIndex { $0.hasPrefix(place) && $0.contains("machine") && $0.hasSuffix(": recorded") },
            "\(trace.prefix(40).joined(separator: "\n"))")
        try await Harness.withFolder { folder in
            let harness = ProcessHarness(folder: folder)
            let prefix = UUID().uuidString.lowercased()
            var environment = try Self.environment(.s3, harness, prefix: prefix)
            try harness.write(Self.create)
            let first = try ChildProcess(
                try #require(ProcessHarness.binary), Self.create.arguments(folder: folder) + alone,
                environment: harness.environment(environment.merging(["SLIPWAY_SIMULATED_STOP": "\(index + 1)"]) { $1 }), folder: folder)
            #expect(try await first.wait() == .stopped)
            let before = try harness.contents()

            // The lock can't be taken over before it expires.
            let refused = try await harness.run(Self.create, environment)
            #expect(refused.status == 75 && refused.errors.contains("process \(first.pid)"), "\(refused)")
            #expect(try harness.contents() == before)
            let wait = ["--lock-timeout", "10m"]
            let second =
                other == "delete"
                ? try await harness.slipway(["delete", "cluster", "demo", "--yes"] + wait, environment)
                : try await harness.run(Self.create, environment, wait)
            try second.expect(0)
            let after = try harness.contents()

            first.proceed()
            #expect(try await first.wait() == .exited(75), "\(first.errors.suffix(2000))")
            let said = first.errors.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            #expect(said.contains("the lock expired while this process was suspended"), "\(said.suffix(2000))")
            #expect(try harness.contents() == after, "it changed something after it lost the lock")
            environment["SLIPWAY_S3_LEASE"] = nil
            let store = try Self.store(.s3, harness, prefix: prefix)
            if other == "delete" {
                #expect(after.machines.isEmpty && after.networks.isEmpty)
                #expect(try await store.clusters() == [])
                try await harness.slipway(["delete", "cluster", "demo", "--yes"], environment).expect(66)
            } else {
                let state = try await store.readState("demo")
                #expect(EndState(after, state, normalizesRanges: false).differences(from: endState) == [])
                let update = try await harness.slipway(["update", "cluster", "demo", "--yes"], environment)
                #expect(update.status == 0 && update.errors.contains("no changes"), "\(update)")
            }
        }
    }

    /// With `unlock`, the user asserts that the holder is dead.
    @Test func unlockNeedsTheIDAndWarnsOfTheRisk() async throws {
        let alone = ["--parallelism", "1"]
        let (_, trace) = try await wanted(.s3, alone)
        let index = try #require(trace.firstIndex { $0.hasPrefix("machineIntended") && $0.hasSuffix(": recorded") })
        try await Harness.withFolder { folder in
            let harness = ProcessHarness(folder: folder)
            let environment = try Self.environment(.s3, harness, prefix: UUID().uuidString.lowercased())
                .merging(["SLIPWAY_S3_LEASE": "60"]) { $1 }
            try harness.write(Self.create)
            let first = try ChildProcess(
                try #require(ProcessHarness.binary), Self.create.arguments(folder: folder) + alone,
                environment: harness.environment(environment.merging(["SLIPWAY_SIMULATED_STOP": "\(index + 1)"]) { $1 }), folder: folder)
            #expect(try await first.wait() == .stopped)
            let refused = try await harness.slipway(["delete", "cluster", "demo", "--yes"], environment)
            let words = refused.errors.split(whereSeparator: \.isWhitespace).map(String.init)
            let id = try #require(zip(words, words.dropFirst()).first { $0.0 == "lock" && $0.1.count == 12 }?.1, "\(refused)")
            let wrong = try await harness.slipway(["unlock", "demo", "000000000000"], environment)
            #expect(wrong.status == 77 && wrong.errors.contains(id), "\(wrong)")
            let removed = try await harness.slipway(["unlock", "demo", id], environment)
            #expect(removed.status == 0 && removed.errors.contains("may change the cluster until then"), "\(removed)")
            try await harness.slipway(["delete", "cluster", "demo", "--yes"], environment).expect(0)
            kill(first.pid, SIGKILL)
            #expect(try await first.wait() == .killed(SIGKILL))
        }
    }

    @Test(arguments: Kind.allCases)
    func fiftyConcurrentCreatesApplyOnlyOnce(_ kind: Kind) async throws {
        let (endState, _) = try await wanted(kind)
        try await Harness.withFolder { folder in
            let harness = ProcessHarness(folder: folder)
            let prefix = UUID().uuidString.lowercased()
            let environment = try Self.environment(kind, harness, prefix: prefix).merging(["SLIPWAY_S3_LEASE": "60"]) { $1 }
            try harness.write(Self.create)
            let program = try #require(ProcessHarness.binary)
            let children = try (0..<50).map { number in
                try ChildProcess(
                    program, Self.create.arguments(folder: folder) + (number % 2 == 0 ? ["--lock-timeout", "30m"] : []),
                    environment: harness.environment(environment), folder: folder)
            }
            var told = 0
            for (number, child) in children.enumerated() {
                let end = try await child.wait(for: .seconds(1800))
                // Undo the line wrapping.
                let errors = child.errors.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                if number % 2 == 1, end == .exited(75) {
                    told += 1
                    let parts = ["the lock is held by \(NSUserName())@", "(process ", ") since 20", "for 'create cluster demo', lock "]
                    let isTold = parts.allSatisfy { errors.contains($0) }
                    #expect(isTold, "\(errors.suffix(600))")
                } else {
                    #expect(end == .exited(0), "\(number): \(errors.suffix(600))")
                }
            }
            #expect(told > 0)
            let store = try Self.store(kind, harness, prefix: prefix)
            #expect(try await store.runs("demo").count == 1, "only one process should have had work to do")
            let state = try await store.readState("demo")
            #expect(EndState.problems(try harness.contents(), state) == [])
            #expect(EndState(try harness.contents(), state, normalizesRanges: false).differences(from: endState) == [])
            print("fifty at once on \(kind.rawValue): \(told) were told who holds the lock, \(50 - told) worked one after the other")
        }
    }
}
