package import Bootstrap
package import ClusterModel
import Foundation

/// Copies one volume with rsync. Neither machine has a login to the other, so this process connects their scripts.
struct VolumeCopy: Sendable {
    /// A pass that takes longer is followed by another before the pod stops, so that the last one has little to do.
    private static let shortPass = 2.0
    private static let catchUpLimit = 3
    private static let passTimeout: Duration = .seconds(7 * 86_400)

    let volume: VolumeMove.Volume
    let move: VolumeMove
    let state: ClusterState
    let login: MachineLogin
    let context: StepContext

    private var scripts: VolumeCopyScripts { VolumeCopyScripts(volume: volume.name, path: volume.path, in: state) }
    private var doing: String { "copying the volume of claim \(volume.claim) to \(move.to)" }

    /// Copies all data while the pod runs.
    func begin() async throws {
        let inspection = try await login.run(scripts.inspectDestination, on: move.to, state: state, doing: doing, timeout: .seconds(600))
        if let refusal = VolumeCopyScripts.Report(inspection.text).refusal(of: volume, on: move.to) {
            throw refusal
        }
        try await login.run(scripts.prepareDestination, on: move.to, state: state, doing: doing, timeout: .seconds(600))
        context.progress("\(doing): \(TerminalText.size(volume.bytes))")
        var start = context.run.now()
        var isComplete = try await run(.whole, allowsPartial: true)
        for number in 1...Self.catchUpLimit {
            let wasShort = context.run.now().timeIntervalSince(start) <= Self.shortPass
            guard !isComplete || !wasShort else { return }
            context.progress("\(doing): catching up with its changes")
            start = context.run.now()
            // A file that keeps failing would fail the last pass too, after the pod has stopped.
            isComplete = try await run(.contents, allowsPartial: isComplete || number < Self.catchUpLimit)
        }
    }

    /// Copies what has changed since, and compares both folders. Call this once the pod has stopped.
    func finish() async throws {
        context.progress("\(doing): the last changes")
        do {
            for pass in [VolumeCopyScripts.Pass.contents, .tree, .verify] {
                try await run(pass, allowsPartial: false)
            }
        } catch let error as SlipwayError where error.retry == .transient {
            // The node stays cordoned while a step is retried, which would keep the pod down for as long as a machine is out of reach.
            throw failure(error.cause)
        }
    }

    /// Returns false if some files couldn't be copied.
    @discardableResult
    private func run(_ pass: VolumeCopyScripts.Pass, allowsPartial: Bool) async throws -> Bool {
        guard let inside = state.machines[move.to]?.address else { throw SlipwayError(.bug, doing: doing, cause: "it has no address") }
        let lines = ProgressOnChange(context.progress)
        let results = try await RunContext.waiting {
            try await login.connect(
                (scripts.send(pass, to: inside), move.from), to: (scripts.receive(from: move.from, at: inside), move.to), state: state,
                timeout: Self.passTimeout
            ) { text in
                guard pass == .whole else { return }
                for notice in text.split(separator: "\n").compactMap(VolumeCopyScripts.Notice.init) {
                    show(notice, in: lines)
                }
            }
        }
        let failures = results.filter { $0.exitStatus != 0 }
        guard let first = failures.first else { return true }
        if allowsPartial, failures.allSatisfy({ $0.exitStatus == VolumeCopyScripts.partialStatus }) {
            return false
        }
        let log = failures.flatMap { $0.errorText.split(whereSeparator: \.isNewline) }
            .filter { VolumeCopyScripts.Notice($0) == nil }.map { TerminalText.clean($0) }
        throw failure(log.first ?? "rsync ended with status \(first.exitStatus)", log: Array(log.dropFirst().suffix(10)))
    }

    private func failure(_ cause: String, log: [String] = []) -> SlipwayError {
        SlipwayError(
            .failed, at: Address(.node, move.from), doing: doing, cause: cause,
            hint: "the volume stays on \(move.from), and \(move.to) has a partial copy in \(TerminalText.clean(volume.path)); "
                + "fix the cause, then run the same command again",
            log: log)
    }

    private func show(_ notice: VolumeCopyScripts.Notice, in lines: ProgressOnChange) {
        switch notice {
        case .read(let bytes):
            let tenths = min(bytes / max(volume.bytes / 10, 1), 9)
            if tenths > 0 {
                lines.report("\(doing): \(tenths * 10) % of \(TerminalText.size(volume.bytes))")
            }
        case .relayed:
            context.warn(
                "\(move.from) can't reach TCP port \(VolumeCopyScripts.port) of \(move.to), "
                    + "so the volume passes through this computer, which is slower")
        }
    }
}

extension VolumeCopyScripts.Report {
    /// Returns why the inspected machine can't take the volume, or nil if it can.
    /// - Parameter reserved: the bytes that earlier volumes of the plan take from the same file system.
    package func refusal(of volume: VolumeMove.Volume, on machine: String, reserved: Int = 0) -> SlipwayError? {
        func refusal(_ cause: String, hint: Advice) -> SlipwayError {
            SlipwayError(.refused, doing: "checking where the volume of claim \(volume.claim) goes", cause: cause, hint: hint)
        }
        let path = TerminalText.clean(volume.path)
        if isTaken {
            return refusal("\(path) on \(machine) has other data, which Slipway doesn't overwrite", hint: "rename that folder")
        }
        let available = max(0, room + reusable - reserved)
        guard available < volume.bytes else { return nil }
        return refusal(
            "it needs \(TerminalText.size(volume.bytes)), and \(machine) has room for \(TerminalText.size(available)) in \(path)",
            hint: "make room there, or use a machine with a larger disk")
    }
}
