import Foundation
import Glibc
import Subprocess
import TestSupport
import Testing

private func succeeds(_ arguments: [String]) async throws -> Bool {
    try await Subprocess.run(.name("env"), arguments: Arguments(arguments), output: .discarded).terminationStatus.isSuccess
}

/// Runs a program that has to succeed.
func tool(_ arguments: String...) async throws {
    try #require(try await succeeds(arguments), "\(arguments)")
}

/// Runs `body` with a private ssh-agent that holds these keys.
func withAgent(holding keys: [TestKey], in folder: String, _ body: (_ socket: String) async throws -> Void) async throws {
    let socket = "\(folder)/agent"
    let agent = Process()
    agent.executableURL = URL(filePath: "/usr/bin/ssh-agent")
    agent.arguments = ["-D", "-a", socket]
    agent.standardOutput = FileHandle.nullDevice
    agent.standardError = FileHandle.nullDevice
    try agent.run()
    let pid = agent.processIdentifier
    defer { kill(pid, SIGKILL) }
    for key in keys {
        // The agent may not be listening yet.
        let isAdded = try await eventually(within: 60) { try await succeeds(["SSH_AUTH_SOCK=\(socket)", "ssh-add", "-q", key.path]) }
        try #require(isAdded)
    }
    try await body(socket)
}
