import Bootstrap
public import ClusterModel
import Planning

/// Bootstraps etcd once per cluster, and changes its members one at a time.
public struct EtcdDriver: Driver {
    let login: MachineLogin
    let cloud: any Cloud
    let backup: RestoredBackup

    public init(login: MachineLogin, cloud: any Cloud, backup: RestoredBackup = RestoredBackup()) {
        self.login = login
        self.cloud = cloud
        self.backup = backup
    }

    public func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let state = await context.state()
        guard case .etcd(let action) = step.action else { throw step.wrongDriverError(to: .etcd) }
        switch action {
        case .formEtcd(let token, let names): return try await formAll(names, token: token, state: state, context: context)
        case .joinEtcd: return try await join(step.address.name, state: state, context: context)
        case .leaveEtcd: return try await leave(step.address.name, state: state, context: context)
        case .handOverEtcd: return try await handOver(step.address.name, state: state, context: context)
        case .restoreEtcd(let backup, let machine, let members):
            return try await restore(backup, onto: machine, members: members, state: state, context: context)
        }
    }

    private func formAll(_ names: [String], token: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        try await checkMark(.initialising(token: token, members: names), state: state, context: context)
        let members = try names.map { name in
            guard let address = state.machines[name]?.address else {
                throw SlipwayError(.failed, at: Address(.machine, name), doing: "forming etcd", cause: "its address is not known")
            }
            return EtcdFormation.Member(name: name, address: address)
        }
        if try await allHealthy(names, state: state), try await areAllMembers(names, state: state) {
            context.progress("all members are healthy already")
        } else {
            try await form(token: token, members: members, state: state, context: context)
        }
        // After this, no file on a host can start etcd as a new cluster.
        try await onAll(names, EtcdFormation.finishScript, state: state, doing: "removing etcd's bootstrap configuration")
        return .changed
    }

    /// Returns whether etcd has exactly these members. An earlier run may have formed it with more: three of five would look healthy, but
    /// lose quorum on the next failure.
    private func areAllMembers(_ names: [String], state: ClusterState) async throws -> Bool {
        guard let first = names.first else { return true }
        let listed = try await members(on: first, state: state)
        return Set(listed.map(\.name)) == Set(names)
    }

    /// The timeout for a write to the network's tag to become visible.
    static let tagTimeout = Duration.seconds(60)

    /// Checks that both the state and the network's tag still say that etcd is initialising. Waits if the tag is older, because the cloud
    /// may return stale values. An initialised tag is final, so it fails immediately.
    private func checkMark(_ expected: EtcdMark, state: ClusterState, context: StepContext) async throws {
        guard state.etcd == expected else { throw refusal(state.etcd, tag: try await tag(of: state)) }
        let seen = try await context.poll(every: .milliseconds(500), for: Self.tagTimeout) { lines -> EtcdMark? in
            let tag = try await tag(of: state)
            if tag == expected { return tag }
            if case .initialised = tag { return tag }
            lines.report("waiting for the network's tag to allow forming etcd")
            return nil
        }
        guard seen == expected else { throw refusal(state.etcd, tag: try await tag(of: state)) }
    }

    private func tag(of state: ClusterState) async throws -> EtcdMark? {
        try await cloud.tags(state.identity, machine: nil)?[Tag.etcdMark].flatMap(EtcdMark.init(tag:))
    }

    private func refusal(_ mark: EtcdMark, tag: EtcdMark?) -> SlipwayError {
        SlipwayError(
            .refused, doing: "forming etcd",
            cause: "the recorded etcd status does not allow it: state \(mark.tag ?? "none"), network \(tag?.tag ?? "none")",
            hint: "an etcd that was initialised is never formed again; run validate to see what is missing")
    }

    private func form(token: String, members: [EtcdFormation.Member], state: ClusterState, context: StepContext) async throws {
        let names = members.map(\.name)
        // Wipe an earlier attempt on all members together, because members from different attempts can't form a cluster.
        try await onAll(names, EtcdFormation.wipeScript, state: state, doing: "removing data from an unfinished etcd bootstrap")
        let archive = try archive(of: EtcdFormation.environment(token: token, members: members))
        context.progress("starting \(names.count) member\(names.count == 1 ? "" : "s")")
        try await onAll(names, Self.startScript, input: archive, state: state, doing: "starting etcd")
        let first = OneShotScript(ServiceStart.joinScript(NodeService.etcd.unit))
        let healthy = try await context.poll(every: .milliseconds(100), for: ServiceStart.timeout) { _ in
            try await allHealthy(names, joining: first.take(), state: state) ? true : nil
        }
        guard healthy == nil else { return }
        throw SlipwayError(
            .failed, doing: "forming etcd", cause: "not all members were healthy within \(ServiceStart.timeout)",
            hint: "\(state.log(of: .etcd, on: names.first ?? "")); then run the same command again",
            log: await login.unitLog(.etcd, on: names.first, state: state))
    }

    /// A script that installs the archive on standard input and starts etcd.
    static let startScript = HostScript(
        .deliverAndStartEtcd, "\(NodeDelivery.script().text) >/dev/null; \(ServiceStart.startScript([.etcd]).text)")

    func archive(of file: NodeFile) throws -> [UInt8] {
        try NodeDelivery.archive([
            DeliveredFile(
                path: file.path, mode: file.mode, owner: file.owner,
                bytes: file.content.bytes(secret: noSecret, certificate: noCertificate))
        ])
    }

    /// - Parameter joining: A script to run before the health check.
    func allHealthy(_ names: [String], joining: String = "", state: ClusterState) async throws -> Bool {
        try await withThrowingTaskGroup(of: Bool.self) { group in
            for name in names {
                group.addTask {
                    try await login.attempt(ServiceHealth.etcdScript.prefixed(with: joining), on: name, state: state, timeout: .seconds(30))
                        .exitStatus == 0
                }
            }
            return try await group.allSatisfy { $0 }
        }
    }

    func onAll(_ names: [String], _ script: HostScript, input: [UInt8] = [], state: ClusterState, doing: String) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for name in names {
                group.addTask { try await login.run(script, on: name, state: state, doing: doing, input: input) }
            }
            try await group.waitForAll()
        }
    }

    // The formation file refers to no secret.
    private var noSecret: (SecretReference) -> Secret { { _ in Secret([]) } }
    private var noCertificate: (String) -> Bootstrap.IssuedCertificate {
        { _ in Bootstrap.IssuedCertificate(certificate: "", key: Secret([])) }
    }
}
