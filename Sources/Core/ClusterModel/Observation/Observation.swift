/// Everything that was read before planning. It is a single value, so that tests can supply recorded observations.
public struct Observation: Codable, Sendable, Equatable {
    public var cloud: CloudObservation
    /// The observations by machine name. A running machine that couldn't be read has an entry with the reason.
    public var hosts: [String: HostObservation]
    public var cluster: ClusterObservation

    public init(cloud: CloudObservation, hosts: [String: HostObservation] = [:], cluster: ClusterObservation = .unknown) {
        self.cloud = cloud
        self.hosts = hosts
        self.cluster = cluster
    }
}

/// The result of inspecting one machine.
public enum HostObservation: Codable, Sendable, Equatable {
    case unreachable(reason: LoginFailure)
    case reached(HostFacts)

    public var facts: HostFacts? { if case .reached(let facts) = self { facts } else { nil } }
}

public struct HostFacts: Codable, Sendable, Equatable {
    /// The digest of the last desired content that was installed completely.
    public var specDigest: String?
    /// Installed files that were modified, or whose repair hasn't taken effect yet, sorted.
    public var damagedFiles: [String]
    /// The version of the Kubernetes binaries that were installed completely.
    public var binaries: KubernetesVersion?
    /// The components installed with the binaries, for example `etcd 3.6.14`. Nil if there are none.
    public var companions: [String]?
    /// The systemd state of each service, such as `active` or `failed`. Services without a unit are omitted.
    public var services: [NodeService: ServiceState]
    public var hasEtcdData: Bool
    /// Whether the marker file exists that allows etcd to start without data.
    public var isFormingEtcd: Bool
    public var bootID: String
    /// The earliest expiry of the certificates that Slipway issued, in seconds since 1970.
    public var certificatesUntil: Int?
    /// When the last of its certificates becomes valid, in seconds since 1970. Nil if all are valid by the machine's own clock.
    public var certificatesFrom: Int?
    /// The machine's clock, in seconds since 1970.
    public var time: Int?
    /// The status of the machine's etcd member, or nil if none runs or it doesn't respond.
    public var etcd: EtcdFacts?
    /// The version of the secrets that the content was rendered with. Nil if an older Slipway installed it.
    public var secrets: SecretsMark?
    /// The Slipway release that installed the content. Nil for older releases, which didn't record it.
    public var release: String?
    /// The digest of the machine's recovery bundle, or nil if the bundle is missing or damaged.
    public var recoveryDigest: String?
    /// The time since the last etcd backup, or since backups became possible if there is none yet. Nil if the machine takes no backups.
    public var backupAge: Seconds?
    /// How long backups have failed to reach their bucket. Nil if uploads work, or if there is no bucket.
    public var unsentBackupAge: Seconds?
    /// The usage of the disk that holds pods and images, in percent.
    public var diskUsed: Int?
    /// True if installed updates take effect only after a reboot.
    public var needsReboot: Bool?
    /// The API server's token issuers, the signing one first. Nil if there is no API server, or if its unit is damaged.
    public var issuers: [String]?
    /// The user's settings that were last applied completely, with digests in place of long texts. Nil if there are none.
    public var settings: [String: String]?

    private enum CodingKeys: String, CodingKey {
        case specDigest, damagedFiles, binaries, companions, services, hasEtcdData, isFormingEtcd, bootID, certificatesUntil
        case certificatesFrom, time, etcd, secrets, release, backupAge, unsentBackupAge, diskUsed, needsReboot, issuers, settings
        case recoveryDigest = "recoveryKit"
    }

    public init(
        specDigest: String?, damagedFiles: [String] = [], binaries: KubernetesVersion? = nil,
        companions: [String]? = nil, services: [NodeService: ServiceState],
        hasEtcdData: Bool = false, isFormingEtcd: Bool = false, bootID: String = "", certificatesUntil: Int? = nil, etcd: EtcdFacts? = nil,
        recoveryDigest: String? = nil, backupAge: Seconds? = nil, unsentBackupAge: Seconds? = nil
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
        self.recoveryDigest = recoveryDigest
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

    /// The id of the member that responded.
    public var id: UInt64
    /// The id of the leader, or nil if there is none.
    public var leader: UInt64?
    /// The members, sorted by id. Empty if the member couldn't list them.
    public var members: [Member]
    /// Alarms and other errors in etcd's own words, plus a warning if the database is nearly full.
    public var errors: [String]

    /// Whether the member list is backed by a quorum, and can therefore be trusted.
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
    /// Set if `api` is unreachable only from this computer.
    @Transient public var blockedAPI: BlockedAPI?
    /// The health of each running control plane node's API server, by machine name. Only validation reads it.
    public var controlPlane: [String: APIHealth]
    public var nodes: [NodeObservation]
    /// Digest of the manifests that were applied last.
    public var manifestsDigest: String?
    /// The digest of each installed add-on, by name. The digest is empty if installation didn't finish. Nil if there are no add-ons.
    public var addons: [String: String]?
    /// Add-on objects that were deleted outside Slipway, by add-on. Nil if there are none.
    public var lostObjects: [String: [String]]?
    /// For each add-on, the add-ons whose controllers it may need for a clean removal. Nil if there are none.
    public var addonNeeds: [String: [String]]?
    /// The workloads of each add-on that lack ready pods. Only a validation reads them.
    public var idleObjects: [String: [IdleObject]]?
    /// The objects of each add-on that were edited outside Slipway. Only a validation and a reset read them.
    public var editedObjects: [String: [EditedObject]]?
    /// The add-ons whose cloud token differs from this command's, or nil if there are none. Only a plan reads them.
    public var outdatedTokens: [String]?
    /// The machines that were down when an add-on's images were copied, by add-on. Nil if there are none.
    public var machinesWithoutImages: [String: [String]]?
    /// The objects that left each add-on and were kept. Nil if there are none.
    public var keptObjects: [String: [KeptObject]]?
    /// The newest revision of each Helm release, by `NAMESPACE/NAME`. Nil if there are none. Only a plan and a validation read them.
    public var helmReleases: [String: HelmRevision]?
    /// Why the Helm releases couldn't be read, if they couldn't.
    public var helmFailure: String?
    /// The volumes that each machine hasn't taken over from its host's former nodes. Only a plan and a validation read them.
    public var waitingVolumes: [String: [WaitingVolume]]?
    /// Where the DNS pods run, or nil if there are fewer than two.
    public var dnsPlacement: DNSPlacement?
    /// Whether the DNS add-on's Deployment was edited to have no pods.
    @Transient public var isDNSScaledToZero: Bool?
    /// The health of the cluster's DNS, or nil if it wasn't checked.
    public var names: APIHealth?
    /// The pods, budgets and volumes, or nil if they weren't read.
    public var workload: Workload?

    /// These keys are used in existing plan files, and must not change.
    private enum CodingKeys: String, CodingKey {
        case api
        case controlPlane = "masters"
        case nodes, manifestsDigest, addons, lostObjects, addonNeeds, idleObjects, editedObjects, outdatedTokens, dnsPlacement, names,
            workload, machinesWithoutImages, keptObjects, helmReleases, helmFailure, waitingVolumes
    }

    public init(
        api: APIHealth, controlPlane: [String: APIHealth] = [:], nodes: [NodeObservation] = [], manifestsDigest: String? = nil,
        addons: [String: String]? = nil, names: APIHealth? = nil, workload: Workload? = nil
    ) {
        self.api = api
        self.controlPlane = controlPlane
        self.nodes = nodes
        self.manifestsDigest = manifestsDigest
        self.addons = addons
        self.names = names
        self.workload = workload
    }

    public struct IdleObject: Codable, Sendable, Equatable {
        public var cause: String
        /// The arguments of a kubectl command for troubleshooting.
        public var command: String

        public init(cause: String, command: String) {
            self.cause = cause
            self.command = command
        }
    }

    public struct KeptObject: Codable, Sendable, Equatable {
        public var title: String
        /// Whether it is a custom resource, as opposed to an object that is known to hold data.
        public var isCustom: Bool

        public init(title: String, isCustom: Bool) {
            self.title = title
            self.isCustom = isCustom
        }
    }

    public struct EditedObject: Codable, Sendable, Equatable {
        public var title: String
        /// The edited fields, for example `.data.Corefile (kubectl-edit)`. Never their values, which may be secret.
        public var fields: [String]

        public init(title: String, fields: [String]) {
            self.title = title
            self.fields = fields
        }

        /// The first few fields, for display.
        public var summary: String { TerminalText.listed(fields, atMost: 4) }
    }

    public struct DNSPlacement: Codable, Sendable, Equatable {
        /// The node that runs all of the pods, or nil if they are spread.
        public var sharedNode: String?
        /// Whether the pods share a node, are ready, and another node can take one.
        public var canSpread: Bool

        public init(sharedNode: String?, canSpread: Bool) {
            self.sharedNode = sharedNode
            self.canSpread = canSpread
        }
    }

    /// The parts of the cluster's workload that matter for a drain.
    public struct Workload: Codable, Sendable, Equatable {
        public var pods: [PodObservation]
        public var budgets: [DisruptionBudget]
        /// The volumes that are tied to certain nodes, or nil if there are none.
        public var boundVolumes: [BoundVolume]?

        public init(pods: [PodObservation], budgets: [DisruptionBudget], boundVolumes: [BoundVolume]? = nil) {
            self.pods = pods
            self.budgets = budgets
            self.boundVolumes = boundVolumes
        }
    }

    /// The observation of a cluster whose API wasn't queried.
    public static let unknown = ClusterObservation(api: APIHealth(status: .unreachable, details: ["not asked"]))
}
