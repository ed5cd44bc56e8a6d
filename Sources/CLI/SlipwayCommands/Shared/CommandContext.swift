import ClusterModel
import Foundation
import Operations
import StateStore

/// Builds the `OperationContext` for a command from its options and environment.
enum CommandContext {
    /// Runs `work` with a context, and closes all connections afterwards, even if it throws.
    static func with<Result: Sendable>(
        _ options: StoreOptions, run: RunOptions? = nil, lockTimeout: Seconds = Seconds(0), interactive: Bool = false,
        check: CheckOption? = nil, successor: SecretsKey.Successor? = nil,
        _ work: (OperationContext) async throws -> Result
    ) async throws -> Result {
        let store = try options.store(successor: successor)
        let commandEnvironment = CommandEnvironment.current
        let console = commandEnvironment.console
        let clock = ProgressClock(commandEnvironment.run)
        let lines = EventLines(console: console, json: run?.output == .json, level: options.logLevel, clock: clock)
        // Use the live tree if the terminal supports it, but plain lines if the user has to answer prompts.
        let live =
            run?.output == .table && options.logLevel == .info && !interactive
            ? LiveDisplay(console, clock: clock, page: commandEnvironment.terminal) : nil
        defer { live?.stop() }
        let reminder = WaitReminder()
        // The live tree has its own clock, and a reminder would bury a prompt.
        let reminding =
            run != nil && live == nil && !interactive ? reminder.start(every: commandEnvironment.reminderInterval) { lines.show($0) } : nil
        defer { reminding?.cancel() }
        let show: @Sendable (RunEvent) -> Void = { event in
            reminder.record(event)
            if live?.show(event) != true { lines.show(event) }
        }
        let speak: @Sendable (String) -> Void = { text in if let live { live.say(text) } else { console.quote(text) } }
        let interrupt = Interrupt()
        let signals = commandEnvironment.handlesSignals ? Signals(interrupt, outlivesTerminal: run?.yes ?? false, say: speak) : nil
        defer { signals?.stop() }
        let deadline = options.timeout.map { Deadline($0, interrupt, say: speak) }
        defer { deadline?.stop() }
        let start = Date()
        let say: @Sendable (Advice) -> Void = { message in
            var event = RunEvent(saying: message, at: Date())
            event.elapsed = event.time.timeIntervalSince(start)
            show(event)
        }
        let overrides = try commandEnvironment.overrides(store) { commandEnvironment.variable($0) }
        let opened = ConnectionScope { try overrides.infrastructure($0) ?? commandEnvironment.infrastructure($0, say) }
        var context = OperationContext(
            run: commandEnvironment.run, store: overrides.store,
            infrastructure: { try opened.infrastructure($0) }, interrupt: interrupt, emit: show,
            lockTimeout: (run?.lockTimeout ?? lockTimeout).duration,
            parallelism: run?.parallelism)
        context.recovery = try options.recovery(mayStart: run?.yes ?? false)
        context.verb = console.invocation.verb
        context.origins = console.invocation.origins
        context.otherStores = options.access.otherStores
        context.digests = commandEnvironment.digests
        context.announce = { live?.begin($0) }
        if interactive { context.approve = { await Self.ask($0, commandEnvironment) } }
        if let command = check?.command {
            context.check = { [context] in
                try await CheckCommand(command: command, environment: commandEnvironment.environment).run($0, context: context)
            }
        }
        do {
            let result = try await Interrupt.$current.withValue(interrupt) { try await work(context) }
            await opened.close()
            return result
        } catch {
            var error = error
            if let known = error as? SlipwayError { error = await context.namingRightStore(in: known) }
            await opened.close()
            throw error
        }
    }

    /// Prompts for confirmation. Reads on a dedicated thread, because other steps keep running meanwhile.
    private static func ask(_ question: String, _ commandEnvironment: CommandEnvironment) async -> Bool {
        commandEnvironment.console.say("\(question) [y/N]")
        let answer = await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: commandEnvironment.answer()) }
        }
        guard let answer else {
            commandEnvironment.console.say("can't prompt for confirmation: --interactive needs a terminal")
            return false
        }
        return ["y", "yes"].contains(answer.trimmingCharacters(in: .whitespaces).lowercased())
    }
}

/// The clients of each cloud that a command has used.
typealias ConnectionScope = LazyCache<CloudLocation, Infrastructure>

extension ConnectionScope {
    func infrastructure(_ location: CloudLocation) throws -> Infrastructure { try value(for: location) }

    func close() async {
        for infrastructure in values { await infrastructure.hosts.close() }
    }
}
