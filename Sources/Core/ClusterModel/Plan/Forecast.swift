/// The later stages of a command. Each is planned again when its turn comes.
public struct Forecast: Codable, Sendable, Equatable {
    /// The predicted steps, apart from those that the first stage has too. Nil if there are none.
    public var steps: [Step]?
    /// Machines that only the later stages disrupt.
    public var disruptions: [Disruption] = []
    /// Later work that can't be planned yet, each with the reason.
    public var unknown: [String] = []

    public init() {}
}

/// A machine that a plan takes out of service.
public struct Disruption: Codable, Sendable, Equatable {
    public var machine: String
    /// Any of `drain-node`, `stop-machine` and `delete-machine`, in the order of the plan.
    public var actions: [Action.Name]

    public init(machine: String, actions: [Action.Name]) {
        self.machine = machine
        self.actions = actions
    }
}

extension Plan {
    /// Every machine that the plan drains, stops or deletes, sorted by name.
    public var disruptions: [Disruption] {
        Dictionary(grouping: steps.filter { [.drainNode, .stopMachine, .deleteMachine].contains($0.action.name) }, by: \.address.name)
            .map { Disruption(machine: $0.key, actions: $0.value.map(\.action.name)) }
            .sorted { $0.machine < $1.machine }
    }

    /// The names of the machines or nodes that the plan applies this action to.
    public func targets(of action: Action.Name) -> Set<String> {
        Set(steps.lazy.filter { $0.action.name == action }.map(\.address.name))
    }

    /// Whether this stage or a later one has steps.
    public var hasWork: Bool { !isEmpty || forecast?.steps != nil }

    /// The plan with the steps of all its stages.
    public var withForecastSteps: Plan {
        var whole = self
        whole.steps += forecast?.steps ?? []
        return whole
    }

    /// Whether the plan takes the whole cluster down on purpose, so that draining nodes would be pointless.
    public var takesClusterDown: Bool { intent == .stop || intent == .delete || steps.contains { $0.action.name == .restoreEtcd } }
}

extension Step {
    /// The machine that a step on a machine, host, node, route or service belongs to. Services are named `MACHINE/PART`.
    public var machineName: String { address.machine }

    public enum PodEffect: Sendable {
        case announcesDrain, evicts, restarts, none
        /// The step ends the pods without evicting them.
        case terminates
    }

    /// The step's effect on the pods of its machine. The switch has no default, so every new action has to declare one.
    public var podEffect: PodEffect {
        switch action.name {
        case .cordonNode: .announcesDrain
        // `spreadDNS` runs after every drain, and evicts a pod only while another one is ready.
        case .drainNode, .admitNode, .spreadDNS: .evicts
        case .installContent: .restarts
        // A package may restart the container runtime.
        case .stopMachine, .deleteMachine, .deleteNode, .upgradePackages, .rebootMachine: .terminates
        case .stopServices:
            if case .machine(.stopServices(let services)) = action, services.contains(.kubelet) { .terminates } else { .none }
        // New binaries take effect when `installContent` or `startServices` restarts them.
        case .stageBinaries, .installBinaries, .startServices, .startEtcd, .connect, .storeRecoveryBundle, .ensureNetwork, .replacePolicies,
            .createMachine,
            .startMachine, .resizeMachine, .setRoute, .deleteRoute, .deleteNetwork, .deleteVolume, .publishIssuer, .withdrawIssuers,
            .formEtcd, .joinEtcd, .leaveEtcd, .handOverEtcd, .restoreEtcd, .waitForAPI, .applyManifests, .applyAddon, .removeAddon,
            .deleteKeptObjects, .applyRelease, .uninstallRelease, .disownRelease,
            .taintNode, .uncordonNode, .validateNode, .ensureSecrets, .markEtcd, .useIssuer, .markDeleting, .forgetCluster:
            .none
        }
    }

    public var terminatesPods: Bool { podEffect == .terminates }

    /// Whether only the API can tell if the step is needed.
    public var needsAPIToPlan: Bool { [.addon, .release, .manifests].contains(address.kind) }
}
