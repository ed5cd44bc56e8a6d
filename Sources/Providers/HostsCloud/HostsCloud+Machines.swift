public import ClusterModel
import Foundation
import Templates

extension HostsCloud {
    /// A long timeout, because a claim may have to install packages.
    static let claimTimeout: Duration = .seconds(900)

    /// Claims the machine's host, or resumes an interrupted claim.
    /// - Throws: `.refused` if the host has another owner or can't be a node.
    public func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        let definition = request.definition
        guard let line = definition.host else {
            throw SlipwayError(.bug, doing: "claiming a host", cause: "\(definition.name) has no host")
        }
        let host = inventory.listed[line.address] ?? line
        runningClaims += 1
        defer { runningClaims -= 1 }
        try await survey([host])
        let found = try (surveys[host.address] ?? .success(HostSurvey(""))).get()
        let claimFile =
            if let own = claimFile(on: host, of: definition.name, in: request.cluster) { own } else {
                try await newClaimFile(for: request, on: host, found)
            }
        let tags = initialTags(for: request)
        let release = HostRelease(definition, of: request.cluster, network: inventory.network)
        let values = [
            ("RECEIPT", try claimFile.line), ("TAGS", try tags.line),
            ("MISSING", inventory.toolsCheck(request.toolsCheck, for: definition.role)),
            ("ENCRYPTION", inventory.usesWireGuard ? "yes" : ""),
            ("CLEANER", release.script),
        ]
        let result = try await attempt(
            HostTemplates.claimScript, on: host, token: claimFile.token, NodeFootprint(definition.role).environment + values,
            timeout: Self.claimTimeout)
        if result.exitStatus == 77, let other = try HostSurvey("receipt \(result.text)").claimFile {
            throw HostReport.Finding.owned(other).refusal(of: host)
        }
        guard result.exitStatus == 0 else { throw result.failure(on: host, doing: "claiming it") }
        amendSurvey(of: host) { survey in
            survey.claimFile = claimFile
            survey.tags = tags
            survey.wireGuardKey = HostLines(result.text).first("wireguard-key").flatMap(WireGuardKey.init)
        }
        trackMark(of: release, on: host)
        if members[definition.name]?.address == nil || found.claimFile == nil { newMembers.insert(definition.name) }
        members[definition.name] = HostInventory.Member(
            definition: definition, host: host, address: claimFile.address, hostKey: claimFile.tags[Tag.hostKey])
        isPublished = false
        return MachineRecord(claimFile, at: host.address, isStopped: false)
    }

    /// Inspects the host just before it is claimed, because the preflight may be minutes old or may have been skipped.
    private func newClaimFile(for request: MachineRequest, on host: HostSpec, _ survey: HostSurvey) async throws -> HostClaimFile {
        if let other = survey.claimFile { throw HostReport.Finding.owned(other).refusal(of: host) }
        let inspection = try await inspect(host, survey, tools: inventory.toolsCheck(request.toolsCheck, for: request.role))
        let rules = HostRules(host: host, role: request.role, inventory: inventory, facts: inspection, architecture: memberArchitecture)
        if let error = rules.findings.first(where: { $0.severity == .error }) { throw error.refusal(of: host) }
        let pins = try await logins.endpoint(of: host, claimedKey: claimedKey(of: host)).acceptedFingerprints
        var tags = request.tags
        tags[Tag.hostKey] = inspection.hostKeys.first(where: pins.contains) ?? pins.first
        return HostClaimFile(
            cluster: request.cluster, machine: request.name, token: request.cluster.token(of: request.name),
            role: request.role,
            zone: request.zone, address: rules.clusterAddress ?? host.address, since: Date().formatted(.iso8601), tags: tags)
    }

    /// Stops Kubernetes and its pods, and keeps them stopped across reboots. The host stays on, since Slipway couldn't power it on again.
    public func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        guard let member = members[name], try await answers(member.host, as: name, in: cluster, doing: "stopping it") else { return }
        let host = member.host
        try await run(
            "lock_ours\nstop_node\nput \"$kept/stopped\" 644 yes", on: host, token: cluster.token(of: name),
            NodeFootprint(member.definition.role).environment, doing: "stopping it",
            timeout: .seconds(280))
        amendSurvey(of: host) { $0.isStopped = true }
    }

    /// Clears the stopped marker. Later steps start the services in order.
    public func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        let (host, claimFile) = try await claimed(name, in: cluster, doing: "starting it")
        try await run("lock_ours\nrm -f \"$kept/stopped\"\nsync \"$kept\"", on: host, token: claimFile.token, doing: "starting it")
        amendSurvey(of: host) { $0.isStopped = false }
        return MachineRecord(claimFile, at: host.address, isStopped: false)
    }

    public func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        var (host, claimFile) = try await claimed(name, in: cluster, doing: "tagging it")
        claimFile.tags.merge(tags) { _, new in new }
        try await run(
            "lock_ours\nput \"$receipt\" 644 \(try claimFile.line.shellQuoted)", on: host, token: claimFile.token, doing: "tagging it")
        amendSurvey(of: host) { [claimFile] in $0.claimFile = claimFile }
    }

    public func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) throws {
        throw SlipwayError(
            .refused, at: Address(.machine, name), doing: "resizing it", cause: "an existing host cannot be resized",
            hint: "list a larger host in its place")
    }

    /// Returns the machine's host and its freshly read claim file.
    private func claimed(_ name: String, in cluster: ClusterIdentity, doing: String) async throws -> (HostSpec, HostClaimFile) {
        if let host = try await host(of: name, in: cluster) {
            try await survey([host])
            _ = try surveys[host.address]?.get()
            if let claimFile = claimFile(on: host, of: name, in: cluster) { return (host, claimFile) }
        }
        throw SlipwayError(.failed, at: Address(.machine, name), doing: doing, cause: "no host is claimed as this machine")
    }

    /// Surveys the host now and returns true if it responds.
    /// - Returns: false if the host is unreachable and the user has given up on it.
    /// - Throws: `.unreachable` for any other unreachable host.
    func answers(_ host: HostSpec, as name: String, in cluster: ClusterIdentity, doing: String) async throws -> Bool {
        try await survey([host])
        guard case .failure(let error)? = surveys[host.address] else { return true }
        guard !isAbandoned(host) else { return false }
        throw SlipwayError(
            .unreachable, at: Address(.machine, name), doing: doing, cause: error.cause,
            hint: (error.hint.map { "\($0); " } ?? "")
                + "\(inventory.removal.adviceIfGone([host.address])), or delete the cluster with --forget-machines")
    }
}
