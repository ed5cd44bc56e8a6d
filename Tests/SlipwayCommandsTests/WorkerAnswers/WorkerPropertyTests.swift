import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

/// Runs every command on every provider while one worker gives arbitrary responses, and compares it with a run in which it is honest.
///
/// `SLIPWAY_TEST_CASE=rotate/aws SLIPWAY_TEST_SEED=7` repeats a failure.
@Suite(.tier(.sampled)) struct WorkerPropertyTests {
    private struct Case: Sendable {
        var command: ForgedRun.Command
        var provider: CloudProvider

        var name: String { "\(command)/\(provider.rawValue)" }
    }

    private static func cases() throws -> [Case] {
        let all = ForgedRun.Command.all.flatMap { command in WorkerCluster.providers.map { Case(command: command, provider: $0) } }
        if let selection = CaseSelection.current { return try selection.select(from: all, name: \.name) }
        // The commands that only observe run on every provider. For the others, providers take turns.
        return TestDepth.sample(all, oneIn: 3) { ["idleUpdate", "validate"].contains($0.command.description) ? $0.name : "\($0.command)" }
    }

    private static func seeds(for command: ForgedRun.Command) -> [UInt64] {
        if let seed = ProcessInfo.processInfo.environment["SLIPWAY_TEST_SEED"].flatMap({ UInt64($0) }) { return [seed] }
        if TestDepth.isLong { return Array(1...20) }
        return ["idleUpdate", "validate"].contains(command.description) ? [1, 2, 3, 4] : [1]
    }

    @Test func oneWorkerAffectsOnlyItself() async throws {
        let failures = try await Self.cases().concurrentMap(atOnce: 4) { item -> [String] in
            let honest = try await ForgedRun.of(item.command, on: item.provider, seed: nil)
            var found = honest.leaks.map { "\(item.name), with an honest worker: \($0)" }
            for seed in Self.seeds(for: item.command) {
                // Without the name, every case would get the same responses.
                let mixed = item.name.utf8.reduce(seed) { $0 &* 31 &+ UInt64($1) }
                let forged = try await ForgedRun.of(item.command, on: item.provider, seed: mixed)
                let broken = Self.violations(of: forged, honest: honest)
                guard !broken.isEmpty else { continue }
                found.append(
                    """
                    SLIPWAY_TEST_CASE=\(item.name) SLIPWAY_TEST_SEED=\(seed)
                      \(broken.prefix(8).joined(separator: "\n  "))
                      \(forged.worker.name) said:
                        \(forged.transcript)
                      exit code \(forged.run.code), and \(honest.run.code) with an honest worker:
                    \(forged.run.output.suffix(1500))
                    \(forged.run.messages.suffix(1500))
                    """)
            }
            return found
        }
        for failure in failures.joined() { Issue.record("\(failure)") }
    }

    private static func violations(of forged: ForgedRun, honest: ForgedRun) -> [String] {
        var found = forged.leaks
        // A command may stop early, but it does nothing to another machine that it wouldn't have done anyway.
        found += forged.effects.subtracting(honest.effects).sorted().map { "another machine changed: \($0.prefix(300))" }
        found += forged.advice.filter { !isIntended($0, machines: forged.machines) }.map { "unintended advice: \($0.prefix(300))" }
        let run = forged.run
        if run.code == 70 { found.append("it reported a bug") }
        if run.output.utf8.count + run.messages.utf8.count > 1 << 20 { found.append("it repeated a huge response") }
        if run.code != 0, run.code != honest.run.code {
            // The plan and the progress name every machine, so only the errors count.
            let errors = run.messages.range(of: "error: ").map { String(run.messages[$0.lowerBound...]) } ?? run.output
            if !errors.contains(forged.worker.name) { found.append("it failed without naming the worker") }
        }
        return found
    }

    /// Returns whether a shell would read the advice as plain words, none of which the worker invented.
    private static func isIntended(_ advice: String, machines: Set<String>) -> Bool {
        // This script is a constant, and one quoted word.
        let advice = advice.replacing(RepairScript.staleLeases.shellWord, with: "SCRIPT")
        guard !advice.contains(Forger.marker), !advice.contains(where: { "$`|&<>\\\n\u{FFFD}".contains($0) }) else { return false }
        return advice.components(separatedBy: "slipway ssh demo ").dropFirst().allSatisfy { rest in
            machines.contains(String(rest.prefix { !" ;,)".contains($0) }))
        }
    }
}
