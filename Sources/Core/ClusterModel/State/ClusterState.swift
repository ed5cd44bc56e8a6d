/// The stored state of a cluster: its identity, ownership, high-water marks and etcd marks. Its spec is unencrypted, and only
/// refers to logins and secret files. Everything else is read from the cloud and the machines on each run.
public struct ClusterState: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1

    public var formatVersion = ClusterState.currentFormatVersion
    /// An id generated with the cluster's first state. States with different lineages belong to different clusters.
    public var lineage: String
    /// A counter that increases by one with every change.
    public var serial: Int
    /// Eight lower-case hexadecimal digits, generated once. The names of links, namespaces and cgroups derive from it.
    public var uid: String
    /// The spec that the user last stored, with all defaults filled in.
    public var desired: Cluster
    public var etcd: EtcdMark
    @Boxed public var network: NetworkRecord?
    /// The machines by name. An entry is added before the machine is created, and removed after it is deleted.
    public var machines: MachineTable
    /// The highest ordinal ever assigned, by pool. It never decreases.
    public var highWater: [String: Int]
    /// True once deletion has begun. Only delete is allowed from then on.
    public var deleting: Bool
    /// The URL of the store that the cluster is being moved to. While it is set, only finishing the move is allowed.
    public var movingTo: String?
    /// The `CloudChecks.account` in which a run last saw the cluster. Nil before the first, and for clusters that an older Slipway created.
    public var account: String?
    /// Each pool's highest ordinal when an unfinished rolling update of all machines began. That update created any higher ordinals. A pool
    /// is removed once it has been updated in place.
    public var rolling: [String: Int]?
    /// The latest restore. It is cleared when the cluster matches its spec again.
    @Boxed public var restoring: RestoreRecord?
    /// The digest of the plan file that was started last, which may be resumed.
    public var begunPlan: String?
    /// The token issuers, or nil if the cluster never had a custom issuer.
    public var issuers: IssuerRecord?
    /// The user's hosts that have left the cluster, or nil if none has.
    public var formerHosts: [HostRecord]?
    /// The Helm releases whose entries left the spec with `managed: false`, as `NAMESPACE/NAME`. Sorted, or nil if there are none.
    public var unmanagedReleases: [String]?

    public init(lineage: String, uid: String, desired: Cluster) {
        self.lineage = lineage
        serial = 0
        self.uid = uid
        self.desired = desired
        etcd = .none
        network = nil
        machines = [:]
        highWater = [:]
        deleting = false
        // A new cluster has no tokens to keep valid, and a cluster whose state is rebuilt already signs as its spec says.
        issuers = TokenIssuer(desired.spec, uid: uid).map { IssuerRecord().signing(as: $0.url) }
    }

    public var name: String { desired.name }
    public var identity: ClusterIdentity { ClusterIdentity(name: name, uid: uid) }

    /// Returns the bastion for logging in to a machine, or nil if the machine is reached directly. Of two bastions it picks the older one,
    /// which stays until the newer one is ready.
    public func bastion(to machine: MachineEntry) -> MachineEntry? {
        guard machine.isNode, machine.accessAddress == nil, desired.spec.hasBastion else { return nil }
        return machines.bastions.filter { $0.loginAddress != nil }.min { $0.ordinal < $1.ordinal }
    }
}

/// A restore in progress. Running the command again resumes it.
public struct RestoreRecord: Codable, Sendable, Equatable {
    /// A unique id, because the same backup may be restored twice on purpose.
    public var id: String
    public var backup: String
    /// Whether etcd has served the backup's data. Once it has, the data is never restored a second time.
    public var isInPlace: Bool
    /// The cluster that the backup came from, if this cluster is a clone of it.
    public var from: String?

    public init(id: String, backup: String, isInPlace: Bool = false, from: String? = nil) {
        self.id = id
        self.backup = backup
        self.isInPlace = isInPlace
        self.from = from
    }

    /// A copy with `isInPlace` set.
    public var inPlace: RestoreRecord {
        var stored = self
        stored.isInPlace = true
        return stored
    }
}

/// The progress of etcd's initial bootstrap. It only moves forward.
public enum EtcdMark: Codable, Sendable, Equatable {
    case none
    /// These members may start with a new cluster state under this token. Until the next mark, their data may be wiped and formed again.
    case initialising(token: String, members: [String])
    /// All members have been healthy once. No member of this cluster may ever start with a new cluster state again.
    case initialised(token: String)

    /// Whether the bootstrap is complete. No API server starts before that.
    public var isInitialised: Bool { if case .initialised = self { true } else { false } }
}

public struct ClusterIdentity: Codable, Sendable, Hashable {
    public var name: String
    public var uid: String

    public init(name: String, uid: String) {
        self.name = name
        self.uid = uid
    }
}

/// A change to the state. The journal records and replays these.
public indirect enum StateChange: Codable, Sendable, Equatable {
    case desired(Cluster)
    case etcd(EtcdMark)
    case network(NetworkRecord?)
    /// The intent to create a machine, recorded before the cloud is called.
    case machineIntended(MachineEntry)
    case machineMade(name: String, providerID: String, address: IPv4Address, accessAddress: IPv4Address? = nil)
    /// A new host key is staged on the machine. Recorded before the key is activated. `key` is its public part.
    case hostKeyStaged(name: String, key: String)
    /// The machine was seen to serve only the staged key, which has this fingerprint.
    case hostKeyPinned(name: String, fingerprint: String)
    case machineResized(name: String, instanceType: String)
    /// The machine's node is about to accept pods for the first time.
    case machineServes(name: String)
    /// The machine is being upgraded to the spec's release. Recorded before its first binary is replaced, after which there is no rollback.
    case machineUpgrading(name: String)
    /// The machine was healthy with the new release.
    case machineUpgraded(name: String)
    case machineGone(name: String)
    /// The machine on a user's host is gone, or a host that had been removed is cleaned.
    case hostLeft(HostRecord)
    case deleting
    /// A move to another store begins. Nil cancels it.
    case moving(to: String?)
    case account(String)
    /// A rolling update of all machines begins with these high-water marks. Nil means that it finished or was abandoned.
    case rolling([String: Int]?)
    /// A restore begins, or its data is in place. Nil means that it finished.
    case restoring(RestoreRecord?)
    /// The plan file with this digest is about to be applied.
    case planBegun(String)
    case issuers(IssuerRecord)
}

extension StateChange {
    /// Returns the change that records a machine which the cloud has created or started.
    public static func machineMade(_ record: MachineRecord) -> StateChange {
        .machineMade(name: record.name, providerID: record.providerID, address: record.address, accessAddress: record.accessAddress)
    }
}

extension ClusterState {
    /// Returns the changes that bring the state in line with the cloud. An address changes when a machine is stopped and started outside
    /// Slipway. A type differs after a manual resize, or if the store is an older copy.
    public func drift(in cloud: CloudObservation) -> [StateChange] {
        cloud.machines.flatMap { record -> [StateChange] in
            guard let entry = machines[record.name], entry.providerID == record.providerID else { return [] }
            var changes: [StateChange] = []
            if record.status == .running, entry.address == record.address, entry.accessAddress != record.accessAddress {
                changes.append(.machineMade(record))
            }
            if record.status == .running || record.status == .stopped, entry.instanceType != record.instanceType {
                changes.append(.machineResized(name: record.name, instanceType: record.instanceType))
            }
            return changes
        }
    }

    /// Returns a copy with each machine's address and instance type as the cloud reports them.
    public func refreshed(by cloud: CloudObservation) -> ClusterState {
        var state = self
        for change in drift(in: cloud) { state.apply(change) }
        state.serial = serial
        return state
    }

    /// Returns the Kubernetes release of an existing machine.
    public func version(of entry: MachineEntry) -> KubernetesVersion? { entry.version ?? desired.spec.kubernetesVersion }

    /// The oldest release on the control plane, or nil once all of it has the spec's release. Workers and add-ons must not be newer.
    public var heldVersion: KubernetesVersion? {
        machines.controlPlane.compactMap(\.version).min()
    }

    /// The newest release on any node, as long as none of them has the spec's release. Nil once one has it.
    public var releaseBeforeUpgrade: KubernetesVersion? {
        let versions = machines.values.filter(\.isNode).map(\.version)
        return versions.contains(nil) ? nil : versions.compactMap(\.self).max()
    }

    /// The spec that the network is built for. A load balancer sends nothing to a zone that it lacks, so the network keeps a zone
    /// until its last control plane machine is gone.
    public func networkSpec(_ spec: ClusterSpec) -> ClusterSpec {
        var spec = spec
        let occupied = Set(machines.controlPlane.filter { $0.providerID != nil }.map(\.zone))
        spec.controlPlane.zones += occupied.subtracting(spec.controlPlane.zones).sorted()
        return spec
    }

    /// Whether any machine is not yet running the spec's release.
    public var isBetweenReleases: Bool { machines.values.contains { $0.version != nil || $0.isUpgrading == true } }

    /// Pins each machine's current release when the spec changes to another one. Only a rolling update upgrades machines.
    public mutating func keepVersions(before new: Cluster) {
        guard new.spec.kubernetesVersion != desired.spec.kubernetesVersion else { return }
        for (name, entry) in machines where entry.isNode {
            var version = version(of: entry)
            // A machine that wasn't created yet has nothing installed, so it must not get a newer release that the spec has withdrawn.
            if entry.providerID == nil, let wanted = new.spec.kubernetesVersion { version = version.map { min($0, wanted) } }
            machines[name]?.version = version == new.spec.kubernetesVersion ? nil : version
        }
    }

    /// The releases that were let go, including those that the spec still lists with `managed: false`.
    public var allUnmanagedReleases: [String] {
        (desired.spec.helmReleases ?? []).filter { $0.helm.managed == false }.map(\.releaseID) + (unmanagedReleases ?? [])
    }

    /// Returns `unmanagedReleases` as it is once this spec is stored.
    public func unmanagedReleases(following spec: ClusterSpec) -> [String] {
        Set(allUnmanagedReleases).subtracting((spec.helmReleases ?? []).map(\.releaseID)).sorted()
    }

    /// Applies a change. This is idempotent, except for the serial.
    public mutating func apply(_ change: StateChange) {
        serial += 1
        switch change {
        case .desired(let cluster):
            keepVersions(before: cluster)
            keepLogins(of: cluster)
            setInitialIssuer(as: cluster.spec)
            unmanagedReleases = unmanagedReleases(following: cluster.spec).nilIfEmpty
            desired = cluster
        case .etcd(let mark): if !mark.isBehind(etcd) { etcd = mark }
        case .network(let record): network = record
        case .machineIntended(let entry):
            machines[entry.name] = entry
            highWater[entry.pool] = max(highWater[entry.pool] ?? 0, entry.ordinal)
        case .machineMade(let name, let providerID, let address, let accessAddress):
            machines[name]?.providerID = providerID
            machines[name]?.address = address
            machines[name]?.accessAddress = accessAddress
            machines[name]?.formerInstanceType = nil
        case .hostKeyStaged(let name, let key): machines[name]?.hostKey = key
        case .hostKeyPinned(let name, let fingerprint): machines[name]?.hostKeyFingerprint = fingerprint
        case .machineResized(let name, let instanceType): machines[name]?.instanceType = instanceType
        case .machineServes(let name): machines[name]?.isNew = nil
        case .machineUpgrading(let name):
            machines[name]?.version = nil
            machines[name]?.isUpgrading = true
        case .machineUpgraded(let name): machines[name]?.isUpgrading = nil
        case .machineGone(let name): machines[name] = nil
        case .hostLeft(let record): keep(record)
        case .deleting: deleting = true
        case .moving(let store): movingTo = store
        case .account(let name): account = name
        case .rolling(let ordinals): rolling = ordinals
        case .restoring(let stored): restoring = stored
        case .planBegun(let digest): begunPlan = digest
        case .issuers(let stored): issuers = stored
        }
    }
}

extension EtcdMark {
    private var rank: Int {
        switch self {
        case .none: 0
        case .initialising: 1
        case .initialised: 2
        }
    }

    public func isBehind(_ other: EtcdMark) -> Bool { rank < other.rank }
}

extension EtcdMark {
    /// The mark as the value of the network's tag: `initialising TOKEN MEMBER,...` or `initialised TOKEN`. Nil for no mark.
    public var tag: String? {
        switch self {
        case .none: nil
        case .initialising(let token, let members): "initialising \(token) \(members.joined(separator: ","))"
        case .initialised(let token): "initialised \(token)"
        }
    }

    /// Parses a tag value. Returns nil if it is invalid.
    public init?(tag: String) {
        let parts = tag.split(separator: " ").map(String.init)
        switch (parts.first, parts.count) {
        case ("initialising", 3): self = .initialising(token: parts[1], members: parts[2].split(separator: ",").map(String.init))
        // Earlier releases wrote this when they started a half-created cluster that had no control plane machine.
        case ("initialising", 2): self = .initialising(token: parts[1], members: [])
        case ("initialised", 2): self = .initialised(token: parts[1])
        default: return nil
        }
    }
}

extension StateChange {
    /// A short description for logs.
    public var label: String {
        switch self {
        case .desired: "desired"
        case .etcd(let mark): "etcd \(mark.tag ?? "none")"
        case .network(let record): "network \(record?.id ?? "none")"
        case .machineIntended(let entry): "machineIntended \(entry.name)"
        case .machineMade(let name, _, _, _): "machineMade \(name)"
        case .hostKeyStaged(let name, _): "hostKeyStaged \(name)"
        case .hostKeyPinned(let name, _): "hostKeyPinned \(name)"
        case .machineResized(let name, let instanceType): "machineResized \(name) \(instanceType)"
        case .machineServes(let name): "machineServes \(name)"
        case .machineUpgrading(let name): "machineUpgrading \(name)"
        case .machineUpgraded(let name): "machineUpgraded \(name)"
        case .machineGone(let name): "machineGone \(name)"
        case .hostLeft(let record): "hostLeft \(record.machine.name) \(record.status.rawValue)"
        case .deleting: "deleting"
        case .moving(let store): "moving to \(store ?? "nowhere")"
        case .account(let name): "account \(name)"
        case .rolling(let ordinals): ordinals == nil ? "no roll of all" : "roll of all"
        case .restoring(let stored): stored.map { "restore \($0.id) of \($0.backup)" + ($0.isInPlace ? ", in place" : "") } ?? "no restore"
        case .planBegun(let digest): "planBegun \(digest.prefix(12))"
        case .issuers(let stored): "issuers \(stored.accepted.joined(separator: " "))"
        }
    }
}
