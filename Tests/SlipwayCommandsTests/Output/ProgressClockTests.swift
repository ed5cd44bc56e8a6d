import ArgumentParser
import ClusterModel
import Foundation
import Operations
import Synchronization
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct ProgressClockTests {
    /// Runs a command with two plans, and a provider's message within the first. Returns the lines that it prints.
    private func lines(_ arguments: [String]) async throws -> [String] {
        try await Shell.with { shell in
            let printed = Mutex("")
            let write: @Sendable (String) -> Void = { text in printed.withLock { $0 += text } }
            let page = Page(width: 80, color: false)
            var environment = CommandEnvironment.process
            environment.console = Console(write: write, writeError: write, output: page, messages: page)
            environment.environment = shell.environment
            environment.terminal = { page }
            environment.handlesSignals = false
            environment.run = shell.clock.context
            let events: [(pause: Int, elapsed: Double, kind: RunEvent.Kind)] = [
                (10, 0, .stepStarted), (2, 12, .message), (3, 5, .stepDone), (1, 0, .stepStarted), (-8, 1, .stepDone),
            ]
            try await CommandEnvironment.$current.withValue(environment) {
                try await CommandContext.with(StoreOptions.parse([]), run: RunOptions.parse(arguments)) { context in
                    for event in events {
                        try await context.run.sleep(.seconds(event.pause))
                        context.emit(RunEvent(time: context.run.now(), elapsed: event.elapsed, kind: event.kind, message: "text"))
                    }
                }
            }
            return printed.withLock { $0 }.split(separator: "\n").map(String.init)
        }
    }

    /// The system's clock is set back before the last event.
    @Test func timesCountFromTheCommandsStartAndNeverDecrease() async throws {
        let times: [String] = try await lines(["--yes"]).map { String($0.prefix(7)) }
        #expect(times == ["00:10.0", "00:12.0", "00:15.0", "00:16.0", "00:16.0"])
    }

    @Test func jsonKeepsTheTimesOfEachRun() async throws {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        let events: [RunEvent] = try await lines(["--yes", "-o", "json"]).map { try decoder.decode(RunEvent.self, from: Data($0.utf8)) }
        let times: [Double] = events.map(\.elapsed)
        #expect(times == [0, 12, 5, 0, 1])
    }
}
