/// Everything that was read before planning. One value, so that tests feed recorded ones.
public struct Observation: Codable, Sendable, Equatable {
    public var cloud: CloudObservation
    /// By machine name; running machines that could not be read have an entry that says why.
    public var hosts: [String: HostObservation]
    public var cluster: ClusterObservation

    public init(cloud: CloudObservation, hosts: [String: HostObservation] = [:], cluster: ClusterObservation = .unknown) {
        self.cloud = cloud
        self.hosts = hosts
        self.cluster = cluster
    }
}

/// What one machine says of itself.
public enum HostObservation: Codable, Sendable, Equatable {
    case unreachable(reason: String)
    case reached(HostFacts)

    public var facts: HostFacts? { if case .reached(let facts) = self { facts } else { nil } }
}

public struct HostFacts: Codable, Sendable, Equatable {
    /// Digest of the desired content that the machine was last given whole.
    public var specDigest: String?
    /// Delivered files that differ from what was delivered, or whose repair has not taken effect yet, sorted.
    public var damagedFiles: [String]
    /// Version of the Kubernetes binaries that were installed whole.
    public var binaries: KubernetesVersion?
    /// What came with them from other upstreams, for example `etcd 3.6.14`; nil where nothing does.
    public var companions: [String]?
    /// `active`, `inactive`, `failed`, ... by service; a service whose unit does not exist is absent.
    public var services: [NodeService: String]
    public var hasEtcdData: Bool
    /// The file is there that lets etcd start without data.
    public var isFormingEtcd: Bool
    public var bootID: String
    /// When the first of its certificates that Slipway issued expires, in seconds since 1970.
    public var certificatesUntil: Int?
    /// When the last of its certificates becomes valid, in seconds since 1970. Nil if all are valid by the machine's own clock.
    public var certificatesFrom: Int?
    /// The machine's clock, in seconds since 1970.
    public var time: Int?
    /// What its etcd member says; nil where none runs or it does not answer.
    public var etcd: EtcdFacts?
    /// Of the secrets that its content was made with; nil where an earlier release delivered it.
    public var secrets: SecretsMark?
    /// The release of Slipway that delivered its content; nil where an earlier one did that noted none.
    public var release: String?
    /// Digest of what it keeps for the day on which the state store is lost; nil where there is nothing or it is damaged.
    public var recoveryKit: String?
    /// How long ago its last copy of etcd's data was made, or the machine could begin to make any; nil where none are made.
    public var backupAge: Seconds?
    /// Since when its copies do not reach the bucket that they are for; nil where they do, or there is none.
    public var unsentBackupAge: Seconds?
    /// How much of the disk with its pods and images is used, in percent.
    public var diskUsed: Int?
    /// The issuers of tokens that its API server was given; the first one signs. Nil where it has none, or its unit is damaged.
    public var issuers: [String]?

    public init(
        specDigest: String?, damagedFiles: [String] = [], binaries: KubernetesVersion? = nil,
        companions: [String]? = nil, services: [NodeService: String],
        hasEtcdData: Bool = false, isFormingEtcd: Bool = false, bootID: String = "", certificatesUntil: Int? = nil, etcd: EtcdFacts? = nil,
        recoveryKit: String? = nil, backupAge: Seconds? = nil, unsentBackupAge: Seconds? = nil
    ) {
        self.specDigest = specDigest
        self.damagedFiles = damagedFiles
        self.binaries = binaries
        self.companions = companions
        self.services = services
        self.hasEtcdData = hasEtcdData
        self.isFormingEtcd = isFormingEtcd
        self.bootID = bootID
        self.certificatesUntil = certificatesUntil
        self.etcd = etcd
        self.recoveryKit = recoveryKit
        self.backupAge = backupAge
        self.unsentBackupAge = unsentBackupAge
    }
}

/// One etcd member's own view of its cluster.
public struct EtcdFacts: Codable, Sendable, Equatable {
    public struct Member: Codable, Sendable, Equatable {
        public var id: UInt64
        /// Empty until the member has started for the first time.
        public var name: String
        public var peerURLs: [String]
        public var isLearner: Bool

        public init(id: UInt64, name: String, peerURLs: [String] = [], isLearner: Bool = false) {
            self.id = id
            self.name = name
            self.peerURLs = peerURLs
            self.isLearner = isLearner
        }
    }

    /// The member that answered.
    public var id: UInt64
    /// Nil while there is none.
    public var leader: UInt64?
    /// Sorted by id. Empty when the member could not list them.
    public var members: [Member]
    /// Alarms and other complaints, as etcd words them, and what there is to say before it is full.
    public var errors: [String]

    /// Its list of members counts: a quorum is behind it.
    public var knowsMembers: Bool { leader != nil && !members.isEmpty }

    public init(id: UInt64, leader: UInt64?, members: [Member], errors: [String] = []) {
        self.id = id
        self.leader = leader
        self.members = members
        self.errors = errors
    }
}

public struct ClusterObservation: Codable, Sendable, Equatable {
    public var api: APIHealth
    /// Health of each control plane node's own API server, by machine name. Only a validation asks, and only those that run.
    public var controlPlane: [String: APIHealth]
    public var nodes: [NodeObservation]
    /// Digest of the manifests that were applied last.
    public var manifestsDigest: String?
    /// By name, the digest of each add-on that is there; empty for one whose installation was not finished. Nil when there is none.
    public var addons: [String: String]?
    /// Objects of add-ons that somebody has deleted, by add-on. Nil when there is none.
    public var lostObjects: [String: [String]]?
    /// By add-on, those whose controllers it may need to go in peace. Nil when there is none.
    public var addonNeeds: [String: [String]]?
    /// The workloads of each add-on that lack ready pods. Only a validation reads them.
    public var idleObjects: [String: [IdleObject]]?
    /// What the cluster's name service said. Nil when nobody asked.
    public var names: APIHealth?
    /// Nil when nobody asked.
    public var workload: Workload?

    /// Plan files that exist have the names that stand here.
    private enum CodingKeys: String, CodingKey {
        case api
        case controlPlane = "masters"
        case nodes, manifestsDigest, addons, lostObjects, addonNeeds, idleObjects, names, workload
    }

    public init(
        api: APIHealth, controlPlane: [String: APIHealth] = [:], nodes: [NodeObservation] = [], manifestsDigest: String? = nil,
        addons: [String: String]? = nil, lostObjects: [String: [String]]? = nil, names: APIHealth? = nil, workload: Workload? = nil
    ) {
        self.api = api
        self.controlPlane = controlPlane
        self.nodes = nodes
        self.manifestsDigest = manifestsDigest
        self.addons = addons
        self.lostObjects = lostObjects
        self.names = names
        self.workload = workload
    }

    public struct IdleObject: Codable, Sendable, Equatable {
        public var cause: String
        /// The arguments of the kubectl command that helps.
        public var command: String

        public init(cause: String, command: String) {
            self.cause = cause
            self.command = command
        }
    }

    /// What runs on the cluster, as far as a drain has to know.
    public struct Workload: Codable, Sendable, Equatable {
        public var pods: [PodObservation]
        public var budgets: [DisruptionBudget]
        /// Nil when there is none.
        public var boundVolumes: [BoundVolume]?

        public init(pods: [PodObservation], budgets: [DisruptionBudget], boundVolumes: [BoundVolume]? = nil) {
            self.pods = pods
            self.budgets = budgets
            self.boundVolumes = boundVolumes
        }
    }

    /// Nobody was asked.
    public static let unknown = ClusterObservation(api: APIHealth(status: .unreachable, details: ["not asked"]))
}
