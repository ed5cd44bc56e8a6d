import ArgumentParser
import ClusterModel
import Foundation
import HostFiles
import Operations
import PKI
import Subprocess
import SystemPackage

struct CheckOption: ParsableArguments {
    @Option(
        name: .customLong("check"),
        help: ArgumentHelp("A shell command that must succeed before each machine is drained or deleted.", valueName: "command"))
    var command: String?

    func validate() throws {
        // An unset variable in a script must not turn the check off.
        if command?.allSatisfy(\.isWhitespace) == true { throw ValidationError("--check needs a command") }
    }
}

/// Runs the command of `--check` on this computer.
struct CheckCommand: Sendable {
    /// The kubeconfig arrives as an unlinked file, so no kill can leave it behind. This shell keeps it open, because the command's programs
    /// may close their descriptors, and may not read Slipway's. The loop ends the command if Slipway is killed.
    private static let script = """
        exec 3<&0 </dev/null 2>&1
        while kill -0 $$; do kill -0 $PPID || kill -KILL 0; sleep 1; done 3<&- >/dev/null 2>&1 &
        KUBECONFIG=/proc/$$/fd/3 /bin/sh -c "$1"
        exit $?
        """

    let command: String
    let environment: [String: String]

    func run(_ check: UserCheck, context: OperationContext) async throws -> UserCheck.Result {
        let entry = try await AdminAccess(context).kubeconfig(check.cluster, ttl: check.timeout + .seconds(600))
        return try await run(check, kubeconfig: try Kubeconfig.adding(entry, to: nil))
    }

    func run(_ check: UserCheck, kubeconfig: String) async throws -> UserCheck.Result {
        // A pipe would keep Slipway waiting for any process that the command leaves in the background.
        let input = try TemporaryFile()
        let output = try TemporaryFile()
        try input.append(Array(kubeconfig.utf8))
        let status: TerminationStatus?
        do {
            status = try await withTimeLimit(check.timeout, doing: "running --check") {
                try await spawn(check, input: input, output: output)
            }
        } catch let error as SlipwayError where error.code == .unreachable {
            status = nil
        }
        try Task.checkCancellation()
        if status?.isSuccess == true { return .passed }
        let tail = String(decoding: try output.read(from: max(0, output.size - 4096), count: 4096), as: UTF8.self)
        let lines = tail.split(whereSeparator: \.isNewline).suffix(15).map { TerminalText.clean(String($0)) }
        switch status {
        case nil: return .failed("was still running", output: lines)
        case .exited(126), .exited(127): return .failed("names a program that is missing or not executable", output: lines, isFinal: true)
        case .exited(let code): return .failed("exited with code \(code)", output: lines)
        default: return .failed("was killed", output: lines)
        }
    }

    private func spawn(_ check: UserCheck, input: TemporaryFile, output: TemporaryFile) async throws -> TerminationStatus {
        var options = PlatformOptions()
        options.createSession = true
        options.teardownSequence = [.send(signal: .kill, toProcessGroup: true, allowedDurationToNextStep: .seconds(1))]
        let own = ["SLIPWAY_CLUSTER": check.cluster, "SLIPWAY_MACHINE": check.machine, "SLIPWAY_STAGE": check.stage.rawValue]
        let variables = CommandEnvironment.forChildProcesses(environment).merging(own) { $1 }
        return try await Subprocess.run(
            .path("/bin/sh"), arguments: ["-c", Self.script, "check", command],
            environment: .custom(Dictionary(uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })),
            platformOptions: options,
            input: .fileDescriptor(FileDescriptor(rawValue: input.descriptor.number), closeAfterSpawningProcess: false),
            output: .fileDescriptor(FileDescriptor(rawValue: output.descriptor.number), closeAfterSpawningProcess: false), error: .discarded
        ).terminationStatus
    }
}
