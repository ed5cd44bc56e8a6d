import Bootstrap
public import ClusterModel
import HostFiles
public import StateStore

/// The result of checking one thing that a cluster needs.
public struct SetupCheck: Encodable, Sendable {
    public enum Status: String, Encodable, Sendable { case ok, warning, failed }

    public var name: String
    public var status: Status
    public var detail: String
    public var remedy: Advice?

    public init(_ name: String, _ status: Status, _ detail: String, remedy: Advice? = nil) {
        self.name = name
        self.status = status
        self.detail = detail
        self.remedy = remedy
    }
}

/// Runs the checks that precede a create or an update, and reports all of their results. Takes no lock and changes nothing.
public struct CheckSetup: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// - Parameter isSample: whether the spec only stands for a cloud's defaults, and so is unrelated to any stored cluster.
    public func callAsFunction(_ spec: Cluster, isSample: Bool, key: SecretsKey, source: any AssetSource) async throws -> [SetupCheck] {
        var stored: ClusterState?
        var checks = [
            try await check("state") {
                try (context.store as? FileStateStore)?.checkWritable()
                let names = try await context.store.clusters()
                if !isSample, try await !CreateCluster(context).isNeeded(for: spec.name) {
                    stored = try await context.store.readState(spec.name)
                }
                return "\(context.store.location) has \(TerminalText.counted(names.count, "cluster"))"
            }
        ]
        let state = stored
        let keyCheck = try await check("key") {
            guard let state, try await context.secretsIfCreated(of: state, doing: "reading the secrets") != nil else {
                return try await BlockingWork.run { try key.check(cluster: spec.name) }
            }
            return "it opens the cluster's secrets"
        }
        checks.append(keyCheck)
        let cluster = try state.map { try spec.merged(with: $0.desired) } ?? spec
        let remote: [@Sendable () async throws -> [SetupCheck]] = [
            { try await checkCloud(cluster, isSample: isSample, state: state) },
            { [try await check("assets") { try await findAssets(cluster, in: source) }] },
        ]
        return checks + (try await remote.concurrentMap { try await $0() }).joined()
    }

    private func checkCloud(_ cluster: Cluster, isSample: Bool, state: ClusterState?) async throws -> [SetupCheck] {
        let traits = cluster.spec.cloud.provider.traits
        var advised = cluster
        // A sample's addresses are placeholders, which the user hasn't chosen.
        if isSample {
            advised.spec.access.api = []
            advised.spec.access.ssh = []
        }
        var warnings: [String] = []
        let result = try await check("cloud") {
            let cloud = try context.infrastructure(state?.place(towards: cluster) ?? cluster.spec.place).cloud
            var existing: Set<MachineKind> = []
            if let state { existing = try await context.existingKinds(of: state) }
            let shortages = try await cloud.preflight(cluster, existing: existing)
            warnings = try await cloud.warnings(on: advised) + shortages.warnings.map(\.text)
            if let state {
                _ = try await cloud.observe(stored: state)
            } else {
                let identity = ClusterIdentity(name: cluster.name, uid: context.run.randomHex(8))
                warnings += try await cloud.checks.checkPermissions(toCreate: cluster, as: identity)
            }
            let account = traits.hasAccounts ? try await cloud.checks.account() : nil
            return "the cluster can run on \(account ?? traits.title)"
        }
        return [result] + warnings.map { SetupCheck("cloud", .warning, $0) }
    }

    /// Asks each download server for the checksums of the release's binaries. Files on this computer are verified instead.
    private func findAssets(_ cluster: Cluster, in source: any AssetSource) async throws -> String {
        var spec = cluster.spec
        let version = if let wanted = spec.kubernetesVersion { wanted } else { try await source.defaultVersion() }
        let listed = try await source.versions(for: version)
        try listed?.checkSupported(for: version, in: source.name, pins: spec.components)
        spec.assets.record(listed, for: version)
        _ = try await NodeBinaries(for: .controlPlane, version, of: spec).all.concurrentMap { binary in
            if try await source.origin(of: binary) == nil { _ = try await source.binary(binary) }
        }
        return "\(source.name) has Kubernetes \(version)"
    }

    private func check(_ name: String, _ work: () async throws -> String) async throws -> SetupCheck {
        do {
            return SetupCheck(name, .ok, try await work())
        } catch let error as SlipwayError where !context.interrupt.isRequested {
            return SetupCheck(name, .failed, "\(error.doing): \(error.cause)", remedy: error.hint)
        }
    }
}
