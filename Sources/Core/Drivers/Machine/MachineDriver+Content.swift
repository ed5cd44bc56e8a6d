import Bootstrap
import ClusterModel
import Foundation
import PKI
import Planning

extension MachineDriver {
    /// The inputs that installing content and restoring previous settings have in common.
    struct Delivery {
        var machine: String
        var state: ClusterState
        var secrets: ClusterSecrets
        var facts: HostFacts
        /// When the facts were requested and when they arrived, for comparing clocks.
        var asked: Date
        var answered: Date
    }

    /// Refuses to replace newer secrets. If only a worker reports them, the control plane decides: the report is either false, or about
    /// the first stage of a rotation, whose keys nothing uses.
    /// - Parameter report: The output of `ObservationScript`, because a worker's facts omit its mark.
    private func checkMark(_ mark: SecretsMark, on machine: String, report: String, state: ClusterState) async throws {
        let claimed = try ObservationScript.facts(from: report)
        guard claimed.secrets.map(mark.isBehind) == true else { return }
        if state.machines[machine]?.role != .controlPlane,
            try await secretsCache.isConfirmed(mark, by: { try await controlPlaneConfirms(mark, state: state) })
        {
            return
        }
        try RollbackGuard.check(mark, on: machine, claimed, cluster: state.name)
    }

    /// Returns false if no control plane machine responds.
    /// - Throws: `.refused` if one has newer secrets.
    private func controlPlaneConfirms(_ mark: SecretsMark, state: ClusterState) async throws -> Bool {
        let names = state.machines.controlPlane.map(\.name)
        let reports = try await names.concurrentMap { name -> HostFacts? in
            let answer = try? await login.run(ObservationScript.script, on: name, state: state, doing: "reading its facts")
            return answer.flatMap { try? ObservationScript.facts(from: $0.text) }
        }
        for case (let name, let facts?) in zip(names, reports) { try RollbackGuard.check(mark, on: name, facts, cluster: state.name) }
        return reports.contains { $0 != nil }
    }

    func installContent(on machine: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        let secrets = try await secretsCache.secrets()
        let input = try NodeContents.input(machine, state: state, secretsVersion: secrets.versionID)
        let content = try NodeContent.render(input, digests: digests)
        let asked = context.run.now()
        let observed = try await login.run(ObservationScript.script, on: machine, state: state, doing: "reading its facts")
        let facts = try ObservationScript.facts(from: observed.text, role: input.role)
        let isDue = CertificateRenewal.isDue(facts.certificatesUntil, authorityUntil: secrets.caExpiry, now: context.run.now())
        let answered = context.run.now()
        let outdated = try await refreshLiveSettings(on: machine, report: observed.text, state: state, context: context)
        let lacksAddress = outdated.contains(.floatingAddress)
        if facts.specDigest == content.specDigest, facts.damagedFiles.isEmpty, !isDue, facts.certificatesFrom == nil, !lacksAddress {
            return outdated.isEmpty ? .unchanged : .changed
        }
        // Repeat the planner's checks, because the machine may have been unreachable during planning.
        try await checkMark(secrets.mark, on: machine, report: observed.text, state: state)
        try RollbackGuard.checkRelease(of: facts, on: machine)
        try RollbackGuard.checkIssuers(of: machine, facts, state: state)
        // The checks below run these binaries.
        try await restoreBinaries(facts.damaged(.binary), of: input, state: state, context: context)
        let change = SettingsChange(on: facts, to: input.settings, role: input.role)
        if change?.changesFlags == true { try await checkFlags(of: input, on: machine, state: state) }
        try await copyKeeperProgram(for: input, state: state, context: context)
        // The first delivery restarts nothing.
        if facts.specDigest != nil { try await controlPlaneGate(for: machine, state: state).begin(context) }
        let delivery = Delivery(machine: machine, state: state, secrets: secrets, facts: facts, asked: asked, answered: answered)
        if let change { try await prepareCheckpoints(for: change, delivery) }
        do {
            try await deliver(content, of: input, change: change, delivery, context: context)
        } catch let error as SlipwayError where error.code == .failed && error.retry == .permanent {
            guard change != nil else { throw error }
            throw await revert(input, after: error, delivery, context: context)
        }
        if lacksAddress { try await acceptFloatingAddress(on: machine, state: state) }
        return .changed
    }

    /// Delivers files, certificates and units in one archive and applies the changes. Writes the manifest last, to mark the delivery as
    /// complete.
    func deliver(_ content: NodeContent, of input: NodeContentInput, change: SettingsChange?, _ delivery: Delivery, context: StepContext)
        async throws
    {
        let machine = delivery.machine
        let state = delivery.state
        let facts = delivery.facts
        let secrets = try delivery.secrets.including(input.settings.files)
        let kept = try await keptCertificates(content, facts: facts, secrets: secrets, on: machine, state: state, context: context)
        let keptNames = Set(kept.map(\.name))
        let renewed = Set(content.certificates.filter(\.renewsItself).map(\.name))
        var expiries = kept.filter { !renewed.contains($0.name) }.compactMap { try? CertificateDates.notAfter(pem: $0.certificate) }
        var issued: [String: Bootstrap.IssuedCertificate] = [:]
        let missing = content.certificates.filter { !keptNames.contains($0.name) }
        if !missing.isEmpty || facts.certificatesFrom != nil {
            let doing = "issuing its certificates"
            // A machine whose clock is ahead accepts the certificates, so that must not block its repair.
            if let time = facts.time, Double(time) < delivery.answered.timeIntervalSince1970 {
                try ClockCheck.requireAgreement(with: machine, facts, asked: (delivery.asked, delivery.answered), doing: doing)
            }
            if let early = CertificateRenewal.start(ofCAs: secrets.caStart, of: state, now: context.run.now()) {
                throw SlipwayError(
                    .refused, at: Address(.secrets, state.name), doing: doing, cause: early.cause,
                    hint: "check this machine's clock; if it is right: \(early.command)")
            }
        }
        for certificate in missing {
            // Certificates that can't renew themselves are long-lived, because the cluster must keep working even if it is never updated.
            let lifetime = certificate.renewsItself ? CertificateAuthority.leafLifetime : CertificateAuthority.lifetime
            let created = try secrets.issue(certificate.request, now: context.run.now(), lifetime: lifetime)
            if !certificate.renewsItself { expiries.append(created.notAfter) }
            issued[certificate.name] = Bootstrap.IssuedCertificate(certificate: created.certificatePEM, key: created.key)
        }
        let files = try content.delivered(
            keeping: kept, secret: { secrets.bytes(of: $0) },
            certificate: { name in
                guard let certificate = issued[name] else {
                    throw SlipwayError(.bug, doing: "rendering its content", cause: "no certificate is called \(name)")
                }
                return certificate
            })
        if content.services.contains(.etcd), facts.specDigest == nil, input.companions != nil {
            try await login.run(EtcdUser.script, on: machine, state: state, doing: "creating the user etcd")
        }
        let userFiles = input.settings.files.map(\.path)
        let archive = try NodeDelivery.archive(files, folders: content.folders, whole: content.files.map(\.path), userFiles: userFiles)
        let delivered = try await login.run(
            NodeDelivery.script(), on: machine, state: state, doing: "delivering its content", input: archive, timeout: .seconds(120))
        let changed = NodeDelivery.changedFiles(in: delivered.text)
        var effects = content.effects(ofChanged: changed, repairing: facts)
        if let script = RepairScript.commands(for: facts.damagedItems) {
            try await login.run(script, on: machine, state: state, doing: "repairing its settings")
        }
        // A new configuration may name another pause image, which must be there before containerd restarts.
        let reconfiguresRuntime: Bool = facts.services[.containerd] == .active && changed.contains(NodePaths.containerdConfiguration)
        if facts.specDigest != nil && reconfiguresRuntime || !facts.damaged(.image).isEmpty {
            try await images.importPauseImage(to: machine, state: state)
        }
        if !facts.damaged(.addonImage).isEmpty { try await images.restoreAddonImages(on: machine, state: state, warn: context.warn) }
        // Nothing is running on a new machine, and querying systemd for each unit would delay its start by seconds.
        if facts.specDigest == nil, facts.services.values.allSatisfy({ $0 == .inactive }) {
            effects.restart = []
            effects.reload = []
        }
        if change?.runsSetupScript == true || input.settings.rerunsSetupScript(after: changed) {
            // The script may start units that are among the files.
            if effects.reloadsUnits {
                try await login.run(
                    HostScript(.reloadUnits, "systemctl daemon-reload"), on: machine, state: state, doing: "reloading units")
            }
            try await runSetupScript(on: machine, state: state, context: context)
        }
        try await requireRuntimes(of: input, state: state)
        if effects.restart.contains(.apiserver) || effects.restart.contains(.etcd) {
            try await releaseAddress(of: machine, context: context)
        }
        if let endpoint = try await endpointToLeave(restarting: effects.restart, on: machine, facts: facts, state: state) {
            try await outside(endpoint, machine: machine, state: state, context: context) {
                try await execute(effects, isRisky: change != nil, delivery, context: context)
            }
        } else {
            // The plan starts etcd after this step, and a running API server can't become healthy until then.
            let isEtcdStopped = facts.services[.etcd]?.isStopped == true
            let hasAPIServer = facts.services[.apiserver]?.isActiveOrStarting == true
            try await execute(effects, waits: !(isEtcdStopped && hasAPIServer), isRisky: change != nil, delivery, context: context)
        }
        // Until now the binaries counted as damaged, so that an interrupted repair still restarts their services.
        let binaries = facts.damaged(.binary)
        if !binaries.isEmpty {
            try await login.run(RepairScript.afterTransfer(of: binaries), on: machine, state: state, doing: "recording its binaries")
        }
        var manifest = ContentManifest(
            content, delivered: files, keeping: kept, certificatesUntil: expiries.min().map { Int($0.timeIntervalSince1970) },
            secrets: secrets.mark)
        manifest.settings = input.settings
        try await login.run(
            manifest.finishScript, on: machine, state: state, doing: "recording the delivered files", input: manifest.finishInput)
    }

    /// Applies the effects of changed files. Only running services are restarted.
    /// - Parameter isRisky: Whether the user's settings changed, so that the services may never have run with these files.
    private func execute(
        _ effects: ContentEffects, waits: Bool = true, isRisky: Bool, _ delivery: Delivery, context: StepContext
    ) async throws {
        let machine = delivery.machine
        let state = delivery.state
        let restart: String = waits ? "systemctl try-restart" : "systemctl --no-block try-restart"
        var lines: [String] = ["set -eu"] + effects.removals
        if effects.reloadsUnits { lines.append("systemctl daemon-reload") }
        for service in effects.reload { lines.append("systemctl try-reload-or-restart \(service.unit)") }
        // A unit that was killed while it stopped counts as failed. It isn't restarted, so nothing may wait for it either.
        let failed = effects.restart.filter { delivery.facts.services[$0] == .failed }
        if !failed.isEmpty { lines.append("systemctl reset-failed \(failed.map(\.unit).joined(separator: " "))") }
        // Restart them together and let systemd order them: an API server doesn't stop until the clients that watch it do.
        if !effects.restart.isEmpty { lines.append("\(restart) \(effects.restart.map(\.unit).joined(separator: " "))") }
        for unit in effects.starts { lines.append("systemctl restart \(unit)") }
        guard lines.count > 1 else { return }
        if !effects.restart.isEmpty { context.progress("applying: " + effects.restart.map(\.rawValue).joined(separator: ", ")) }
        do {
            try await login.run(
                HostScript(.applyChanges(restarting: effects.restart), lines.joined(separator: "\n")), on: machine, state: state,
                doing: "applying what changed", timeout: .seconds(300))
        } catch let error as SlipwayError where isRisky && error.code == .failed && error.retry == .permanent {
            // The failure of `systemctl restart` itself names neither the service nor the reason.
            let script = ServiceHealth.unhealthyServicesScript(effects.restart, running: true)
            let names = try? await login.run(script, on: machine, state: state, doing: "checking its services").text
            guard let broken = names?.split(whereSeparator: \.isWhitespace).first.flatMap({ NodeService(rawValue: String($0)) }) else {
                throw error
            }
            throw await settingsFailure(of: broken, delivery)
        }
        guard waits, !effects.restart.isEmpty else { return }
        if isRisky { try await requireStability(of: effects.restart, delivery, context: context) }
        // The next machine's change relies on this one being healthy.
        try await serviceStart.waitUntilHealthy(effects.restart, running: true, on: machine, state: state, context: context)
    }

    /// Returns the machine's certificates that are still usable. Keeping them avoids restarting the services that use them.
    private func keptCertificates(
        _ content: NodeContent, facts: HostFacts, secrets: ClusterSecrets, on machine: String, state: ClusterState, context: StepContext
    ) async throws -> [PresentCertificate] {
        guard !content.certificates.isEmpty else { return [] }
        let damaged = Set(facts.damagedItems.map(\.name))
        let machineTime = facts.time.map { Date(timeIntervalSince1970: Double($0)) }
        let script = PresentCertificates.script(for: content)
        let result = try await login.run(script, on: machine, state: state, doing: "reading its certificates")
        return PresentCertificates.parse(result.text, for: content).filter { present in
            guard let wanted = content.certificate(named: present.name), damaged.isDisjoint(with: wanted.paths + [wanted.inUse]) else {
                return false
            }
            if let start = try? CertificateDates.notBefore(pem: present.certificate), start > machineTime ?? .distantFuture { return false }
            return CertificateReuse.serves(present.certificate, for: wanted.request, secrets: secrets, now: context.run.now())
        }
    }
}

/// Decides whether a machine's existing certificate can be kept.
enum CertificateReuse {
    static func serves(_ pem: String, for request: CertificateRequest, secrets: ClusterSecrets, now: Date) -> Bool {
        guard let notAfter = try? CertificateDates.notAfter(pem: pem) else { return false }
        let until = secrets.authority(request.authority).notAfter
        return !CertificateRenewal.isDue(notAfter, authorityUntil: until, now: now) && secrets.issued(pem, for: request)
    }
}
