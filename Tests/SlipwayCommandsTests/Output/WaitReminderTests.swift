import ArgumentParser
import ClusterModel
import Foundation
import Operations
import Testing

@testable import SlipwayCommands

@Suite(.timeLimit(.minutes(5))) struct WaitReminderTests {
    private static func event(_ kind: RunEvent.Kind, _ name: String, _ message: String = "") -> RunEvent {
        RunEvent(time: Date(), elapsed: 0, kind: kind, address: Address(.addon, name), action: .applyAddon, message: message)
    }

    @Test func silentRunReportsItsRunningSteps() async throws {
        try await Shell.with { shell in
            let (lines, printed) = AsyncStream.makeStream(of: String.self)
            let page = Page(width: 80, color: false)
            var environment = CommandEnvironment.process
            environment.console = Console(write: { _ in }, writeError: { printed.yield($0) }, output: page, messages: page)
            environment.environment = shell.environment
            environment.terminal = { page }
            environment.handlesSignals = false
            environment.reminderInterval = .milliseconds(20)
            let line = try await CommandEnvironment.$current.withValue(environment) {
                try await CommandContext.with(StoreOptions.parse([]), run: RunOptions.parse(["--yes"])) { context in
                    context.emit(Self.event(.stepStarted, "shop"))
                    context.emit(Self.event(.stepProgress, "shop", "0 of 2 pods are ready"))
                    return await lines.first { $0.contains("still waiting") && $0.contains("pods") }
                }
            }
            #expect(line?.contains(/apply-addon addon\/shop: still waiting after .* s: 0 of 2 pods are ready/) == true)
        }
    }

    @Test func finishedStepsAreLeftOutAndManyAreCounted() async {
        let reminder = WaitReminder()
        for index in 1...8 { reminder.record(Self.event(.stepStarted, "a\(index)")) }
        reminder.record(Self.event(.stepDone, "a1"))
        let (events, shown) = AsyncStream.makeStream(of: RunEvent.self)
        let task = reminder.start(every: .milliseconds(1)) { shown.yield($0) }
        defer { task.cancel() }
        let first = await events.prefix(6).reduce(into: []) { $0.append($1.address?.name ?? $1.message) }
        #expect(first == ["a2", "a3", "a4", "a5", "a6", "and 2 more steps"])
    }
}
