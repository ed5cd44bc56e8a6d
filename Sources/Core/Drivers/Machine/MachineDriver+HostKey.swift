import Bootstrap
import ClusterModel
import PKI

/// Replaces the initial host key on clouds where others can read a machine's launch data. That key only authenticates the first login,
/// during which the machine generates its own.
extension MachineDriver {
    /// The timeout for the first boot to finish once SSH is up.
    private static let firstBootTimeout: Duration = .seconds(900)
    /// The timeout for sshd to serve the new key.
    private static let reloadTimeout: Duration = .seconds(60)

    /// Returns whether the pinned key is still the one that the machine was created with.
    func needsOwnHostKey(_ machine: String, state: ClusterState) async throws -> Bool {
        guard cloud?.hostKeysAreSeeds == true, let known = state.machines[machine]?.hostKeyFingerprint else { return false }
        return known == (try await secretsCache.secrets().hostKey(for: machine).fingerprint)
    }

    /// Generates, records, activates and verifies a new key, and only then pins it. Safe to rerun after an interruption at any point.
    func replaceInitialHostKey(_ machine: String, context: StepContext) async throws {
        guard let cloud else { return }
        context.progress("replacing its initial host key")
        var key = await context.state().machines[machine]?.hostKey
        if key == nil { key = try await stageHostKey(machine, context: context) }
        guard var key else { return }
        var result = try await activate(key, on: machine, context: context)
        if result.exitStatus == HostKeyRenewal.isMissing {
            // The staged key can be missing if the machine lost its disk before the key was written.
            key = try await stageHostKey(machine, context: context)
            result = try await activate(key, on: machine, context: context)
        }
        guard result.exitStatus == 0 else {
            throw failure(
                machine, doing: "activating its host key", "the command ended with status \(result.exitStatus)",
                log: (result.errorText + result.text).split(separator: "\n").suffix(15).map(String.init))
        }
        let state = await context.state()
        let fingerprint = try await prove(key, on: machine, state: state, context: context)
        // Update the tag first, so that a state rebuilt from tags still has the right key.
        try await cloud.tagMachine(state.identity, name: machine, tags: [Tag.hostKey: fingerprint])
        try await context.record(.hostKeyPinned(name: machine, fingerprint: fingerprint))
    }

    /// Records the machine's host key if the state only has its fingerprint, as after a rebuild from tags.
    func recordOwnHostKey(_ machine: String, context: StepContext) async throws {
        let state = await context.state()
        guard cloud?.hostKeysAreSeeds == true, let entry = state.machines[machine], entry.hostKey == nil else { return }
        let output = try await login.run(HostKeyRenewal.readScript, on: machine, state: state, doing: "reading its host key")
        guard let key = HostKeyRenewal.key(in: output.text), HostKeyRenewal.fingerprint(of: key) == entry.hostKeyFingerprint else {
            throw failure(machine, doing: "reading its host key", "the key that the machine reports does not match the pinned fingerprint")
        }
        try await context.record(.hostKeyStaged(name: machine, key: key))
    }

    private func stageHostKey(_ machine: String, context: StepContext) async throws -> String {
        let state = await context.state()
        // The script waits for the first boot to finish before it generates the key.
        let result = try await RunContext.waiting {
            try await login.run(
                HostKeyRenewal.stageScript(), on: machine, state: state, doing: "creating its host key", timeout: Self.firstBootTimeout)
        }
        guard let key = HostKeyRenewal.key(in: result.text),
            HostKeyRenewal.fingerprint(of: key) != state.machines[machine]?.hostKeyFingerprint
        else { throw failure(machine, doing: "creating its host key", "the machine did not return a new ed25519 key") }
        try await context.record(.hostKeyStaged(name: machine, key: key))
        return key
    }

    /// Activates the key over a connection that accepts both keys, because an earlier run may have switched already.
    private func activate(_ key: String, on machine: String, context: StepContext) async throws -> HostResult {
        try await login.attempt(HostKeyRenewal.activateScript(key), on: machine, state: await context.state(), timeout: .seconds(120))
    }

    /// Verifies the new key over a connection that accepts no other.
    /// - Returns: The key's fingerprint.
    private func prove(_ key: String, on machine: String, state: ClusterState, context: StepContext) async throws -> String {
        guard let fingerprint = HostKeyRenewal.fingerprint(of: key) else {
            throw SlipwayError(.bug, at: Address(.host, machine), doing: "verifying its host key", cause: "'\(key)' is not valid")
        }
        var endpoint = try await login.endpoint(machine, state: state)
        endpoint.acceptedFingerprints = [fingerprint]
        let lines = ProgressOnChange(context.progress)
        let result = try await context.poll(every: .milliseconds(500), for: Self.reloadTimeout, lines: lines) {
            [endpoint] _ -> HostResult? in
            do {
                return try await login.hosts.run(HostKeyRenewal.verifyScript(), on: endpoint, timeout: .seconds(20))
            } catch let error as SlipwayError where error.code == .refused {
                // sshd serves the old key until it has reloaded its configuration.
                lines.report(error.cause)
                return nil
            }
        }
        guard let result else {
            throw failure(
                machine, doing: "verifying its host key",
                "the machine did not serve the new key within \(Self.reloadTimeout)" + (lines.last.map { ": \($0)" } ?? ""))
        }
        guard result.exitStatus == 0, HostKeyRenewal.key(in: result.text) == key else {
            throw failure(
                machine, doing: "verifying its host key", "the new key is not the machine's only host key",
                log: result.errorText.split(separator: "\n").suffix(5).map(String.init))
        }
        return fingerprint
    }

    private func failure(_ machine: String, doing: String, _ cause: String, log: [String] = []) -> SlipwayError {
        SlipwayError(
            .failed, at: Address(.host, machine), doing: doing, cause: cause,
            hint: "run the same command again; if that does not help, replace the machine", log: log)
    }
}
