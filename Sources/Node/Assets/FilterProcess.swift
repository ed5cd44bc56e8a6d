import HostFiles
import Subprocess
import SystemPackage

/// Runs local programs that read from one open file and write to another.
struct FilterProcess: Sendable {
    enum Outcome: Sendable, Equatable {
        case done
        /// The program isn't installed.
        case missing
        /// The program failed, with the last line of its error output.
        case failed(String)
    }

    /// The variables that select the user's Docker daemon or Podman storage. Others may hold secrets, or change how tar and gzip work.
    private static let inheritedNames: Set<String> = ["PATH", "HOME", "TMPDIR", "SSH_AUTH_SOCK"]
    private static let inheritedPrefixes = ["DOCKER_", "CONTAINER_", "CONTAINERS_", "XDG_"]

    private let environment: Environment

    init(environment: [String: String]) {
        var variables: [Environment.Key: String] = ["PATH": "/usr/bin:/bin"]
        for (name, value) in environment {
            guard Self.inheritedNames.contains(name) || Self.inheritedPrefixes.contains(where: { name.hasPrefix($0) }) else { continue }
            variables[Environment.Key(stringLiteral: name)] = value
        }
        self.environment = .custom(variables)
    }

    func run(_ program: String, _ arguments: [String], from input: Descriptor, into output: Descriptor) async throws -> Outcome {
        // The descriptors are passed by number, so they must stay open during the call.
        defer { withExtendedLifetime((input, output)) {} }
        do {
            let result = try await Subprocess.run(
                .name(program), arguments: Arguments(arguments), environment: environment,
                input: .fileDescriptor(FileDescriptor(rawValue: input.number), closeAfterSpawningProcess: false),
                output: .fileDescriptor(FileDescriptor(rawValue: output.number), closeAfterSpawningProcess: false),
                error: .string(limit: 1 << 20))
            if result.terminationStatus == .exited(0) { return .done }
            let lastError = result.standardError.split(whereSeparator: \.isNewline).last.map(String.init)
            return .failed(lastError ?? "\(program) ended with \(result.terminationStatus)")
        } catch let error as SubprocessError where error.code == .executableNotFound {
            return .missing
        }
    }
}
