import Foundation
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

    /// The search path in `PATH` format, or nil to inherit this process's.
    var path: String?

    func run(_ program: String, _ arguments: [String], from input: Descriptor, into output: Descriptor) async throws -> Outcome {
        // The descriptors are passed by number, so they must stay open during the call.
        defer { withExtendedLifetime((input, output)) {} }
        let environment = Environment.custom(["PATH": path ?? ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"])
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
