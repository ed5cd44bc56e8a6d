public import ClusterModel

/// What a store that was put back from an older copy would take back from a cluster, and what an older program would. Keys, authorities,
/// machines and the files of a later release only go forward.
public enum StepsBack {
    private static let doing = "comparing the store with the cluster"

    /// - Parameter secrets: those of the store; nil where it has none.
    /// - Throws: `.refused` when the cluster has later ones, or machines that were made after the state.
    public static func check(_ state: ClusterState, secrets: SecretsMark?, seen: Observation) throws {
        // What is being deleted takes nothing in any more: that is to be ended, which needs nothing later.
        guard !state.deleting else { return }
        let later = seen.cloud.machines.filter { $0.status != .terminated && isLater($0, than: state) }.map(\.name).sorted()
        guard later.isEmpty else {
            throw SlipwayError(
                .refused, at: Address(.state, state.name), doing: doing,
                cause:
                    "the store has an older copy of the state: \(later.joined(separator: ", ")) "
                    + "\(later.count == 1 ? "was" : "were") created after it",
                hint: recovery(of: state.name, seen))
        }
        try checkHosts(state, seen: seen)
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

    /// An older copy does not list the hosts that came after it, so nobody has asked those. The control plane has counted them.
    private static func checkHosts(_ state: ClusterState, seen: Observation) throws {
        guard state.desired.spec.cloud.provider.traits.borrowsHosts else { return }
        let counted = try NetworkMarks.highWater(seen.cloud.network?.tags ?? [:], of: state.name)
        guard let pool = counted.filter({ $0.value > state.highWater[$0.key] ?? 0 }).keys.min() else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: doing,
            cause: "the store has an older copy of the state: pool \(pool) got a machine after it", hint: recovery(of: state.name))
    }

    /// An upgrade in place leaves no new machine to tell an older copy by. That copy would put an earlier etcd on a later one's data.
    /// - Parameter there: the release of the machine's binaries.
    /// - Throws: `.refused` when it is later than the state knows.
    public static func checkUpgrade(of machine: String, to there: KubernetesVersion?, state: ClusterState) throws {
        guard !state.desired.spec.cloud.provider.traits.makesMachines, let there,
            let known = state.machines[machine].flatMap(state.version(of:)), known < there
        else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: doing,
            cause: "the store has an older copy of the state: \(machine) was upgraded to Kubernetes \(there) after it",
            hint: recovery(of: state.name))
    }

    /// A switch of the issuer leaves no new machine either. That copy would have API servers refuse the tokens that pods have.
    /// - Throws: `.refused` when the machine's API server has settled on an issuer that the state does not know.
    public static func checkIssuers(of machine: String, _ facts: HostFacts?, state: ClusterState) throws {
        // Until then there are no tokens, and a recovery reads no issuers.
        guard state.etcd.isInitialised else { return }
        let known: [String] = state.issuerNote.accepted
        guard let issuer = facts?.settledIssuers.first(where: { !known.contains($0) }) else { return }
        throw SlipwayError(
            .refused, at: Address(.state, state.name), doing: doing,
            cause: "the store has an older copy of the state: \(machine) got the issuer \(issuer) after it",
            hint: recovery(of: state.name))
    }

    /// A machine that is gone and still listed was known once: its number is not above the highest.
    private static func isLater(_ machine: MachineRecord, than state: ClusterState) -> Bool {
        guard state.machines[machine.name] == nil, let pool = machine.tags[Tag.pool], let ordinal = StateRebuild.ordinal(machine.name)
        else {
            return false
        }
        return ordinal > state.highWater[pool] ?? 0
    }

    /// - Throws: `.refused` when the machine has later secrets than these. Without them nobody could read the cluster's Secrets any more.
    public static func check(_ secrets: SecretsMark, on machine: String, _ facts: HostFacts, cluster: String) throws {
        guard let there = facts.secrets, secrets.isBehind(there) else { return }
        throw olderSecrets(of: cluster, "\(machine) has the later ones", hint: recovery(of: cluster))
    }

    private static func olderSecrets(of cluster: String, _ sign: String, hint: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.secrets, cluster), doing: doing,
            cause: "the store has an older copy of the cluster's keys and certificate authorities: they were rotated since, and \(sign)",
            hint: hint)
    }

    /// - Parameter seen: nil where a machine has let the store's key in. After an exchange of that key none does.
    private static func recovery(of cluster: String, _ seen: Observation? = nil) -> String {
        let command = "slipway update cluster \(cluster) --recover"
        guard let hosts = seen?.hosts, !hosts.isEmpty, hosts.values.allSatisfy({ $0.facts == nil }) else {
            return "take what is newer from the cluster: \(command)"
        }
        return "take what is newer from the cluster, with the private key of one of access.sshPublicKeys: \(command) --ssh-key FILE"
    }

    // MARK: The program

    /// - Throws: `.refused` for a plan that delivers files, where a machine has those of a later release.
    public static func check(_ plan: Plan, seen: Observation) throws {
        guard plan.steps.contains(where: { $0.action.name == .installContent }) else { return }
        for (name, host) in seen.hosts.sorted(by: { $0.key < $1.key }) {
            if let facts = host.facts { try checkRelease(of: facts, on: name) }
        }
    }

    /// - Throws: `.refused` for a machine with files of a later release than this program's.
    public static func checkRelease(of facts: HostFacts, on machine: String) throws {
        guard let release = facts.release, SlipwayVersion.isOlder(than: release) else { return }
        throw SlipwayError(
            .refused, at: Address(.machine, machine), doing: "comparing releases of Slipway",
            cause: "the machine has files from Slipway \(release), and this is Slipway \(SlipwayVersion.text), which would downgrade them",
            hint: "install Slipway \(release) or a later release")
    }
}

extension HostFacts {
    /// Those that the state had noted when the machine got them. The last of several may be of a switch that was given up.
    var settledIssuers: [String] {
        let all: [String] = issuers ?? []
        return all.count > 1 ? Array(all.dropLast()) : all
    }
}

extension CloudObservation {
    /// Those that were exchanged last, by its network's tag; nil where none ever were.
    public var latestSecrets: SecretsMark? { network?.tags[Tag.secrets].flatMap(SecretsMark.init(text:)) }
}

extension ValidationReport {
    /// With what is to be done before anything else: until then the other remedies do not help.
    public func led(by error: SlipwayError) -> ValidationReport {
        let remedy = error.hint ?? ""
        let first = Problem(address: error.address.map { "\($0)" } ?? cluster, cause: error.cause, remedy: remedy)
        var report = replacingRemedies(with: remedy)
        report.isHealthy = false
        report.conditions.insert(Condition(name: "store", summary: "", problems: [first]), at: 0)
        return report
    }
}
