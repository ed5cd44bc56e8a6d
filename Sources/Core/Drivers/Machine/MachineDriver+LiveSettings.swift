import Bootstrap
import ClusterModel

extension MachineDriver {
    /// Brings the settings up to date that need no delivery, and returns all that were outdated.
    /// - Parameter report: The output of `ObservationScript`.
    func refreshLiveSettings(on machine: String, report: String, state: ClusterState, context: StepContext) async throws -> [LiveSetting] {
        // A keeper on the control plane would stop itself.
        let isInside: Bool = state.machines[machine].flatMap { login.insideAddress(of: $0) } != nil
        let outdated = LiveSetting.outdated(in: report, on: machine, state: state, token: isInside ? nil : cloudToken)
        if outdated.contains(.apiServers) { try await sendAPIServers(to: machine, state: state) }
        if outdated.contains(.keeperToken) {
            try await cloud?.checkThatTokenCanWrite(state, now: context.run.now())
            // After an interruption, the next observation finds either the old token or a stopped keeper.
            try await login.run(KeeperToken.stopScript, on: machine, state: state, doing: "stopping its keeper", timeout: .seconds(300))
            try await copyKeeperToken(to: machine, state: state)
            try await login.run(KeeperToken.startScript, on: machine, state: state, doing: "starting its keeper")
        }
        return outdated
    }

    /// Gives the keeper the token that this command uses, because a cloud without roles has no other way to let it make repairs.
    func copyKeeperToken(to machine: String, state: ClusterState) async throws {
        guard let file = KeeperToken.file(cloudToken, on: state.desired.spec.cloud.provider) else { return }
        try await login.hosts.upload(
            .bytes(file), to: KeeperToken.path, mode: 0o600, on: login.endpoint(machine, state: state), timeout: .seconds(30))
    }

    /// Makes the machine accept the network's floating address. Call it once the certificate names the address, because an observation
    /// checks only the interface.
    func acceptFloatingAddress(on machine: String, state: ClusterState) async throws {
        guard let text = state.network?.accessAddress, let address = IPv4Address(text) else { return }
        try await login.hosts.upload(
            .bytes(Array(FloatingAddressUnit.text(address).utf8)), to: FloatingAddressUnit.path, mode: 0o644,
            on: login.endpoint(machine, state: state), timeout: .seconds(30))
        try await login.run(FloatingAddressUnit.activationScript, on: machine, state: state, doing: "adding the floating address")
    }
}
