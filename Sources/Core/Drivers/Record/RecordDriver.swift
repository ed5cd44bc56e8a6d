public import ClusterModel

/// Performs the steps that change Slipway's own records: secrets, marks and the removal of a cluster's state.
public struct RecordDriver: Driver {
    private let cloud: any Cloud
    private let secretsCache: SecretsCache
    private let forget: @Sendable () async throws -> Void

    /// - Parameter forget: Removes the cluster's state and secrets from the store.
    public init(cloud: any Cloud, secretsCache: SecretsCache, forget: @escaping @Sendable () async throws -> Void) {
        self.cloud = cloud
        self.secretsCache = secretsCache
        self.forget = forget
    }

    public func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let state = await context.state()
        guard case .record(let action) = step.action else { throw step.wrongDriverError(to: .record) }
        switch action {
        case .ensureSecrets:
            return try await secretsCache.ensure(clusterName: state.name, now: context.run.now()) ? .changed : .unchanged
        case .markEtcd(let mark):
            try refuseStepBack(from: state.etcd, to: mark)
            if state.etcd != mark { try await context.record(.etcd(mark)) }
            // Also tag the network, so that the mark survives a lost state.
            if let tag = mark.tag { try await cloud.tagNetwork(state.identity, tags: [Tag.etcdMark: tag]) }
            return .changed
        case .useIssuer(let url):
            try await context.record(.issuers(state.issuerRecord.signing(as: url)))
            return .changed
        case .markDeleting:
            try await context.record(.deleting)
            return .changed
        case .forgetCluster:
            try await forget()
            return .changed
        }
    }

    /// Throws if the mark would move backwards. The state ignores such a mark, but the network's tag would accept it and allow etcd to be
    /// formed again.
    private func refuseStepBack(from current: EtcdMark, to mark: EtcdMark) throws {
        guard mark.isBehind(current) else { return }
        throw SlipwayError(
            .refused, doing: "marking etcd", cause: "the etcd status cannot go back from '\(current.tag ?? "")' to '\(mark.tag ?? "none")'",
            hint: "run the same command again to get a new plan")
    }
}
