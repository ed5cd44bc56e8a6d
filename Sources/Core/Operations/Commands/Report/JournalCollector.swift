import ClusterModel
import Drivers
import Redaction

/// Reads the journals of the machines that are most likely to explain a problem.
struct JournalCollector: Sendable {
    let login: MachineLogin
    let redactor: Redactor
    /// The time limit for each machine, including the login.
    let timeLimit: Duration

    /// Chooses up to `limit` machines: unhealthy ones first, then the control plane, then the rest.
    /// - Parameter unreachable: Machines that just failed to answer. They follow the other unhealthy ones.
    static func select(from machines: [ReportedMachine], unreachable: Set<String>, limit: Int) -> [ReportedMachine] {
        func rank(_ machine: ReportedMachine) -> (Int, Int, String) {
            let health = machine.health != .unhealthy ? 2 : unreachable.contains(machine.name) ? 1 : 0
            return (health, machine.role == .controlPlane ? 0 : 1, machine.name)
        }
        let ranked = machines.sorted { rank($0) < rank($1) }
        // When many workers fail at once, the cause is often on the control plane, so it keeps a share of the places.
        let reserved = ranked.filter { $0.role == .controlPlane }.prefix(limit / 4)
        let others = ranked.filter { !reserved.contains($0) }.prefix(limit - reserved.count)
        return (Array(reserved) + others).sorted { rank($0) < rank($1) }
    }

    /// Returns a result for each machine, in the same order.
    func collect(from machines: [String], state: ClusterState) async throws -> [Result<String, any Error>] {
        try await machines.concurrentMap(atOnce: 20) { machine in
            do {
                return .success(try await journal(of: machine, state: state))
            } catch {
                return .failure(error)
            }
        }
    }

    private func journal(of machine: String, state: ClusterState) async throws -> String {
        let doing = "reading the journal"
        let result = try await withTimeLimit(timeLimit, doing: doing) {
            try await login.attempt(HostScript(.readJournal, JournalScript.text), on: machine, state: state, timeout: timeLimit)
        }
        guard result.exitStatus == 0 else {
            let detail = result.errorText.split(separator: "\n").last.map { ": \($0)" } ?? ""
            throw SlipwayError(.failed, doing: doing, cause: "the command exited with status \(result.exitStatus)\(detail)")
        }
        // The script limits its output, but a broken machine can print anything.
        var output = result.output.suffix(JournalScript.maximumBytes)
        if output.count < result.output.count { output = output.drop(while: { $0 != UInt8(ascii: "\n") }).dropFirst() }
        return TerminalText.sanitized(redactor.redact(String(decoding: output, as: UTF8.self)), styles: false)
    }
}
