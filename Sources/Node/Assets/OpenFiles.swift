import Foundation
import Glibc
import HostFiles
import Subprocess
import SystemPackage

extension Descriptor {
    /// A temporary file without a name: it is gone with those who have it open, however they end.
    static func temporary() throws(SystemError) -> Descriptor {
        let name = "\(FileManager.default.temporaryDirectory.path)/slipway-\(UUID().uuidString)"
        let file = try Descriptor(name, O_RDWR | O_CREAT | O_EXCL)
        unlink(name)
        return file
    }

    /// Names the file for this process while this is open, also when it has no name or has lost it.
    var openPath: String { "/proc/\(getpid())/fd/\(number)" }

    /// The same file from its beginning, to be read.
    func reopened() throws(SystemError) -> Descriptor { try Descriptor(reading: openPath) }
}

/// Programs of this host that read from one open file and write to another.
struct Filter: Sendable {
    enum Outcome: Sendable, Equatable {
        case done
        /// There is no program of this name.
        case missing
        /// The last that it said.
        case failed(String)
    }

    /// Where programs are looked for, as `PATH` has it; nil: where this process does.
    var path: String?

    func run(_ program: String, _ arguments: [String], from input: Descriptor, into output: Descriptor) async throws -> Outcome {
        // They are passed on by number, and have to be open until then.
        defer { withExtendedLifetime((input, output)) {} }
        let environment = path.map { Environment.inherit.updating(["PATH": $0]) } ?? .inherit
        do {
            let result = try await Subprocess.run(
                .name(program), arguments: Arguments(arguments), environment: environment,
                input: .fileDescriptor(FileDescriptor(rawValue: input.number), closeAfterSpawningProcess: false),
                output: .fileDescriptor(FileDescriptor(rawValue: output.number), closeAfterSpawningProcess: false),
                error: .string(limit: 1 << 20))
            if result.terminationStatus == .exited(0) { return .done }
            let said = result.standardError.split(whereSeparator: \.isNewline).last.map(String.init)
            return .failed(said ?? "\(program) ended with \(result.terminationStatus)")
        } catch let error as SubprocessError where error.code == .executableNotFound {
            return .missing
        }
    }
}
