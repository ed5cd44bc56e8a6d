/// What Slipway remembers of one cluster: identity, ownership, high-water marks and the etcd marks.
/// Everything else is read from the cloud and the machines each time. Holds no secret.
public struct ClusterState: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1

    public var formatVersion = ClusterState.currentFormatVersion
    /// Made once with the cluster's first state; two states with different lineages are of different clusters.
    public var lineage: String
    /// Grows by one with every change applied.
    public var serial: Int
    /// Made once, eight lower-case hexadecimal digits. Names of links, namespaces and cgroups derive from it.
    public var uid: String
    /// The spec as its user last stored it, every default filled in.
    public var desired: Cluster
    public var etcd: EtcdMark
    public var network: NetworkRecord?
    /// By machine name. A machine enters before it is made and leaves when it is gone.
    public var machines: MachineTable
    /// The highest ordinal ever given out, by pool. Never shrinks.
    public var highWater: [String: Int]
    /// True from the moment a delete began; nothing but delete works then.
    public var deleting: Bool
    /// The URL of the store that the cluster is being moved to; nothing but the end of that move works then.
    public var movingTo: String?
    /// Where its machines were made, as `Cloud.account` has it. Nil until then, and for clusters of versions that did not note it.
    public var account: String?
    /// By pool the highest ordinal that a roll of all machines began with, until it is done: newer ones are its own. A pool that
    /// was changed in place is left out from then on.
    public var rolling: [String: Int]?
    /// The restore that was begun last, until the cluster is what its spec says again.
    public var restoring: RestoreNote?
    /// Digest of the plan file that was begun last: it may be resumed.
    public var begunPlan: String?
    /// Nil for a cluster that never named an issuer for its tokens.
    public var issuers: IssuerNote?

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
        // A new cluster has no tokens to keep valid, and one whose state is rebuilt signs as its spec says.
        issuers = TokenIssuer(desired.spec, uid: uid).map { IssuerNote().signing(as: $0.url) }
    }

    public var name: String { desired.name }
    public var identity: ClusterIdentity { ClusterIdentity(name: name, uid: uid) }

    /// The machine that logins to this one lead through; nil where it is reached directly. Of two bastions it is the older one,
    /// which stays until the other is ready.
    public func bastion(to machine: MachineEntry) -> MachineEntry? {
        guard machine.isNode, machine.accessAddress == nil, desired.spec.hasBastion else { return nil }
        return machines.bastions.filter { $0.loginAddress != nil }.min { $0.ordinal < $1.ordinal }
    }
}

/// A restore that was begun: run again, it goes on.
public struct RestoreNote: Codable, Sendable, Equatable {
    /// Its own. The same backup may be restored again on purpose.
    public var id: String
    public var backup: String
    /// Whether etcd has served the backup's data. From then on nothing puts it in place a second time.
    public var isInPlace: Bool
    /// The cluster whose backup it is, where this one becomes a copy of it.
    public var from: String?

    public init(id: String, backup: String, isInPlace: Bool = false, from: String? = nil) {
        self.id = id
        self.backup = backup
        self.isInPlace = isInPlace
        self.from = from
    }

    /// The same once etcd has served the data.
    public var inPlace: RestoreNote {
        var note = self
        note.isInPlace = true
        return note
    }
}

/// How far the cluster's etcd is from its first start. Only ever moves forward.
public enum EtcdMark: Codable, Sendable, Equatable {
    case none
    /// These members, under this token, may start with a new cluster state. Until the next mark their data may be
    /// wiped and formed again.
    case initialising(token: String, members: [String])
    /// All members were healthy once: no etcd of this cluster ever starts with a new cluster state again.
    case initialised(token: String)

    /// The second mark: no API server starts before it.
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

/// A change of the state: what the journal records and replays.
public enum StateChange: Codable, Sendable, Equatable {
    case desired(Cluster)
    case etcd(EtcdMark)
    case network(NetworkRecord?)
    /// The intent to make a machine, written before the cloud is asked.
    case machineIntended(MachineEntry)
    case machineMade(name: String, providerID: String, address: IPv4Address, accessAddress: IPv4Address? = nil)
    /// A host key of its own lies ready on the machine, written before it is activated: `key` is its public half.
    case hostKeyStaged(name: String, key: String)
    /// The machine was seen to serve that key and no other: `fingerprint` is of it.
    case hostKeyPinned(name: String, fingerprint: String)
    case machineResized(name: String, instanceType: String)
    /// Its node is about to be opened to pods for the first time.
    case machineServes(name: String)
    /// From now on it is to have the spec's release. Written before its first binary is replaced: from then on there is no way back.
    case machineUpgrading(name: String)
    /// It was healthy with that release.
    case machineUpgraded(name: String)
    case machineGone(name: String)
    case deleting
    /// Nil takes the announcement back.
    case moving(to: String?)
    case account(String)
    /// A roll of all machines begins with these high-water marks. Nil: it is done, or given up.
    case rolling([String: Int]?)
    /// A restore begins, or its data is in place. Nil: it is done.
    case restoring(RestoreNote?)
    /// The plan file of this digest is about to be applied.
    case planBegun(String)
    case issuers(IssuerNote)
}

extension StateChange {
    /// What the cloud says of a machine that it has made or started.
    public static func machineMade(_ record: MachineRecord) -> StateChange {
        .machineMade(name: record.name, providerID: record.providerID, address: record.address, accessAddress: record.accessAddress)
    }
}

extension ClusterState {
    /// What the cloud says of machines and the state has not noted. One that others stopped and started has another address. One that was
    /// resized by hand, or after this copy of the store was taken, has another size.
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

    /// The same with every machine's address and size as the cloud has them.
    public func refreshed(by cloud: CloudObservation) -> ClusterState {
        var state = self
        for change in drift(in: cloud) { state.apply(change) }
        state.serial = serial
        return state
    }

    /// Of a machine that is there.
    public func version(of entry: MachineEntry) -> KubernetesVersion? { entry.version ?? desired.spec.kubernetesVersion }

    /// The oldest release that the control plane still has; nil once all of it has the spec's. Neither workers nor add-ons may be ahead of it.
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

    /// Whether some machine does not serve with the spec's release yet.
    public var isBetweenReleases: Bool { machines.values.contains { $0.version != nil || $0.isUpgrading == true } }

    /// What a machine has stays when the spec names another release: only a rolling update changes that.
    public mutating func keepVersions(before new: Cluster) {
        guard new.spec.kubernetesVersion != desired.spec.kubernetesVersion else { return }
        for (name, entry) in machines where entry.isNode {
            var version = version(of: entry)
            // Nothing was installed on one that was only intended: a release that is withdrawn must not come with it.
            if entry.providerID == nil, let wanted = new.spec.kubernetesVersion { version = version.map { min($0, wanted) } }
            machines[name]?.version = version == new.spec.kubernetesVersion ? nil : version
        }
    }

    /// Applies one change. Applying the same change twice is the same as once, but for the serial.
    public mutating func apply(_ change: StateChange) {
        serial += 1
        switch change {
        case .desired(let cluster):
            keepVersions(before: cluster)
            keepLogins(of: cluster)
            signFromTheStart(as: cluster.spec)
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
        case .hostKeyStaged(let name, let key): machines[name]?.hostKey = key
        case .hostKeyPinned(let name, let fingerprint): machines[name]?.hostKeyFingerprint = fingerprint
        case .machineResized(let name, let instanceType): machines[name]?.instanceType = instanceType
        case .machineServes(let name): machines[name]?.isNew = nil
        case .machineUpgrading(let name):
            machines[name]?.version = nil
            machines[name]?.isUpgrading = true
        case .machineUpgraded(let name): machines[name]?.isUpgrading = nil
        case .machineGone(let name): machines[name] = nil
        case .deleting: deleting = true
        case .moving(let store): movingTo = store
        case .account(let name): account = name
        case .rolling(let ordinals): rolling = ordinals
        case .restoring(let note): restoring = note
        case .planBegun(let digest): begunPlan = digest
        case .issuers(let note): issuers = note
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
    /// The mark as the tag on the network: `initialising TOKEN MEMBER,...` or `initialised TOKEN`. Nil for no mark.
    public var tag: String? {
        switch self {
        case .none: nil
        case .initialising(let token, let members): "initialising \(token) \(members.joined(separator: ","))"
        case .initialised(let token): "initialised \(token)"
        }
    }

    /// Nil when the text is no mark.
    public init?(tag: String) {
        let parts = tag.split(separator: " ").map(String.init)
        switch (parts.first, parts.count) {
        case ("initialising", 3): self = .initialising(token: parts[1], members: parts[2].split(separator: ",").map(String.init))
        case ("initialised", 2): self = .initialised(token: parts[1])
        default: return nil
        }
    }
}

extension StateChange {
    /// Short, for a log.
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
        case .deleting: "deleting"
        case .moving(let store): "moving to \(store ?? "nowhere")"
        case .account(let name): "account \(name)"
        case .rolling(let ordinals): ordinals == nil ? "no roll of all" : "roll of all"
        case .restoring(let note): note.map { "restore \($0.id) of \($0.backup)" + ($0.isInPlace ? ", in place" : "") } ?? "no restore"
        case .planBegun(let digest): "planBegun \(digest.prefix(12))"
        case .issuers(let note): "issuers \(note.accepted.joined(separator: " "))"
        }
    }
}
