public import ClusterModel

/// Keeps a stale copy of the store, or an older Slipway, from rolling a cluster back. Keys, authorities, machines and delivered files only
/// move forward.
public enum RollbackGuard {
    private static let doing = "comparing the store with the cluster"

    /// - Parameter secrets: The mark of the store's secrets, or nil if it has none.
    /// - Throws: `.refused` if the cluster has newer secrets, or machines that were created after the state was written.
    public static func check(_ state: ClusterState, secrets: SecretsMark?, seen: Observation) throws {
        // A cluster that is being deleted only needs the delete finished, which doesn't require a current state.
        guard !state.deleting else { return }
        let counted = try highWaterOfHosts(state, seen: seen)
        let later = seen.cloud.machines.filter { $0.status != .terminated && isLater($0, than: state, counted: counted) }.map(\.name)
            .sorted()
        guard later.isEmpty else {
            throw SlipwayError(
                .refused, at: Address(.state, state.name), doing: doing,
                cause:
                    "the store has an older copy of the state: \(later.joined(separator: ", ")) "
                    + "\(later.count == 1 ? "was" : "were") created after it",
                hint: recovery(of: state.name, seen))
        }
        try checkHosts(state, counted: counted)
        for (name, host) in seen.hosts.sorted(by: { $0.key < $1.key }) {
            try checkUpgrade(of: name, to: host.facts?.binaries, state: state)
            try checkIssuers(of: name, host.facts, state: state)
        }
        guard let secrets else { return }
        if let latest = seen.cloud.latestSecrets, secrets.isBehind(latest) {
            throw olderSecrets(of: state.name, "its network's tag names the later ones", hint: recovery(of: state.name, seen))
        }
        for (name, host) in seen.hosts.sorted(by: { $0.key < $1.key }) {
            if let facts = host.facts { try check(secrets, on: name, facts, cluster: state.name) }
        }
    }

    /// Returns the high-water marks that the control plane keeps on existing hosts. Empty on other clouds.
    private static func highWaterOfHosts(_ state: ClusterState, seen: Observation) throws -> [String: Int] {
        guard state.desired.spec.cloud.provider.traits.usesExistingHosts else { return [:] }
        return try NetworkMarks.highWater(seen.cloud.network?.tags ?? [:], of: state.name)
    }

    /// Compares the high-water marks on the control plane with the state's. A stale copy doesn't list newer hosts, so they were never
    /// contacted.
    private static func checkHosts(_ state: ClusterState, counted: [String: Int]) throws {
        guard let pool = counted.filter({ $0.value > state.highWater[$0.key] ?? 0 }).keys.min() else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: doing,
            cause: "the store has an older copy of the state: pool \(pool) got a machine after it", hint: recovery(of: state.name))
    }

    /// Detects a stale state after an in-place upgrade, which creates no new machine. That state would run an older etcd on newer data.
    /// - Parameter there: The release of the machine's binaries.
    /// - Throws: `.refused` if that release is newer than the one in the state.
    public static func checkUpgrade(of machine: String, to there: KubernetesVersion?, state: ClusterState) throws {
        guard !state.desired.spec.cloud.provider.traits.createsMachines, let there,
            let known = state.machines[machine].flatMap(state.version(of:)), known < there
        else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: doing,
            cause: "the store has an older copy of the state: \(machine) was upgraded to Kubernetes \(there) after it",
            hint: recovery(of: state.name))
    }

    /// Detects a stale state after an issuer switch, which creates no new machine. That state would make API servers reject the pods'
    /// tokens.
    /// - Throws: `.refused` if the machine's API server has settled on an issuer that isn't in the state.
    public static func checkIssuers(of machine: String, _ facts: HostFacts?, state: ClusterState) throws {
        // Before etcd is initialised there are no tokens, and a recovery reads no issuers. Workers have no API server.
        guard state.etcd.isInitialised, state.machines[machine]?.role != .worker else { return }
        let known: [String] = state.issuerRecord.accepted
        guard let issuer = facts?.settledIssuers.first(where: { !known.contains($0) }) else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: doing,
            cause: "the store has an older copy of the state: \(machine) got the issuer \(issuer) after it",
            hint: recovery(of: state.name))
    }

    /// Returns whether the machine is newer than the state. A deleted machine that the cloud still lists isn't above the high-water mark.
    private static func isLater(_ machine: MachineRecord, than state: ClusterState, counted: [String: Int]) -> Bool {
        guard state.machines[machine.name] == nil, let pool = machine.tags[Tag.pool], let ordinal = StateRebuild.ordinal(machine.name)
        else {
            return false
        }
        // An existing host can give itself any name. A real one is counted on the control plane before it is claimed.
        if machine.role == .worker, !counted.isEmpty, ordinal > counted[pool] ?? 0 { return false }
        return ordinal > state.highWater[pool] ?? 0
    }

    /// - Throws: `.refused` if the machine has newer secrets. Overwriting them would make the cluster's Secrets unreadable.
    public static func check(_ secrets: SecretsMark, on machine: String, _ facts: HostFacts, cluster: String) throws {
        guard let there = facts.secrets, secrets.isBehind(there) else { return }
        throw olderSecrets(of: cluster, "\(machine) has the later ones", hint: recovery(of: cluster))
    }

    private static func olderSecrets(of cluster: String, _ sign: String, hint: Advice) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.secrets, cluster), doing: doing,
            cause: "the store has an older copy of the cluster's keys and certificate authorities: they were rotated since, and \(sign)",
            hint: hint)
    }

    /// - Parameter seen: The observation, or nil if a machine accepted the store's SSH key. None does after that key was rotated.
    private static func recovery(of cluster: String, _ seen: Observation? = nil) -> Advice {
        let command: Advice = "\(slipway: "update cluster \(cluster) --recover")"
        guard let hosts = seen?.hosts, !hosts.isEmpty, hosts.values.allSatisfy({ $0.facts == nil }) else {
            return "recover the newer data from the cluster: \(command)"
        }
        return "recover the newer data from the cluster, with the private key of one of access.sshPublicKeys: \(command) --ssh-key FILE"
    }

    // MARK: Slipway releases

    /// - Throws: `.refused` if the plan delivers files and a machine has files from a newer Slipway.
    public static func check(_ plan: Plan, seen: Observation) throws {
        guard plan.steps.contains(where: { $0.action.name == .installContent }) else { return }
        for (name, host) in seen.hosts.sorted(by: { $0.key < $1.key }) {
            if let facts = host.facts { try checkRelease(of: facts, on: name) }
        }
    }

    /// - Throws: `.refused` if the machine has files from a newer Slipway.
    public static func checkRelease(of facts: HostFacts, on machine: String) throws {
        guard let release = facts.release, SlipwayVersion.isOlder(than: release) else { return }
        throw SlipwayError(
            .refused, at: Address(.machine, machine), doing: "comparing releases of Slipway",
            cause: "the machine has files from Slipway \(release), and this is Slipway \(SlipwayVersion.text), which would downgrade them",
            hint: "install Slipway \(release) or a later release")
    }
}

extension HostFacts {
    /// The issuers that the state had recorded when the machine got them. The last of several may be from an abandoned switch.
    var settledIssuers: [String] {
        let all: [String] = issuers ?? []
        return all.count > 1 ? Array(all.dropLast()) : all
    }
}

extension CloudObservation {
    /// The mark of the most recently rotated secrets, from the network's tag. Nil if they were never rotated.
    public var latestSecrets: SecretsMark? { network?.tags[Tag.secrets].flatMap(SecretsMark.init(text:)) }
}

extension ValidationReport {
    /// Returns a copy that lists this error first and uses its hint as every remedy, because no other remedy works until it is fixed.
    public func prefixed(by error: SlipwayError) -> ValidationReport {
        let remedy = error.hint ?? ""
        let first = Problem(address: error.address ?? Address(.cluster, cluster), cause: error.cause, remedy: remedy)
        var report = replacingRemedies { _, _ in remedy }
        report.isHealthy = false
        report.conditions.insert(Condition(name: .store, summary: "", problems: [first]), at: 0)
        return report
    }
}
