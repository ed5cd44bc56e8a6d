import Bootstrap
import ClusterModel

/// What must be true of one machine after the steps that a command applied to it.
struct MachinePromise: Sendable {
    /// `.terminated` also stands for a machine that the cloud no longer lists.
    var status: MachineRecord.Status?
    var instanceType: String?
    var release: KubernetesVersion?
    var specDigest: String?
    var services: Set<NodeService> = []
    var isRebooted = false
    var node: DesiredNode?
    var isNodeDeleted = false

    /// A broken promise, and the kind of command that can still keep it.
    struct Gap: Sendable {
        enum Remedy { case roll, update, patch, deleteByHand }

        var machine: String
        var cause: String
        var remedy: Remedy
    }

    /// Returns the promises by machine name. A later step overrides an earlier one.
    static func all(of steps: [Step]) -> [String: MachinePromise] {
        var all: [String: MachinePromise] = [:]
        for step in steps {
            var promise: MachinePromise {
                get { all[step.machineName] ?? MachinePromise() }
                set { all[step.machineName] = newValue }
            }
            switch step.action {
            case .cloud(.createMachine(let definition)):
                // The cloud chooses a spot instance's type from a list, and a host has the size that it has.
                let hasSize = definition.market != .spot && definition.host == nil
                promise = MachinePromise(status: .running, instanceType: hasSize ? definition.instanceType : nil)
            case .cloud(.startMachine): promise.status = .running
            case .cloud(.stopMachine):
                promise.status = .stopped
                promise.services = []
                promise.node = nil
            case .cloud(.deleteMachine): promise = MachinePromise(status: .terminated, isNodeDeleted: promise.isNodeDeleted)
            case .cloud(.resizeMachine(let instanceType)): promise.instanceType = instanceType
            case .machine(.installBinaries(let version)): promise.release = version
            case .machine(.installContent(let digest)): promise.specDigest = digest
            case .machine(.startServices(let services)): promise.services.formUnion(services)
            case .machine(.stopServices(let services)):
                promise.services.subtract(services)
                if services.contains(.kubelet) { promise.node = nil }
            case .machine(.rebootMachine): promise.isRebooted = true
            case .cluster(.admitNode(let definition)):
                promise.node = definition
                promise.isNodeDeleted = false
            case .cluster(.deleteNode):
                promise.node = nil
                promise.isNodeDeleted = true
            case .etcd(.leaveEtcd): promise.services = []
            case .etcd(.restoreEtcd):
                // A restore stops the control plane and brings back older nodes.
                for name in Array(all.keys) {
                    all[name]?.services = []
                    all[name]?.node = nil
                    all[name]?.isNodeDeleted = false
                }
            // An observation has no packages, so this step compares them with the plan itself.
            case .machine(.upgradePackages): break
            // These prepare for a step above.
            case .machine(.connect), .machine(.stageBinaries), .machine(.startEtcd), .etcd(.formEtcd), .etcd(.joinEtcd),
                .etcd(.handOverEtcd), .cluster(.waitForAPI), .cluster(.taintNode), .cluster(.cordonNode), .cluster(.drainNode),
                .cluster(.uncordonNode), .cluster(.validateNode):
                break
            // These change something other than what a machine runs.
            case .cloud(.ensureNetwork), .cloud(.replacePolicies), .cloud(.setRoute), .cloud(.deleteRoute), .cloud(.deleteNetwork),
                .cloud(.deleteVolume),
                .cloud(.publishIssuer), .cloud(.withdrawIssuers), .machine(.storeRecoveryBundle), .cluster(.applyManifests),
                .cluster(.applyAddon), .cluster(.removeAddon), .cluster(.deleteKeptObjects), .cluster(.applyRelease),
                .cluster(.uninstallRelease), .cluster(.disownRelease), .cluster(.spreadDNS), .record:
                break
            }
        }
        return all
    }

    /// Whether checking the promise takes a login or the API, besides the cloud.
    var needsInspection: Bool { isNodeDeleted || needsFacts || node != nil }

    /// Whether checking the promise takes a login.
    var needsFacts: Bool { status != .stopped && (release != nil || specDigest != nil || !services.isEmpty || isRebooted) }

    /// Returns the first difference between the promise and what was observed.
    /// - Parameters:
    ///   - expectsReady: false if nodes are only ready once the user has installed a network.
    ///   - currentDigest: the digest of the machine's content by now. A plan's digest may predate the secrets or an issuer.
    func gap(
        of name: String, record: MachineRecord?, host: HostObservation?, node seen: NodeObservation?, api: APIHealth, expectsReady: Bool,
        currentDigest: () throws -> String?
    ) rethrows -> Gap? {
        func gap(_ cause: String, _ remedy: Gap.Remedy = .update) -> Gap { Gap(machine: name, cause: cause, remedy: remedy) }
        let actual = record?.status ?? .terminated
        if status == .terminated, actual != .terminated { return gap("still exists", .deleteByHand) }
        if let status, actual != status {
            return gap(actual == .terminated ? "no longer exists" : "is \(actual.rawValue), not \(status.rawValue)")
        }
        if status == .terminated { return isNodeDeleted && seen != nil ? gap("is deleted, but its node is still registered") : nil }
        if let instanceType, let record, record.instanceType != instanceType {
            return gap("has the instance type \(record.instanceType), not \(instanceType)", .roll)
        }
        if needsFacts {
            guard let facts = host?.facts else {
                if case .unreachable(let reason)? = host { return gap("doesn't respond (\(reason))") }
                return gap("isn't running")
            }
            if let release, facts.binaries != release {
                return gap("has \(facts.binaries.map { "Kubernetes \($0)" } ?? "incomplete binaries"), not \(release)", .roll)
            }
            if let specDigest, facts.specDigest != specDigest, try facts.specDigest == nil || facts.specDigest != currentDigest() {
                return gap("doesn't have the new settings")
            }
            // Not every machine has a unit for every service of its role.
            let down = services.filter { facts.services[$0] ?? .active != .active }.map(\.rawValue).sorted()
            if !down.isEmpty { return gap("doesn't run \(down.joined(separator: ", "))") }
            if isRebooted, facts.needsReboot == true { return gap("still needs a reboot", .patch) }
        }
        guard var node else { return nil }
        // The plan couldn't know which of a spot pool's types would have capacity.
        if let record, seen?.labels[DesiredNodes.instanceTypeLabel] == record.instanceType {
            node.labels[DesiredNodes.instanceTypeLabel] = record.instanceType
        }
        guard let seen else { return gap(api.status == .ready ? "has no node" : "can't be checked, because the API isn't ready") }
        guard seen.isAdmitted, seen.isReady || !expectsReady else { return gap("has a node that isn't ready") }
        let hasLabels = node.labels.allSatisfy { seen.labels[$0.key] == $0.value } && node.staleLabels(on: seen).isEmpty
        let hasTaints = node.taints.allSatisfy(seen.taints.contains) && node.staleTaints(on: seen).isEmpty
        return hasLabels && hasTaints ? nil : gap("has a node without the new \(hasLabels ? "taints" : "labels")")
    }
}
