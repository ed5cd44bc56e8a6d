public import ClusterModel

/// The operations that were begun on a cluster and not finished. `validate`, `status` and the keeper all take them from here.
public struct UnfinishedWork: Sendable {
    public struct Item: Sendable {
        /// For example `an upgrade`.
        public var title: String
        /// Nil if a health check has its own finding about the machines concerned.
        var warning: (cause: String, remedy: Advice)?
    }

    private let state: ClusterState
    private let isRotating: Bool
    private let upgradeTarget: KubernetesVersion?
    private let lastRoll: RollRequest?
    private let movesVolumes: Bool

    /// The last three parameters come from the notes. Without them, the list still has everything that leaves machines half changed.
    public init(
        _ state: ClusterState, isRotating: Bool, upgradeTarget: KubernetesVersion? = nil, lastRoll: RollRequest? = nil,
        movesVolumes: Bool = false
    ) {
        self.state = state
        self.isRotating = isRotating
        self.upgradeTarget = upgradeTarget
        self.lastRoll = lastRoll
        self.movesVolumes = movesVolumes
    }

    public var items: [Item] {
        var items: [Item] = []
        func add(_ title: String, cause: String? = nil, _ command: Advice, lead: String = "finish it") {
            items.append(Item(title: title, warning: (cause ?? "\(title) didn't finish", "\(lead): \(command)")))
        }
        if state.deleting { add("a delete", command("delete")) }
        if let store = state.movingTo { add("a move of the state", "\(slipway: "state move \(state.name) --to \(store)")") }
        if state.restoring != nil { add("a restore", command("restore")) }
        if isRotating {
            add("a rotation of keys", cause: "a rotation didn't finish, so the old keys are still valid", rollCommand("rotate"))
        }
        if !state.etcd.isInitialised { items.append(Item(title: "a create")) }
        if let upgradeTarget {
            add("an upgrade", cause: "the upgrade to Kubernetes \(upgradeTarget) didn't finish", rollCommand("upgrade"))
        } else if state.isBetweenReleases {
            items.append(Item(title: "an upgrade"))
        }
        guard !isRotating, state.rolling != nil else { return items }
        // Earlier releases didn't record whether the update was limited to a pool or a role.
        let known = commandFinishingRoll(after: nil)
        add(
            "a rolling update", cause: "a forced rolling update didn't finish", known ?? rollCommand("rolling-update", ["--all"]),
            lead: known == nil ? "run the same command again; or, for the rest of the whole cluster" : "finish it")
        return items
    }

    private func command(_ verb: String, _ options: [String] = []) -> Advice {
        "\(slipway: "\(verb) cluster \(state.name) \(words: options) --yes")"
    }

    /// Without `--move-volumes`, the command would be refused while a moving pod is down. Flags that lose data are never suggested.
    private func rollCommand(_ verb: String, _ options: [String] = []) -> Advice {
        command(verb, options + (movesVolumes ? [Plan.Consent.moveVolumes.rawValue] : []))
    }

    public var commandFinishingReconcile: Advice { rollCommand("reconcile") }

    /// Returns the command that finishes an interrupted replacement of machines, or nil if there is none or its options are unknown.
    /// - Parameter unfinished: The kind of the last run, if it was killed or interrupted.
    public func commandFinishingRoll(after unfinished: String?) -> Advice? {
        if isRotating, state.rolling != nil { return rollCommand("rotate") }
        switch unfinished {
        case "reconcile": return commandFinishingReconcile
        // Without a target, the same command would go on to the next release.
        case "upgrade": return upgradeTarget == nil ? nil : rollCommand("upgrade")
        default: break
        }
        // The state marks a forced update until it is finished or abandoned.
        guard let lastRoll, lastRoll.isForced == (state.rolling != nil) else { return nil }
        guard lastRoll.isForced || unfinished == "rolling-update" else { return nil }
        if let machine = lastRoll.machine, state.machines[machine] == nil { return nil }
        return rollCommand("rolling-update", lastRoll.options)
    }
}
