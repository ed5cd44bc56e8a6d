import Foundation
import Synchronization
import Testing

/// Sets up the suite's harness, and always tears it down afterwards.
struct BenchTrait: SuiteTrait, TestScoping {
    @TaskLocal static var bench: Bench?

    let name: String

    func provideScope(for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void) async throws {
        let bench = try await Bench.open(name)
        do {
            try await Self.$bench.withValue(bench) { try await function() }
        } catch {
            try await bench.close()
            throw error
        }
        try await bench.close()
    }
}

extension Trait where Self == BenchTrait {
    /// - Parameter name: The name of the suite's artifacts folder.
    static func bench(_ name: String) -> Self { BenchTrait(name: name) }
}

/// Runs a test's body, logs its duration, and saves diagnostics if it fails.
func onBench(_ name: String = #function, _ body: (Bench) async throws -> Void) async throws {
    let bench = try unwrap(BenchTrait.bench, "the suite has no harness")
    let title = name.replacing("()", with: "")
    let start = ContinuousClock.now
    if let breakage = bench.breakage.withLock({ $0 }) { throw Failure("not run, because \(breakage)") }
    bench.say("== \(title)")
    do {
        try await body(bench)
        bench.say("== \(title): done in \(text(seconds(since: start)))")
    } catch {
        bench.say("== \(title): FAILED after \(text(seconds(since: start)))")
        // The suite's tests share clusters, so each remaining test would time out too.
        if ContinuousClock.now - start >= patience { bench.breakage.withLock { $0 = "\(title) timed out on the shared cluster" } }
        await bench.collect(title)
        throw error
    }
}

extension Bench {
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
