import Bootstrap
import ClusterModel
import PKI

extension MachineDriver {
    /// Stores the applied spec and the secrets on the machine, readable only by root, so that the state can be recovered.
    func storeRecoveryBundle(on machine: String, state: ClusterState) async throws -> StepOutcome {
        let secrets = try await secretsCache.secrets()
        let digest = RecoveryBundle.digest(cluster: state.identity, desired: state.desired, secretsVersion: secrets.versionID)
        let present = try await login.run(RecoveryBundle.digestScript, on: machine, state: state, doing: "checking the recovery bundle")
        if present.text.split(separator: "\n").first.map(String.init) == digest { return .unchanged }
        // Earlier renderings of charts would only make the bundle larger.
        let kept = secrets.keepingManifests(state.desired.spec.storedManifestVersions)
        let bundle = RecoveryBundle(
            cluster: state.identity, lineage: state.lineage, serial: state.serial, desired: state.desired, secrets: kept.encoded())
        try await login.run(
            bundle.storeScript(digest: digest), on: machine, state: state, doing: "storing the recovery bundle",
            input: bundle.bytes.reveal())
        return .changed
    }
}
