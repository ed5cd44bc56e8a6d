import ClusterModel
import Engine
import Operations
import PKI
import Planning

/// A command that a user runs on the cluster demo.
enum Command: Sendable, Equatable {
    case create, reconcile, stop, start, backup, upgrade
    /// - Parameters:
    ///   - ownKey: whether the user passes their own SSH key, for when no machine accepts the stored one.
    ///   - ownSpec: whether the user passes their spec file, for when no machine has the spec.
    case update(recovers: Bool = false, ownKey: Bool = false, ownSpec: Bool = false)
    case roll(RollSelection = .differing)
    case restore(backup: String? = nil)
    /// Starts a rotation of these keys, or finishes the one in progress.
    case rotate(Set<KeyRotation.Kind> = [])
    /// Sets the spec's release back to the one that the machines run.
    case keepRelease(KubernetesVersion?)
    /// - Parameter uid: the uid of a cluster whose state is lost.
    case delete(uid: String? = nil)

    /// The user's key, which all machines accept.
    static let key = SSHKeyPair()

    /// - Parameters:
    ///   - wanted: the spec to pass, or nil to use the stored one.
    ///   - skipsPodWait: whether the user passes `--skip-pod-wait`, if the command is an update, a roll or a rotation.
    ///   - preview: called with every plan before it is applied.
    @discardableResult
    func perform(
        _ context: OperationContext, spec wanted: Cluster?, skipsPodWait: Bool, yes: Bool = true, preview: @Sendable (Plan) -> Void
    ) async throws -> [OperationResult] {
        let name = "demo"
        var consents = Consents()
        if skipsPodWait { consents.skipsPodWait = true }
        switch self {
        case .create:
            guard let wanted else { return [] }
            return [try await CreateCluster(context)(wanted, yes: yes, preview: preview)]
        case .update(let recovers, let ownKey, _):
            var context = context
            if recovers {
                context.recovery = RecoveryRequest(
                    sshKey: ownKey ? Self.key.privateKeyFile : nil, places: [CloudLocation(.simulated)], mayStart: true)
            }
            return [try await UpdateCluster(context)(name, spec: wanted, yes: yes, consents: consents, preview: preview)]
        case .roll(let selection):
            let options = RollCluster.Options(selection: selection, consents: consents)
            return [try await RollCluster(context)(name, spec: wanted, options: options, yes: yes, preview: preview)]
        case .reconcile: return try await ReconcileCluster(context)(name, spec: wanted, yes: yes, preview: preview)
        case .stop: return [try await StopCluster(context)(name, yes: yes, preview: preview)]
        case .start: return [try await StartCluster(context)(name, yes: yes, preview: preview)]
        case .backup:
            if yes { _ = try await BackupCluster(context)(name) }
            return []
        case .restore(let backup): return try await RestoreCluster(context)(name, backup: backup, yes: yes, preview: preview)
        case .rotate(let kinds): return try await RotateCluster(context)(name, kinds, consents: consents, yes: yes, preview: preview)
        case .upgrade: return try await UpgradeCluster(context)(name, yes: yes, preview: preview)
        case .keepRelease(let release):
            var spec = try await Inspect(context).spec(name)
            spec.spec.kubernetesVersion = release
            if yes { _ = try await ReplaceSpec(context)(spec) }
            return []
        case .delete(let uid):
            return [try await DeleteCluster(context)(name, lostAt: CloudLocation(.simulated), uid: uid, yes: yes, preview: preview)]
        }
    }

    /// Returns the first command that the error's hints suggest. Nil means that the failed command should be repeated.
    /// - Parameter failed: the commands that have failed so far. A user who has decided to delete the cluster prefers advice on how to do
    ///   that, and one whose upgrade has failed prefers to go without it.
    static func advised(by error: any Error, after failed: [Command]) -> Command? {
        let all = suggestions(in: error)
        let preferred = all.first { command in
            switch command {
            case .delete: failed.last?.isDelete == true
            case .keepRelease: failed.contains(.upgrade)
            default: false
            }
        }
        return preferred ?? all.first
    }

    static func errors(in error: (any Error)?) -> [SlipwayError] {
        (error as? RunFailure)?.report.errors ?? [error as? SlipwayError].compactMap(\.self)
    }

    private static func suggestions(in error: any Error) -> [Command] {
        var commands: [Command] = []
        for hint in errors(in: error).compactMap(\.hint) {
            for match in hint.text.matches(
                of: /slipway ([a-z-]+) cluster demo((?: --?[a-z-]+(?: [A-Za-z0-9][^ ;,)]*)?)*)(?: kubernetesVersion=([0-9.]+))?/)
            {
                let words = match.2.split(separator: " ").map(String.init)
                func value(_ flag: String) -> String? { words.firstIndex(of: flag).flatMap { words.dropFirst($0 + 1).first } }
                switch match.1 {
                case "update":
                    commands.append(
                        .update(recovers: words.contains("--recover"), ownKey: words.contains("--ssh-key"), ownSpec: words.contains("-f")))
                case "rolling-update" where value("--role") == "worker" && words.contains("--force"):
                    commands.append(.roll(.every(of: .role(.worker))))
                case "rolling-update": commands.append(.roll(value("--machine").map { .machine($0) } ?? .differing))
                case "restore": commands.append(.restore(backup: value("--backup")))
                case "delete": commands.append(.delete(uid: value("--uid")))
                case "start": commands.append(.start)
                case "rotate": commands.append(.rotate(words.contains("--authorities") ? [.authorities] : []))
                case "upgrade": commands.append(.upgrade)
                case "set": if let release = match.3 { commands.append(.keepRelease(KubernetesVersion(String(release)))) }
                default: continue
                }
            }
        }
        return commands
    }
}
