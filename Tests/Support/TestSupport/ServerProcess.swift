import Foundation
import Glibc
import HostFiles
import Synchronization

/// A test server that prints its address on its first line. It exits when its standard input closes, so it never outlives this process.
public final class ServerProcess: Sendable {
    /// The first line of output, without the newline.
    public let firstLine: String
    public let pid: Int32
    /// The write end of the server's standard input, or nil once it is closed.
    private let input: Mutex<Int32?>

    public struct Failure: Error, CustomStringConvertible {
        public let description: String
    }

    /// Starts a server without blocking Swift's thread pool.
    public static func started(_ path: String, _ arguments: [String], environment: [String: String]) async throws -> ServerProcess {
        try await BlockingWork.run { try ServerProcess(path, arguments, environment: environment) }
    }

    /// Starts the program at `path` and blocks until it prints its first line.
    public init(_ path: String, _ arguments: [String], environment: [String: String]) throws {
        var toServer: [Int32] = [0, 0]
        var fromServer: [Int32] = [0, 0]
        guard pipe(&toServer) == 0, pipe(&fromServer) == 0 else { throw Failure(description: "no pipes") }
        // Other children must not keep the server's input open. One that is being spawned right now still can, so servers also watch their
        // parent process.
        for end in toServer + fromServer { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, toServer[0], 0)
        posix_spawn_file_actions_adddup2(&actions, fromServer[1], 1)
        InheritedFiles.closeOthers(&actions)
        var words: [UnsafeMutablePointer<CChar>?] = ([path] + arguments).map { (text: String) in strdup(text) } + [nil]
        var variables: [UnsafeMutablePointer<CChar>?] = environment.map { strdup("\($0.key)=\($0.value)") } + [nil]
        defer { for text in words + variables { free(text) } }
        var child = pid_t()
        let failure = posix_spawn(&child, path, &actions, nil, &words, &variables)
        Glibc.close(toServer[0])
        Glibc.close(fromServer[1])
        defer { Glibc.close(fromServer[0]) }
        pid = child
        input = Mutex(toServer[1])
        guard failure == 0 else {
            Glibc.close(toServer[1])
            throw Failure(description: "\(path): \(String(cString: strerror(failure)))")
        }
        var line: [UInt8] = []
        var byte: UInt8 = 0
        while read(fromServer[0], &byte, 1) == 1, byte != UInt8(ascii: "\n") { line.append(byte) }
        firstLine = String(decoding: line, as: UTF8.self)
        guard !line.isEmpty else {
            end()
            throw Failure(description: "\(path) exited before it was ready")
        }
    }

    /// Closes the server's standard input and waits for it to clean up and exit, without blocking Swift's thread pool.
    public func finish() async { try? await BlockingWork.run { self.closeAndWait() } }

    /// Kills the server immediately, without letting it clean up.
    public func kill() {
        Glibc.kill(pid, SIGKILL)
        closeAndWait()
    }

    private func closeAndWait() {
        input.withLock { end in
            guard let open = end else { return }
            end = nil
            Glibc.close(open)
            waitpid(pid, nil, 0)
        }
    }

    /// Kills the server unless it was already stopped. Use this for servers that have nothing to clean up.
    public func end() {
        guard input.withLock({ $0 != nil }) else { return }
        kill()
    }
}
