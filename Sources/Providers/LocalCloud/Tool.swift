import ClusterModel
import Foundation
import HostFiles
import Subprocess
import SystemPackage

/// Runs programs on the host.
enum Tool {
    /// The folders searched for programs. Root's own PATH may not include all of them.
    static let folders = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]

    /// A fixed PATH, the C locale and the loader's settings. The rest of the environment may have the operator's credentials.
    private static var variables: [Environment.Key: String] {
        var variables: [Environment.Key: String] = ["PATH": folders.joined(separator: ":"), "LC_ALL": "C"]
        for (name, value) in ProcessInfo.processInfo.environment where name.hasPrefix("LD_") {
            variables[Environment.Key(stringLiteral: name)] = value
        }
        return variables
    }

    static func locate(_ name: String) -> String? {
        folders.lazy.map { "\($0)/\(name)" }.first { disk.exists($0) }
    }

    struct Outcome: Sendable {
        var status: TerminationStatus
        var output: String
        var errorOutput: String

        var succeeded: Bool { status == .exited(0) }
        var errorSummary: String {
            errorOutput.split(separator: "\n").suffix(3).map { $0.drop(while: \.isWhitespace) }.joined(separator: "; ")
        }
    }

    /// Runs the program and returns its outcome, whatever its exit status. By default it gets only `variables`.
    static func attempt(_ name: String, _ arguments: [String], input: String = "", environment: Environment? = nil) async throws -> Outcome
    {
        guard let path = locate(name) else {
            throw SlipwayError(.refused, doing: "running \(name)", cause: "this command is not installed on this host")
        }
        let result = try await run(
            .path(FilePath(path)), arguments: Arguments(arguments),
            environment: environment ?? .custom(variables),
            input: .string(input), output: .string(limit: 16 << 20), error: .string(limit: 1 << 20))
        return Outcome(status: result.terminationStatus, output: result.standardOutput, errorOutput: result.standardError)
    }

    /// Runs the program and returns its output. Throws on a nonzero exit status.
    @discardableResult
    static func output(_ name: String, _ arguments: [String], input: String = "", doing: String) async throws -> String {
        let outcome = try await attempt(name, arguments, input: input)
        guard outcome.succeeded else {
            throw SlipwayError(
                .failed, doing: doing, cause: outcome.errorSummary.isEmpty ? "\(name) ended with \(outcome.status)" : outcome.errorSummary)
        }
        return outcome.output
    }

    /// Removes a folder recursively, without descending into mounted filesystems.
    static func remove(_ folder: String) async throws {
        guard disk.exists(folder) else { return }
        try await output("rm", ["-rf", "--one-file-system", "--", folder], doing: "removing \(folder)")
    }
}
