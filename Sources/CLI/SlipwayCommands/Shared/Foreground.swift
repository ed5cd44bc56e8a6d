import ClusterModel
import Foundation

/// Runs an interactive program such as an editor. It stays in Slipway's process group, because the kernel would otherwise stop it as soon
/// as it read from the terminal.
enum Foreground {
    /// - Parameter input: A descriptor that the program inherits as descriptor 3.
    /// - Returns: The exit status, or 128 plus the signal number if the program was killed.
    static func run(_ program: String, _ arguments: [String], environment: [String: String], input: Int32? = nil) throws -> Int32 {
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        // Reset the signals that Slipway ignores or blocks, so that the program can handle them.
        var none = sigset_t()
        var plain = sigset_t()
        sigemptyset(&none)
        sigemptyset(&plain)
        for number in [SIGINT, SIGTERM, SIGPIPE, SIGQUIT, SIGHUP] { sigaddset(&plain, number) }
        posix_spawnattr_setsigmask(&attributes, &none)
        posix_spawnattr_setsigdefault(&attributes, &plain)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        if let input { posix_spawn_file_actions_adddup2(&actions, input, 3) }
        var words: [UnsafeMutablePointer<CChar>?] = ([program] + arguments).map { strdup($0) } + [nil]
        var variables: [UnsafeMutablePointer<CChar>?] =
            CommandEnvironment.forChildProcesses(environment).map { strdup("\($0.key)=\($0.value)") } + [nil]
        defer { for text in words + variables { free(text) } }
        // Leave Ctrl-C and Ctrl-\ to the program.
        let handlers = [SIGINT, SIGQUIT].map { ($0, signal($0, SIG_IGN)) }
        defer { for (number, handler) in handlers { signal(number, handler) } }
        var child = pid_t()
        let failure = posix_spawn(&child, program, &actions, &attributes, &words, &variables)
        guard failure == 0 else {
            throw SlipwayError(.failed, doing: "starting \(program)", cause: SystemErrorText.text(errno: failure))
        }
        var status: Int32 = 0
        while waitpid(child, &status, 0) < 0 {
            guard errno == EINTR else {
                throw SlipwayError(.failed, doing: "waiting for \(program)", cause: SystemErrorText.text(errno: errno))
            }
        }
        let signalled = status & 0x7F
        return signalled == 0 ? (status >> 8) & 0xFF : 128 + signalled
    }
}
