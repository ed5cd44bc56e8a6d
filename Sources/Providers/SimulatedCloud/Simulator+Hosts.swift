import Bootstrap
public import ClusterModel
import Foundation

extension Simulator: HostAccess {
    public func run(_ script: String, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        scripts.add(script)
        let label = "run on \(host.machine): \(MachineScript.label(script))"
        let answer: @Sendable (inout Contents) throws -> HostResult = { [self] contents in
            let moment = moment
            try contents.login(host, moment)
            return try MachineScript.answer(script, input: input, on: host.machine, &contents, moment)
        }
        return try await MachineScript.changes(script)
            ? change(script == NodeDelivery.script() ? .deliver : .script, label, answer) : read(.script, label, answer)
    }

    public func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        scripts.add("upload \(path)")
        // Only the Kubernetes binaries are large enough to count as uploads.
        let work: SimulatedWork = path.hasPrefix(NodePaths.binaries + "/kube") ? .upload : .script
        try await change(work, "upload to \(host.machine): \(path)") { contents in
            try contents.login(host, moment)
            contents.machines[host.machine]?.files[path] =
                switch content {
                case .bytes(let bytes): SimulatedFile(bytes, keepsText: path == NodePaths.binariesVersion)
                case .file(_, let sha256), .verifiedFile(_, let sha256): SimulatedFile(sha256: sha256)
                }
        }
    }

    public func close() async {}
}

extension Simulator.Contents {
    /// Simulates an SSH login, including host key verification.
    func login(_ host: HostEndpoint, _ moment: Moment) throws {
        guard let machine = machines[host.machine], networks[machine.cluster.uid]?.isUp == true, machine.record.status == .running,
            !machine.hangs, moment.isPast(machine.bootedAt), machine.record.loginAddress == host.address
        else {
            throw SlipwayError(
                .unreachable, at: Address(.host, host.machine), doing: "connecting", cause: "no answer from \(host.address)",
                retry: .transient)
        }
        if networks[machine.cluster.uid]?.isPrivate == true, machine.record.accessAddress == nil {
            guard let bastion = host.via.last, machines[bastion.machine]?.record.role == .bastion else {
                throw SlipwayError(
                    .unreachable, at: Address(.host, host.machine), doing: "connecting",
                    cause: "nothing leads to \(host.address) from here",
                    retry: .transient)
            }
            try login(bastion, moment)
        }
        guard let served = machine.servedHostKey ?? machine.record.tags[Tag.hostKey], host.acceptedFingerprints.contains(served) else {
            throw SlipwayError(.refused, at: Address(.host, host.machine), doing: "connecting", cause: "it has another host key")
        }
        // User-provided hosts keep their owner's logins.
        guard networks[machine.cluster.uid]?.isOnHosts == true || machine.authorizes(host.identity) else {
            throw SlipwayError(
                .failed, at: Address(.host, host.machine), doing: "connecting", cause: "the host does not let root in with this key")
        }
    }
}

extension Simulator.Machine {
    /// Returns whether root's `authorized_keys` has the identity's public key, which the private key file contains unencrypted.
    func authorizes(_ identity: Secret) -> Bool {
        // A machine that was created from an observation has no such file.
        guard let lines = files[NodePaths.authorizedKeys]?.text.words(between: "\n") else { return true }
        let body = identity.revealText().pieces(between: "\n").filter { !$0.hasPrefix("-----") }.joined()
        guard let file = Data(base64Encoded: body) else { return false }
        return lines.contains { line in
            let fields = line.words(between: " ")
            return fields.count > 1 && Data(base64Encoded: fields[1]).map { file.range(of: $0) != nil } ?? false
        }
    }
}

/// Recognizes the drivers' scripts by their text and simulates their effects on a machine.
enum MachineScript {
    private static let reads = [
        ObservationScript.text, RecoveryBundle.readScript, RecoveryBundle.digestScript, HostKeyRenewal.verifyScript(),
        HostKeyRenewal.readScript,
        APIReadiness.script, DeprecatedAPIMetrics.script, EtcdUser.script, NodeBinaries.diskCheckScript, "true",
    ]
    private static let readFragments =
        [
            "cat \(NodePaths.binariesVersion)", "else sha256sum /", "\necho \"= ", "if [ -s ", "for turn in", "endpoint health",
            "endpoint status",
            "member list", "test -d ",
            "images ls -q", "ping -c 1", "journalctl ", ":53,connect-timeout",
        ]

    /// Returns whether the script changes the machine.
    static func changes(_ script: String) -> Bool {
        if ProbeScripts.isProbe(script) || script == ContentManifest.settingsScript { return false }
        if script.hasPrefix(ServiceStability.scriptPrefix) { return false }
        if let patch = PatchScripts.describe(script) { return patch.changes }
        if script.hasPrefix(NodeDelivery.script()) { return true }
        if reads.contains(script) || RequiredTools.isCheck(script) || BinaryCheck.isCheck(script) { return false }
        if let changes = BackupScripts.changes(script) { return changes }
        return !readFragments.contains { script.has($0) }
    }

    /// Returns a short label for the log.
    static func label(_ script: String) -> String {
        if ProbeScripts.isProbe(script) { return "probe" }
        if let patch = PatchScripts.describe(script) { return patch.label }
        if script.hasPrefix(NodeDelivery.script()) {
            return script == NodeDelivery.script() ? "deliver" : "deliver and" + words(script, after: "systemctl start --no-block").joined()
        }
        if script == SetupScript.runner { return "run the setup script" }
        if BinaryCheck.isCheck(script) { return "check the binaries" }
        if script == HostKeyRenewal.stageScript() { return "make a host key ready" }
        if let label = BackupScripts.label(script) { return label }
        if HostKeyScript.key(script) != nil { return "activate the host key" }
        if script.has(RecoveryBundle.checksumPath), script != RecoveryBundle.digestScript, script != RecoveryBundle.readScript {
            return "keep the recovery kit"
        }
        return script.pieces(between: "\n").joined(separator: " ")
    }

    static func answer(
        _ script: String, input: [UInt8], on name: String, _ contents: inout Simulator.Contents, _ moment: Moment
    ) throws -> HostResult {
        guard var machine = contents.machines[name] else { throw Simulator.missing("machine \(name)") }
        if ProbeScripts.isProbe(script) { return ProbeScripts.answer(script, on: machine, contents, moment) }
        if machine.hasFoundQuorum != true, machine.isHealthy(.etcd, moment) {
            machine.hasFoundQuorum = contents.hasQuorum(machine.cluster, moment)
        }
        var etcd = contents.networks[machine.cluster.uid]?.etcd ?? SimulatedEtcd()
        defer {
            contents.machines[name] = machine
            contents.touch(name)
            contents.networks[machine.cluster.uid]?.etcd = etcd
        }
        if script == ObservationScript.text {
            return success(machine.facts(etcd, hasQuorum: contents.hasQuorum(machine.cluster, moment), moment))
        }
        if PatchScripts.describe(script) != nil { return success(PatchScripts.answer(script, on: &machine, moment)) }
        if script == ContentManifest.settingsScript {
            machine.crashes = nil
            return success(machine.settings ?? "")
        }
        if script == SettingsChange.checkpointRemoval || script.hasPrefix(RepairScript.prefix) { return success("") }
        if script.hasPrefix(ServiceStability.scriptPrefix) {
            machine.crashes = machine.crashes.map { $0 + 1 }
            let units = NodeService.allCases.filter { script.has(" \($0.unit)") }.map { service in
                "Id=\(service.unit)\nActiveState=\(machine.services[service] ?? "inactive")\nNRestarts=\(machine.crashes ?? 0)\n"
            }
            return success(units.joined(separator: "\n"))
        }
        if script.hasPrefix(RuntimeCheck.prefix) {
            // Simulated machines have every program, except those in /missing.
            return success(script.has(" /missing/") ? "a runtime lacks its program\n" : "")
        }
        if script == SetupScript.runner {
            let first = machine.text(SetupScript.path).text(beforeAnyOf: "\n")
            machine.setupRuns = (machine.setupRuns ?? []) + [first]
            return status(first != "false")
        }
        if script == RecoveryBundle.digestScript { return success(machine.recoveryDigest.map { $0 + "\n" } ?? "") }
        if script == RecoveryBundle.readScript {
            guard let bundle = machine.recoveryKit.value else { return HostResult(exitStatus: 3, output: [], errorOutput: []) }
            return HostResult(exitStatus: 0, output: bundle.reveal(), errorOutput: [])
        }
        if script == HostKeyRenewal.stageScript() { return success(machine.stageHostKey() + "\n") }
        if let key = HostKeyScript.key(script) {
            return HostResult(exitStatus: machine.activate(key) ? 0 : HostKeyRenewal.isMissing, output: [], errorOutput: [])
        }
        if script == HostKeyRenewal.verifyScript() || script == HostKeyRenewal.readScript {
            return machine.ownHostKey.map { success($0 + "\n") } ?? status(false)
        }
        if script == DeprecatedAPIMetrics.script {
            return machine.isHealthy(.apiserver, moment) ? success(contents.networks[machine.cluster.uid]?.metrics ?? "") : status(false)
        }
        if script == APIReadiness.script {
            let answers = machine.isHealthy(.apiserver, moment) && contents.hasQuorum(machine.cluster, moment)
            return success(answers ? "ok\n200\n" : "\n000\n")
        }
        if reads.contains(script) || RequiredTools.isCheck(script) { return success("") }
        if BinaryCheck.isCheck(script) { return checkBinaries(script, on: machine, incompatible: contents.incompatibleBinaries ?? []) }
        if script.has(RecoveryBundle.checksumPath) {
            machine.recoveryKit.value = Secret(input)
            machine.recoveryDigest = words(script, after: "printf '# %s\\n%s  %s\\n'").first.map { $0.trimmingCharacters(in: ["'"]) }
            return success("")
        }
        if script.hasPrefix(NodeDelivery.script()) {
            let changed = machine.receive(input)
            machine.start(words(script, after: "systemctl start --no-block"), &etcd, moment)
            return success(changed.map { $0 + "\n" }.joined())
        }
        let others = contents.controlPlane(machine.cluster).contains { $0.record.name != name && $0.hasEtcdData }
        if script.hasSuffix(EtcdFormation.wipeScript) {
            machine.loseEtcdData()
            if !others { etcd.forget() }
            if script.has("systemctl disable") { machine.enabled.remove(.etcd) }
            machine.files[EtcdFormation.path] = nil
            machine.services[.etcd] = machine.services[.etcd].map { _ in "inactive" }
            return success("")
        }
        if let answer = BackupScripts.answer(script, on: &machine, &etcd, &contents, isLast: !others, moment) { return answer }
        if script == EtcdFormation.finishScript {
            machine.files[EtcdFormation.path] = nil
            return success("")
        }
        if let digest = ContentManifestScript.field("specDigest", script) {
            machine.specDigest = digest
            machine.certificatesUntil = ContentManifestScript.field("certificatesUntil", script).flatMap { Int($0) }
            machine.secrets = ContentManifestScript.field("secrets", script)
            machine.release = ContentManifestScript.field("release", script)
            machine.settingsSummary = ContentManifestScript.field("settings", script)
            machine.settings = input.isEmpty ? nil : String(decoding: input, as: UTF8.self)
            machine.damagedFiles = []
            return success("")
        }
        if script.has("etcdctl --"), !script.has("for turn in") {
            let member = etcd.member(machine.etcdID)
            let answers = machine.respondsToEtcdctl(moment) && member != nil
            if script.has("endpoint status") { return status(answers) }
            let hasQuorum = answers && contents.hasQuorum(machine.cluster, moment)
            if script.has("endpoint health") { return status(hasQuorum && member?.isLearner == false) }
            if script.has(" del --prefix ") { return status(hasQuorum) }
            if script.has("move-leader") { return status(hasQuorum && machine.etcdID == etcd.voters.map(\.id).min()) }
            guard hasQuorum else { return status(false) }
            let command = words(script, after: "member ").map { $0.trimmingCharacters(in: ["'"]) }
            return etcd.answer(command, running: contents.runningMembers(of: machine.cluster, moment))
        }
        return try simple(script, &machine, &etcd, contents, moment)
    }

    private static func simple(
        _ script: String, _ machine: inout Simulator.Machine, _ etcd: inout SimulatedEtcd, _ contents: Simulator.Contents,
        _ moment: Moment
    ) throws -> HostResult {
        if script.has("cat \(NodePaths.binariesVersion)") { return success(machine.text(NodePaths.binariesVersion)) }
        if script.has("if [ -s ") { return success(machine.certificates(script)) }
        if script.has("else sha256sum ") {
            let paths = words(script, after: "else sha256sum ")
            return success(paths.compactMap { path in machine.files[path].map { "\($0.sha256)  \(path)\n" } }.joined())
        }
        if script.has("for turn in") {
            let asked = script.words(between: "sick=\"$sick ").dropFirst().map { $0.text(beforeAnyOf: "\"") }
            let mayRest = script.has("grep -q =inactive")
            let hasQuorum = contents.hasQuorum(machine.cluster, moment)
            let sick = asked.filter { name in
                guard let service = NodeService(rawValue: name) else { return true }
                if mayRest, [nil, "inactive"].contains(machine.services[service]) { return false }
                // Without a quorum, neither etcd nor the API server becomes healthy after a start.
                if [.etcd, .apiserver].contains(service), !hasQuorum { return true }
                return !machine.isHealthy(service, moment)
            }
            return success(sick.joined(separator: " "))
        }
        if script.has("test -d \(NodePaths.etcdData)") { return status(machine.hasEtcdData) }
        if script.has("images ls -q") {
            let name = words(script, after: "grep -qxF").first ?? ""
            let isThere = name == NodeImages.pause ? machine.hasPauseImage : machine.images?.contains(name) == true
            if isThere { for path in machine.files.keys where script.has("rm -f \(path) ") { machine.files[path] = nil } }
            return status(isThere)
        }
        if script.has("images import") {
            let name = words(script, after: "images label").first ?? ""
            guard machine.files[words(script, after: "images import").last ?? ""] != nil else { return status(false) }
            if name == NodeImages.pause { machine.hasPauseImage = true } else { machine.images = (machine.images ?? []).union([name]) }
            for path in machine.files.keys where script.has("rm -f \(path)") { machine.files[path] = nil }
            return success("")
        }
        if script.has(":53,connect-timeout") {
            guard let server = words(script, after: "TCP4:").first.flatMap({ IPv4Address($0.prefix { $0 != ":" }) }),
                contents.networks[machine.cluster.uid]?.objects["Deployment/kube-system/coredns"] != nil
            else { return status(false) }
            return success(DNSProbe.answer(machine.has(.staleDNS) ? server : IPv4Address(rawValue: server.rawValue - 9)))
        }
        if script.has("ping -c 1") {
            guard let target = words(script, after: "-W 2").first.flatMap({ IPv4Address($0) }) else { return status(false) }
            return status(contents.reaches(target, of: machine.cluster, moment))
        }
        if script.has("journalctl ") { return success("a line of the log\n") }
        if script.has("systemctl start --no-block") {
            machine.start(words(script, after: "systemctl start --no-block"), &etcd, moment)
            return success("")
        }
        if [true, false].contains(where: { script == NodeBinaries.retirementScript(for: machine.record.role, kubeProxy: $0) }) {
            let units = words(script, after: "--quiet")
            for unit in units { machine.stop(unit) }
            machine.enabled = machine.enabled.filter { !units.contains($0.unit) }
            machine.files[NodePaths.binariesVersion] = nil
            return success("")
        }
        if script.hasPrefix("mv -fT ") {
            for paths in script.pieces(between: " && ").map({ words($0, after: "mv -fT") }) {
                guard paths.count == 2, let file = machine.files.removeValue(forKey: paths[0]) else { return status(false) }
                machine.files[paths[1]] = file
            }
            return success("")
        }
        if script.hasPrefix("systemctl stop ") {
            for unit in words(script, after: "systemctl stop") { machine.stop(unit) }
            return success("")
        }
        if ["daemon-reload", "try-restart", "try-reload-or-restart", "systemctl restart"].contains(where: { script.has($0) }) {
            if words(script, after: "try-restart").contains(NodeService.kubelet.unit) { machine.maxPods = machine.configuredMaxPods }
            return success("")
        }
        throw Simulator.unknown("the script \(script)")
    }

    private static func checkBinaries(_ script: String, on machine: Simulator.Machine, incompatible: [String]) -> HostResult {
        for binary in incompatible {
            let digest = SimulatedFile(binary).sha256
            guard machine.files.contains(where: { $0.value.sha256 == digest && script.has("check \($0.key) ") }) else { continue }
            let output = "\(binary.text(after: "/") ?? binary)\nunknown flag: --simulated\n"
            return HostResult(exitStatus: BinaryCheck.rejected, output: Array(output.utf8), errorOutput: [])
        }
        return success("")
    }

    private static func words(_ script: String, after command: String) -> [String] {
        script.text(after: command)?.text(beforeAnyOf: "\n;&>").words(between: " ") ?? []
    }

    private static func success(_ text: String) -> HostResult { HostResult(exitStatus: 0, output: Array(text.utf8), errorOutput: []) }
    private static func status(_ isTrue: Bool) -> HostResult { HostResult(exitStatus: isTrue ? 0 : 1, output: [], errorOutput: []) }
}

/// Recognizes the script that records a complete delivery.
enum ContentManifestScript {
    /// Returns a field of the manifest that the script writes, or nil for any other script.
    static func field(_ name: String, _ script: String) -> String? {
        guard script.has(ContentManifest.checksumsPath) else { return nil }
        return script.text(after: "\"\(name)\":\"")?.text(beforeAnyOf: "\"")
    }
}
