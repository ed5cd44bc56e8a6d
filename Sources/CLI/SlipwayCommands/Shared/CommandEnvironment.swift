import Bootstrap
import ClusterModel
import Foundation
import Operations
import StateStore

/// All of a command's dependencies on its process and the outside, so that tests can run any command line in isolation.
struct CommandEnvironment: Sendable {
    var console: Console
    var environment: [String: String]
    /// Reads all of standard input. Blocks.
    var input: @Sendable () throws -> [UInt8]
    /// Reads a line from the user, without the newline. Returns nil if there is no terminal.
    var answer: @Sendable () -> String? = { nil }
    /// Prompts for a line with echo turned off. Returns nil if there is no terminal.
    var promptSecret: @Sendable (_ question: String) throws -> String? = { _ in nil }
    /// Whether the command installs its own Ctrl-C handler.
    var handlesSignals: Bool
    var run: RunContext
    /// Returns the current layout of standard error, which changes when the window is resized.
    var terminal: @Sendable () -> Page
    /// Creates the clients for a cloud and its machines on demand. `say` prints a message to the user.
    var infrastructure: @Sendable (CloudLocation, _ say: @escaping @Sendable (Advice) -> Void) throws -> Infrastructure

    var overrides = Overrides.real
    let pendingChanges = PendingSpecChanges()
    /// The cache of rendered node content.
    var digests = NodeDigests()
    /// How long a waiting command stays silent when there is no terminal.
    var reminderInterval = Duration.seconds(60)
    /// The store of a command that names none.
    var defaultStore = StateLocation.standard
    /// The Git commit that the program was built from, if the build knew it.
    var commit: String?

    /// The environment of the command running in this task.
    @TaskLocal static var current = CommandEnvironment.process

    /// The real environment of this process.
    static let process = CommandEnvironment(
        console: .standard(), environment: ProcessInfo.processInfo.environment,
        input: { try UserFile.read("/dev/stdin") },
        answer: { isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 ? readLine() : nil },
        promptSecret: { try SecretPrompt.ask($0) }, handlesSignals: true, run: .live,
        terminal: { Page(of: STDERR_FILENO, environment: ProcessInfo.processInfo.environment) },
        infrastructure: { try Infrastructure.real($0, say: $1) })

    /// The variable that holds the passphrase itself. Child processes must not inherit it.
    static let passphraseVariable = "SLIPWAY_PASSPHRASE"

    /// The variables with secrets that no child process needs, because none opens the store or calls Hetzner.
    static let privateVariables = [passphraseVariable, "HCLOUD_TOKEN"]

    /// Gives a command its own `SecretFilter`, which knows the user's credentials and whatever they type at a hidden prompt.
    mutating func startFiltering() {
        let filter = SecretFilter()
        filter.add(texts: (Self.privateVariables + ["AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]).compactMap(variable))
        console.filter = filter
        run.secretFilter = filter
        promptSecret = { [promptSecret] question in
            let typed = try promptSecret(question)
            if let typed { filter.add(Secret(typed)) }
            return typed
        }
    }

    /// Removes `privateVariables` from a child process's environment.
    static func forChildProcesses(_ environment: [String: String]) -> [String: String] {
        environment.filter { !privateVariables.contains($0.key) }
    }

    /// Returns the token for a cloud's API, without the line break that a file or a password manager may have left.
    func cloudToken(for provider: CloudProvider) -> Secret? {
        guard let name = provider.traits.credentialVariables.first, let text = variable(name) else { return nil }
        return Secret(text.filter { !$0.isWhitespace })
    }

    /// Returns an environment variable's value, or nil if it is unset or empty.
    func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
}

extension Console {
    /// The console of the command running in this task.
    static var current: Console { CommandEnvironment.current.console }
}
