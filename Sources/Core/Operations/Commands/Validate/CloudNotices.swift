import ClusterModel
import Planning

/// Turns what the cloud reports about the machines into warnings.
struct CloudNotices {
    let cloud: any Cloud
    let state: ClusterState

    func warnings(on seen: CloudObservation) async throws -> [ValidationReport.Warning] {
        do {
            return try await cloud.services.advice.notices(about: seen.machines).sorted { $0.machine < $1.machine }.map { notice in
                ValidationReport.Warning(
                    name: .machineStatus, address: Address(.machine, notice.machine),
                    cause: TerminalText.clean("\(notice.machine): \(notice.cause)"),
                    remedy: "replace it: \(slipway: "rolling-update cluster \(state.name) --machine \(notice.machine) --yes")")
            }
        } catch let error as SlipwayError where error.code != .tryAgain {
            // Credentials that were enough for an earlier release may lack this permission.
            return [
                ValidationReport.Warning(
                    name: .machineStatus, address: Address(.cluster, state.name),
                    cause: TerminalText.clean("scheduled events and status checks couldn't be read: \(error.cause)"),
                    remedy: error.hint ?? "check again later")
            ]
        }
    }
}
