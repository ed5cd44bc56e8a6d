/// All that a step can do, by the driver that applies it: a driver switches over its own without a default. In JSON an action
/// stands alone, with its values by label.
public enum Action: Codable, Sendable, Equatable {
    case cloud(CloudAction)
    case machine(MachineAction)
    case etcd(EtcdAction)
    case cluster(ClusterAction)
    case record(RecordAction)

    /// Names of actions, as they appear in step ids and plans.
    public enum Name: String, Codable, Sendable, CaseIterable {
        case ensureNetwork = "ensure-network"
        case createMachine = "create-machine"
        case startMachine = "start-machine"
        case stopMachine = "stop-machine"
        case deleteMachine = "delete-machine"
        case resizeMachine = "resize-machine"
        case setRoute = "set-route"
        case deleteRoute = "delete-route"
        case deleteNetwork = "delete-network"
        case deleteVolume = "delete-volume"
        case publishIssuer = "publish-issuer"
        case withdrawIssuers = "withdraw-issuers"
        case connect
        case stageBinaries = "stage-binaries"
        case installBinaries = "install-binaries"
        case installContent = "install-content"
        case keepRecoveryKit = "keep-recovery-kit"
        case startEtcd = "start-etcd"
        case startServices = "start-services"
        case stopServices = "stop-services"
        case formEtcd = "form-etcd"
        case joinEtcd = "join-etcd"
        case leaveEtcd = "leave-etcd"
        case handOverEtcd = "hand-over-etcd"
        case restoreEtcd = "restore-etcd"
        case waitForAPI = "wait-for-api"
        case applyManifests = "apply-manifests"
        case applyAddon = "apply-addon"
        case removeAddon = "remove-addon"
        case admitNode = "admit-node"
        case deleteNode = "delete-node"
        case taintNode = "taint-node"
        case cordonNode = "cordon-node"
        case drainNode = "drain-node"
        case uncordonNode = "uncordon-node"
        case validateNode = "validate-node"
        case ensureSecrets = "ensure-secrets"
        case markEtcd = "mark-etcd"
        case useIssuer = "use-issuer"
        case markDeleting = "mark-deleting"
        case forgetCluster = "forget-cluster"
    }

    /// Which driver applies it; limits on concurrency are per kind.
    public enum Kind: String, Codable, Sendable, CaseIterable {
        case cloud, machine, etcd, cluster, record
    }

    public var name: Name {
        switch self {
        case .cloud(let action): action.name
        case .machine(let action): action.name
        case .etcd(let action): action.name
        case .cluster(let action): action.name
        case .record(let action): action.name
        }
    }

    public var kind: Kind {
        switch self {
        case .cloud: .cloud
        case .machine: .machine
        case .etcd: .etcd
        case .cluster: .cluster
        case .record: .record
        }
    }

    /// True for what cannot be taken back.
    public var isIrreversible: Bool {
        switch name {
        case .deleteMachine, .deleteNetwork, .deleteVolume, .forgetCluster, .leaveEtcd, .restoreEtcd: true
        default: false
        }
    }
}

extension Action {
    public init(from decoder: any Decoder) throws {
        if let action = try Self.read(CloudAction.self, from: decoder) {
            self = .cloud(action)
        } else if let action = try Self.read(MachineAction.self, from: decoder) {
            self = .machine(action)
        } else if let action = try Self.read(EtcdAction.self, from: decoder) {
            self = .etcd(action)
        } else if let action = try Self.read(ClusterAction.self, from: decoder) {
            self = .cluster(action)
        } else if let action = try Self.read(RecordAction.self, from: decoder) {
            self = .record(action)
        } else {
            throw DecodingError.dataCorrupted(
                DecodingError.Context(
                    codingPath: decoder.codingPath, debugDescription: "This version of Slipway does not know this action."))
        }
    }

    /// Nil for what is no action of this kind.
    private static func read<Kind: Decodable>(_ kind: Kind.Type, from decoder: any Decoder) throws -> Kind? {
        do {
            return try Kind(from: decoder)
        } catch DecodingError.typeMismatch(let type, _) where type == kind {
            return nil
        }
    }

    public func encode(to encoder: any Encoder) throws {
        switch self {
        case .cloud(let action): try action.encode(to: encoder)
        case .machine(let action): try action.encode(to: encoder)
        case .etcd(let action): try action.encode(to: encoder)
        case .cluster(let action): try action.encode(to: encoder)
        case .record(let action): try action.encode(to: encoder)
        }
    }
}

/// What a cloud does.
public enum CloudAction: Codable, Sendable, Equatable {
    /// Makes the network or brings it up again.
    case ensureNetwork(cidr: IPv4CIDR?, podCIDR: IPv4CIDR, serviceCIDR: IPv4CIDR)
    case createMachine(design: MachineDesign)
    case startMachine
    /// Shuts it down in an orderly way; its disk stays.
    case stopMachine
    case deleteMachine
    /// Gives a stopped machine another size.
    case resizeMachine(instanceType: String)
    case setRoute(podCIDR: IPv4CIDR, machine: String)
    case deleteRoute(podCIDR: IPv4CIDR)
    case deleteNetwork
    /// A volume that was made for a claim, with its data.
    case deleteVolume
    /// Has AWS take the cluster's tokens: the issuer's documents with the present keys, and an identity provider.
    case publishIssuer(url: String)
    /// Removes the identity providers of these issuers, and the documents in these folders of buckets.
    case withdrawIssuers(providers: [String], stores: [String])

    var name: Action.Name {
        switch self {
        case .ensureNetwork: .ensureNetwork
        case .createMachine: .createMachine
        case .startMachine: .startMachine
        case .stopMachine: .stopMachine
        case .deleteMachine: .deleteMachine
        case .resizeMachine: .resizeMachine
        case .setRoute: .setRoute
        case .deleteRoute: .deleteRoute
        case .deleteNetwork: .deleteNetwork
        case .deleteVolume: .deleteVolume
        case .publishIssuer: .publishIssuer
        case .withdrawIssuers: .withdrawIssuers
        }
    }
}

/// What is done on a machine, over SSH.
public enum MachineAction: Codable, Sendable, Equatable {
    /// Waits for a verified login and checks what the machine's system has to offer.
    case connect
    /// Puts the binaries of the next release beside the running ones, and checks that they accept their flags.
    case stageBinaries(version: KubernetesVersion)
    /// Brings the Kubernetes binaries that the role needs.
    case installBinaries(version: KubernetesVersion)
    /// Brings files, certificates and units, and restarts what runs with changed ones.
    case installContent(specDigest: String)
    /// Brings what a successor needs when the state store is lost: the spec and the secrets, for root alone.
    case keepRecoveryKit(digest: String)
    /// Starts etcd if its data is there, and waits until the cluster's members have a quorum.
    case startEtcd
    /// Starts and enables units, and waits until each is healthy.
    case startServices(services: [NodeService])
    case stopServices(services: [NodeService])

    var name: Action.Name {
        switch self {
        case .connect: .connect
        case .stageBinaries: .stageBinaries
        case .installBinaries: .installBinaries
        case .installContent: .installContent
        case .keepRecoveryKit: .keepRecoveryKit
        case .startEtcd: .startEtcd
        case .startServices: .startServices
        case .stopServices: .stopServices
        }
    }
}

/// What concerns etcd's members.
public enum EtcdAction: Codable, Sendable, Equatable {
    /// Starts the initial members with a new cluster state and waits until all are healthy.
    case formEtcd(token: String, members: [String])
    /// Makes this machine's etcd a member: a learner first, promoted once it has caught up.
    case joinEtcd
    /// Takes this machine out of etcd's members, moves leadership off it first, and wipes its data where it can be reached.
    case leaveEtcd
    /// Moves leadership off this machine's etcd, which is about to be stopped, once the others have a quorum without it.
    case handOverEtcd
    /// Puts a copy of etcd's data in the place of all that the members have: on one machine, whose member is then the only one.
    case restoreEtcd(backup: String, machine: String, members: [String])

    var name: Action.Name {
        switch self {
        case .formEtcd: .formEtcd
        case .joinEtcd: .joinEtcd
        case .leaveEtcd: .leaveEtcd
        case .handOverEtcd: .handOverEtcd
        case .restoreEtcd: .restoreEtcd
        }
    }
}

/// What goes through the Kubernetes API.
public enum ClusterAction: Codable, Sendable, Equatable {
    case waitForAPI
    /// Roles and bindings that the cluster's own parts need.
    case applyManifests(digest: String)
    /// Installs an add-on, or brings it up to date, and waits until it serves.
    /// - Parameter version: the release of the API servers that it is made for; nil for the spec's.
    case applyAddon(digest: String, version: KubernetesVersion? = nil)
    /// Removes all that an add-on has brought.
    case removeAddon
    /// Waits for the node, gives it its pod range and labels, verifies it, and lifts its startup taint.
    case admitNode(design: NodeDesign)
    case deleteNode
    /// Asks the scheduler to prefer other nodes from now on.
    case taintNode
    /// Keeps new pods off the node, and notes on it which run did so.
    case cordonNode
    /// Evicts the node's pods within their budgets and waits until they are gone.
    case drainNode(options: DrainOptions)
    /// Takes back what `taintNode` and `cordonNode` did, and nothing that others did.
    case uncordonNode
    /// Waits until the control plane and this node with its machine are healthy, twice in a row.
    case validateNode

    var name: Action.Name {
        switch self {
        case .waitForAPI: .waitForAPI
        case .applyManifests: .applyManifests
        case .applyAddon: .applyAddon
        case .removeAddon: .removeAddon
        case .admitNode: .admitNode
        case .deleteNode: .deleteNode
        case .taintNode: .taintNode
        case .cordonNode: .cordonNode
        case .drainNode: .drainNode
        case .uncordonNode: .uncordonNode
        case .validateNode: .validateNode
        }
    }
}

/// What concerns Slipway's own records.
public enum RecordAction: Codable, Sendable, Equatable {
    /// Makes the secrets that do not exist yet, all at once.
    case ensureSecrets
    case markEtcd(mark: EtcdMark)
    /// Notes that every API server accepts this issuer: from then on they are to sign as it.
    case useIssuer(url: String)
    case markDeleting
    /// Removes state and secrets of the cluster from the store.
    case forgetCluster

    var name: Action.Name {
        switch self {
        case .ensureSecrets: .ensureSecrets
        case .markEtcd: .markEtcd
        case .useIssuer: .useIssuer
        case .markDeleting: .markDeleting
        case .forgetCluster: .forgetCluster
        }
    }
}
