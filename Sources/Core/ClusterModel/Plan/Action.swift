/// The operation of a step. Actions are grouped by driver, so that each driver can switch over its own exhaustively. In JSON, an action is
/// encoded without its group.
public indirect enum Action: Codable, Sendable, Equatable {
    case cloud(CloudAction)
    case machine(MachineAction)
    case etcd(EtcdAction)
    case cluster(ClusterAction)
    case record(RecordAction)

    /// Names of actions, as they appear in step ids and plans.
    public enum Name: String, Codable, Sendable, CaseIterable {
        case ensureNetwork = "ensure-network"
        case replacePolicies = "replace-policies"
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
        case storeRecoveryBundle = "keep-recovery-kit"
        case startEtcd = "start-etcd"
        case startServices = "start-services"
        case stopServices = "stop-services"
        case upgradePackages = "upgrade-packages"
        case rebootMachine = "reboot-machine"
        case formEtcd = "form-etcd"
        case joinEtcd = "join-etcd"
        case leaveEtcd = "leave-etcd"
        case handOverEtcd = "hand-over-etcd"
        case restoreEtcd = "restore-etcd"
        case waitForAPI = "wait-for-api"
        case applyManifests = "apply-manifests"
        case applyAddon = "apply-addon"
        case removeAddon = "remove-addon"
        case deleteKeptObjects = "delete-kept-objects"
        case applyRelease = "apply-release"
        case uninstallRelease = "uninstall-release"
        case disownRelease = "disown-release"
        case spreadDNS = "spread-dns"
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

    /// The driver that applies an action. Concurrency limits are per kind.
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

    /// Whether the action can't be undone.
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

    /// Decodes an action of this kind, or returns nil if the action is of another kind.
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

/// Actions on cloud resources.
public enum CloudAction: Codable, Sendable, Equatable {
    /// Creates the network, or brings it up again.
    case ensureNetwork(cidr: IPv4CIDR?, podCIDR: IPv4CIDR, serviceCIDR: IPv4CIDR)
    /// Replaces the machines' policies from another release. `ensureNetwork` only adds to them, because add-ons may still need them.
    case replacePolicies
    case createMachine(definition: DesiredMachine)
    case startMachine
    /// Shuts the machine down gracefully and keeps its disk.
    case stopMachine
    case deleteMachine
    /// Changes the instance type of a stopped machine.
    case resizeMachine(instanceType: String)
    case setRoute(podCIDR: IPv4CIDR, machine: String)
    case deleteRoute(podCIDR: IPv4CIDR)
    case deleteNetwork
    /// Deletes the volume of a persistent volume claim, and its data.
    case deleteVolume
    /// Makes AWS accept the cluster's tokens, by publishing the issuer's documents with the current keys and creating an identity provider.
    case publishIssuer(url: String)
    /// Removes the identity providers of these issuers, and the documents in these bucket folders.
    case withdrawIssuers(providers: [String], stores: [String])

    private enum CreateMachineCodingKeys: String, CodingKey {
        case definition = "design"
    }

    var name: Action.Name {
        switch self {
        case .ensureNetwork: .ensureNetwork
        case .replacePolicies: .replacePolicies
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

/// Actions on a machine, over SSH.
public enum MachineAction: Codable, Sendable, Equatable {
    /// Waits for a verified login, and checks that the operating system meets the requirements.
    case connect
    /// Installs the binaries of the next release next to the running ones, and checks that they accept their flags.
    case stageBinaries(version: KubernetesVersion)
    /// Installs the Kubernetes binaries that the role needs.
    case installBinaries(version: KubernetesVersion)
    /// Installs files, certificates and units, and restarts the services that are affected by changes.
    case installContent(specDigest: String)
    /// Stores the recovery bundle, readable only by root. It has the spec and the secrets, in case the state store is lost.
    case storeRecoveryBundle(digest: String)
    /// Starts etcd if its data is there, and waits until the cluster's members have a quorum.
    case startEtcd
    /// Starts and enables units, and waits until each is healthy.
    case startServices(services: [NodeService])
    case stopServices(services: [NodeService])
    /// Upgrades the operating system's packages.
    /// - Parameter versions: the version that each package must at least have afterwards.
    case upgradePackages(versions: [String: String]? = nil)
    /// Reboots the machine if an update needs it, and waits for the new boot.
    case rebootMachine

    private enum CodingKeys: String, CodingKey {
        case connect, stageBinaries, installBinaries, installContent, startEtcd, startServices, stopServices, upgradePackages, rebootMachine
        case storeRecoveryBundle = "keepRecoveryKit"
    }

    var name: Action.Name {
        switch self {
        case .connect: .connect
        case .stageBinaries: .stageBinaries
        case .installBinaries: .installBinaries
        case .installContent: .installContent
        case .storeRecoveryBundle: .storeRecoveryBundle
        case .startEtcd: .startEtcd
        case .startServices: .startServices
        case .stopServices: .stopServices
        case .upgradePackages: .upgradePackages
        case .rebootMachine: .rebootMachine
        }
    }
}

/// Actions on etcd's membership.
public enum EtcdAction: Codable, Sendable, Equatable {
    /// Starts the initial members with a new cluster state and waits until all are healthy.
    case formEtcd(token: String, members: [String])
    /// Adds this machine to etcd as a learner, and promotes it once it has caught up.
    case joinEtcd
    /// Moves leadership off this machine, removes it from etcd, and wipes its data if it is reachable.
    case leaveEtcd
    /// Moves leadership off this machine before its etcd is stopped, once the other members have a quorum without it.
    case handOverEtcd
    /// Replaces the data of all members with a backup. It is restored on one machine, which becomes the only member.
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

/// Actions through the Kubernetes API.
public enum ClusterAction: Codable, Sendable, Equatable {
    case waitForAPI
    /// Applies the roles and bindings that the cluster's own components need.
    case applyManifests(digest: String)
    /// Installs or updates an add-on, and waits until it is ready.
    /// - Parameter version: the API server release to render it for, or nil for the spec's release.
    /// - Parameter resets: true to undo edits to its objects, even if it is installed already.
    case applyAddon(digest: String, version: KubernetesVersion? = nil, resets: Bool? = nil)
    /// Removes all objects of an add-on.
    case removeAddon
    /// Deletes objects that left an add-on earlier, and were kept then.
    case deleteKeptObjects
    /// Installs, upgrades or adopts a Helm release.
    /// - Parameter revision: the release's newest revision during planning, or nil if it had none.
    case applyRelease(digest: String, revision: Int?, change: ReleaseChange)
    case uninstallRelease(revision: Int)
    /// Stops managing a Helm release, and leaves it installed.
    case disownRelease
    /// Moves one DNS pod if all of them share a node and another node can take it.
    case spreadDNS
    /// Waits for the node, sets its pod range and labels, verifies it, and removes its startup taint.
    case admitNode(definition: DesiredNode)
    case deleteNode
    /// Makes the scheduler prefer other nodes.
    case taintNode
    /// Keeps new pods off the node, and records on the node which run did so.
    case cordonNode
    /// Evicts the node's pods within their disruption budgets, and waits until they are deleted.
    case drainNode(options: DrainOptions)
    /// Reverts `taintNode` and `cordonNode`. Taints and cordons set by others stay.
    case uncordonNode
    /// Waits until the control plane, this node and its machine are healthy twice in a row.
    case validateNode

    private enum AdmitNodeCodingKeys: String, CodingKey {
        case definition = "design"
    }

    var name: Action.Name {
        switch self {
        case .waitForAPI: .waitForAPI
        case .applyManifests: .applyManifests
        case .applyAddon: .applyAddon
        case .removeAddon: .removeAddon
        case .deleteKeptObjects: .deleteKeptObjects
        case .applyRelease: .applyRelease
        case .uninstallRelease: .uninstallRelease
        case .disownRelease: .disownRelease
        case .spreadDNS: .spreadDNS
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

/// What `applyRelease` does to a Helm release.
public enum ReleaseChange: String, Codable, Sendable {
    case install, upgrade, adopt
}

/// Actions on Slipway's own state and secrets.
public enum RecordAction: Codable, Sendable, Equatable {
    /// Creates all missing secrets at once.
    case ensureSecrets
    case markEtcd(mark: EtcdMark)
    /// Records that every API server accepts this issuer, so that they can start signing as it.
    case useIssuer(url: String)
    case markDeleting
    /// Removes the cluster's state and secrets from the store.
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
