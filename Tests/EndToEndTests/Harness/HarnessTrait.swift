import Foundation
import Synchronization
import Testing

/// Sets up the suite's harness, and always tears it down afterwards.
struct HarnessTrait: SuiteTrait, TestScoping {
    @TaskLocal static var harness: Harness?

    let name: String

    func provideScope(for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void) async throws {
        let harness = try await Harness.open(name)
        do {
            try await Self.$harness.withValue(harness) { try await function() }
        } catch {
            try await harness.close()
            throw error
        }
        try await harness.close()
    }
}

extension Trait where Self == HarnessTrait {
    /// - Parameter name: The name of the suite's artifacts folder.
    static func harness(_ name: String) -> Self { HarnessTrait(name: name) }
}

/// Runs a test's body, logs its duration, and saves diagnostics if it fails.
func withHarness(_ name: String = #function, _ body: (Harness) async throws -> Void) async throws {
    let harness = try unwrap(HarnessTrait.harness, "the suite has no harness")
    let title = name.replacing("()", with: "")
    let start = ContinuousClock.now
    if let breakage = harness.breakage.withLock({ $0 }) { throw Failure("not run, because \(breakage)") }
    harness.say("== \(title)")
    do {
        try await body(harness)
        harness.say("== \(title): done in \(text(seconds(since: start)))")
    } catch {
        harness.say("== \(title): FAILED after \(text(seconds(since: start)))")
        harness.hasFailure.store(true, ordering: .relaxed)
        // The suite's tests share clusters, so each remaining test would time out too.
        if ContinuousClock.now - start >= defaultTimeout { harness.breakage.withLock { $0 = "\(title) timed out on the shared cluster" } }
        await harness.collect(title)
        throw error
    }
}

extension Harness {
    /// Copies the journals, console logs and state of all machines to the artifacts folder.
    func collect(_ test: String) async {
        let files = FileManager.default
        let target = "\(artifacts)/\(test)"
        try? files.createDirectory(atPath: target, withIntermediateDirectories: true)
        for uid in (try? files.contentsOfDirectory(atPath: localRoot)) ?? [] {
            let machines = "\(localRoot)/\(uid)/machines"
            for machine in (try? files.contentsOfDirectory(atPath: machines)) ?? [] {
                let folder = "\(machines)/\(machine)"
                if let journal = try? await run(
                    "journalctl", ["--no-pager", "--output=short-precise", "--directory=\(folder)/root/upper/var/log/journal"],
                    limit: .seconds(30))
                {
                    try? Data(journal.output.utf8).write(to: URL(filePath: "\(target)/\(machine)-\(uid).journal"))
                }
                try? files.copyItem(atPath: "\(folder)/console.log", toPath: "\(target)/\(machine)-\(uid).console")
            }
        }
        // The stores are safe to copy: their secrets are encrypted, and the key is elsewhere.
        for store in ((try? files.contentsOfDirectory(atPath: folder)) ?? []) where store.hasPrefix("state") {
            try? files.copyItem(atPath: "\(folder)/\(store)", toPath: "\(target)/\(store)")
        }
        say("journals, consoles and state are in \(target)")
    }
}
