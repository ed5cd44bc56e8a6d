import Bootstrap
public import ClusterModel
import Foundation
public import Planning

/// Performs the steps on nodes, and applies the objects that every cluster has.
public struct ClusterDriver: Driver {
    let api: APIConnection
    let machines: MachineLogin
    /// The cloud whose load balancers route to the machines, or nil if there are none.
    let cloud: (any Cloud)?
    /// The run ID that is written on cordoned nodes.
    let runID: String
    /// Serializes cordons, so that two nodes can't each count the other as available.
    let cordons = WorkQueue()
    let watch = NodeWatch()
    /// The guard for applications, or nil if the user has waived it.
    let applications: ApplicationGuard?
    package var evictionOrder = EvictionOrder()
    package var absent = AbsentMachines()
    /// The workers that the plan drains and removes without a replacement.
    package var surplusWorkers: Set<String> = []
    /// The plan's moves, by the node that they leave.
    package var volumeMoves: [String: [VolumeMove]] = [:]
    let copies = WorkQueue()
    /// The check for stopped kubelets, or nil if the run has no observation to compare them with.
    let kubelets: KubeletCheck?
    /// The user's options, for the evictions that a taint needs.
    package var consents = Consents()
    /// Nil if the plan may not set aside webhooks that are down.
    let webhooks: WebhookGate?
    private let podNetwork = PodNetworkCheck()
    /// Returns the problems of the control plane and of one machine.
    let problems: @Sendable (_ machine: String) async throws -> [String]
    let blockers: DrainCheck

    /// Finds out why the pods of a machine wouldn't come back after a drain.
    public typealias DrainCheck = @Sendable (_ machine: String, ClusterState) async throws -> [ValidationReport.Problem]

    /// The timeout for an API server to respond, and for a node to register and become ready.
    static let readyTimeout: Duration = .seconds(300)
    /// The timeout for pods that are pulling images, which allows for a slow connection.
    static let pullTimeout: Duration = .seconds(900)
    /// The timeout for a kubelet to register its node. Kubelet registers only at startup, so it needs a restart if the Node object was
    /// deleted.
    private static let registrationTimeout: Duration = .seconds(20)

    package init(
        api: APIConnection, machines: MachineLogin, cloud: (any Cloud)? = nil, runID: String = "run",
        applications: ApplicationGuard?, kubelets: KubeletCheck?, webhooks: WebhookGate?,
        problems: @escaping @Sendable (_ machine: String) async throws -> [String], blockers: @escaping DrainCheck
    ) {
        self.api = api
        self.machines = machines
        self.cloud = cloud
        self.runID = runID
        self.applications = applications
        self.kubelets = kubelets
        self.webhooks = webhooks
        self.problems = problems
        self.blockers = blockers
    }

    public func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let state = await context.state()
        let cluster = try await api.access(state)
        guard case .cluster(let action) = step.action else { throw step.wrongDriverError(to: .cluster) }
        let name = step.address.name

        switch action {
        case .waitForAPI:
            try await waitForAPI(cluster, state: state, context: context)
            try await webhooks?.open(for: .nodes, in: cluster, state: state, context: context)
            return .changed
        case .applyManifests(let digest):
            return try await applyManifests(withDigest: digest, state: state, cluster: cluster, context: context)
        case .applyAddon, .removeAddon, .deleteKeptObjects, .applyRelease, .uninstallRelease, .disownRelease:
            throw step.wrongDriverError(to: .cluster)
        case .spreadDNS:
            return try await DNSPods.spread(state: state, cluster: cluster, context: context)
        case .admitNode(let planned):
            let definition = withActualInstanceType(planned, of: name, state: state)
            return try await admit(name, definition, cluster: cluster, context: context)
        case .deleteNode:
            return try await deleteNode(name, state: state, cluster: cluster, context: context)
        case .taintNode:
            return try await taint(name, cluster: cluster, context: context)
        case .cordonNode:
            return try await cordon(step, state: state, cluster: cluster, context: context)
        case .drainNode(let options):
            return try await drain(name, options, state: state, cluster: cluster, context: context)
        case .uncordonNode:
            // The cordon is what makes a later run come here, so it goes last.
            await MoveRollout.takeBackUnfinished(try await wait(on: name, context))
            return try await uncordon(name, cluster: cluster, context: context)
        case .validateNode:
            return try await validate(name, state: state, cluster: cluster, context: context)
        }
    }

    private func applyManifests(
        withDigest digest: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        // A plan that was made without the API couldn't see this, and a needless write might meet a webhook that is down.
        let record = try await cluster.get(path: ClusterManifests.recordPath)
        guard ClusterManifests.digest(in: record, cluster: state.identity) != digest else { return .unchanged }

        if state.restoring != nil {
            try await webhooks?.open(for: .everything, in: cluster, state: state, context: context)
        }
        for object in try NodeContents.manifests(state) {
            try await cluster.apply(object)
        }
        return .changed
    }

    private func deleteNode(
        _ name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        absent.markRemoved(name)
        try await settleMoves(from: name, isRemoved: true, cluster: cluster, context: context)
        if let handover = VolumeHandover(of: name, state: state, cluster: cluster, login: machines) {
            try await handover.recordVolumes(isReachable: !absent.isDown(name), context: context)
        }

        try await cluster.deleteNode(name)
        // No kubelet is left to terminate these pods. Kubernetes takes a minute to notice, and Services route to them until then.
        for pod in try await cluster.pods(onNode: name) {
            try await cluster.deletePod(pod)
        }
        return .changed
    }

    private func waitForAPI(_ cluster: any ClusterAccess, state: ClusterState, context: StepContext) async throws {
        let lines = ProgressOnChange(context.progress)
        let ready = try await context.run.poll(every: .milliseconds(250), for: ClusterDriver.readyTimeout) {
            let health = await cluster.health()
            if health.status == .ready {
                return true
            }
            lines.report(health.progress)
            return nil
        }
        guard ready == nil else { return }

        let health = await cluster.health()
        let doing = "waiting for the API to be ready"
        let servers = health.status == .unreachable ? await serversBehindEndpoint(state) : []
        if let blocked = await APIPathCheck(api: api, login: machines).blockedAPI(on: servers, state: state) {
            throw blocked.error(at: nil, doing: doing, code: .failed)
        }

        let controlPlaneNode = state.machines.controlPlane.map(\.name).min()
        throw SlipwayError(
            .failed, doing: doing, cause: health.details.joined(separator: "; "),
            hint: state.log(of: .apiserver, on: controlPlaneNode ?? "MACHINE"),
            log: await machines.unitLog(.apiserver, on: controlPlaneNode, state: state))
    }

    /// Leaves out the machines that a load balancer doesn't route to, because then the fault isn't this computer's.
    private func serversBehindEndpoint(_ state: ClusterState) async -> [MachineEntry] {
        let all = state.machines.controlPlane
        guard !state.desired.spec.cloud.provider.traits.proxiesAPILocally, let balancers = cloud?.loadBalancerService else { return all }

        let routed = try? await all.concurrentMap { machine -> MachineEntry? in
            let isRouted = try await balancers.endpointRoutes(state.identity, to: machine.name)
            return isRouted ? machine : nil
        }
        return (routed ?? []).compactMap(\.self)
    }

    // MARK: Admission

    /// Corrects the instance type's label, because the plan couldn't know which of the pool's types would have capacity.
    private func withActualInstanceType(_ planned: DesiredNode, of name: String, state: ClusterState) -> DesiredNode {
        guard let machine = state.machines[name]?.definition else { return planned }
        let maySellOut = machine.market == .spot || state.desired.spec.cloud.provider.traits.sellsOutOnDemand
        guard maySellOut else { return planned }

        var definition = planned
        definition.labels[DesiredNodes.instanceTypeLabel] = machine.instanceType
        return definition
    }

    private func admit(
        _ name: String, _ definition: DesiredNode, cluster: any ClusterAccess, context: StepContext
    ) async throws -> StepOutcome {
        let state = await context.state()
        let existing = try await cluster.node(name)
        let wasAdmitted = existing.map { isAdmitted($0, definition) } ?? false

        let registered = try await waitForRegistration(of: name, state: state, cluster: cluster, context: context)
        try await waitForStorage(name, cluster: cluster, context: context)
        await waitForKubelet(of: registered, state: state)

        let daemonSets = try await prepare(registered, for: definition, context: context)
        try await update(name, cluster: cluster, context: context) { node in
            NodePatch.definition(definition, on: node)
        }
        applications?.forget(daemonSets, on: name, areLost: true)
        let tookVolumes = try await handOverVolumes(to: registered, state: state, cluster: cluster, context: context)

        let hasPodNetwork = try await podNetwork.isInstalled(at: context.run.now()) { try await cluster.hasPodNetwork(state) }
        if hasPodNetwork {
            if wasAdmitted {
                try await waitForHeartbeat(of: name, state: state, cluster: cluster, context: context)
            }
            _ = try await wait("ready", name, state: state, cluster: cluster, context: context, until: \.isReady)
            if state.desired.spec.network.connectsPods {
                try await machines.waitUntilReachable(name, podCIDR: definition.podCIDR, state: state, context: context)
            }
            try await waitForOwnTaint(name, state: state, cluster: cluster, context: context)
        } else {
            context.progress("the node is ready once a network for pods is installed")
        }

        if state.machines[name]?.isNew == true {
            try await context.record(.machineServes(name: name))
        }
        // Remove the taint last, so that pods are scheduled only after labels, route, reachability and proxy are verified.
        try await update(name, cluster: cluster, context: context) { node in
            NodePatch.open(node)
        }
        return wasAdmitted && !tookVolumes ? .unchanged : .changed
    }

    /// Waits for the machine's own node to appear, and restarts kubelet if that takes too long.
    private func waitForRegistration(
        of name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext
    ) async throws -> NodeObservation {
        let found = try await observe(for: Self.registrationTimeout, "registered", name, cluster: cluster, context: context) { _ in true }
        if found == nil {
            context.progress("the node is not registered: restarting kubelet")
            let restart = HostScript(.restartKubelet, "systemctl restart kubelet")
            _ = try? await machines.run(restart, on: name, state: state, doing: "restarting kubelet", timeout: .seconds(60))
        }

        let registered = try await wait("registered", name, state: state, cluster: cluster, context: context) { _ in true }
        if let expected = state.machines[name]?.providerID, registered.providerID != expected {
            throw SlipwayError(
                .refused, doing: "admitting the node",
                cause: "its providerID is \(registered.providerID ?? "absent"), not \(expected): a different machine registered this name",
                hint: "remove the foreign node, or the machine that registered it")
        }
        return registered
    }

    /// Gives the node its host's volumes, and notes on it whether some have to wait. Returns whether it took any.
    private func handOverVolumes(to node: NodeObservation, state: ClusterState, cluster: any ClusterAccess, context: StepContext)
        async throws -> Bool
    {
        guard let handover = VolumeHandover(of: node.name, state: state, cluster: cluster, login: machines) else { return false }

        var isMarked = node.annotations[WaitingVolume.nodeAnnotation] != nil
        func mark(_ isWaiting: Bool) async throws {
            guard isWaiting != isMarked else { return }
            let annotations: JSONValue = .object([WaitingVolume.nodeAnnotation: isWaiting ? "true" : .null])
            try await cluster.patchNode(node.name, ["metadata": ["annotations": annotations]])
            isMarked = isWaiting
        }

        // After a kill, only the annotation would bring the next run back to a node that already takes pods.
        let (tookAny, isWaiting) = try await handover.adoptVolumes(context: context) {
            if node.isAdmitted {
                try await mark(true)
            }
        }
        try await mark(isWaiting)
        return tookAny
    }

    /// Waits briefly for the CSINode object, which kubelet needs to be ready. Kubelet reports its status when it gets its pod range and
    /// then only every ten seconds, so assigning the range earlier costs ten seconds.
    private func waitForStorage(_ name: String, cluster: any ClusterAccess, context: StepContext) async throws {
        try await context.run.pollThenContinue(
            every: .milliseconds(200), for: .seconds(5), onTimeout: { context.progress("kubelet has no CSINode yet: continuing") }
        ) {
            let csiNode = try await cluster.get(path: "/apis/storage.k8s.io/v1/csinodes/\(name)")
            return csiNode == nil ? nil : true
        }
    }

    /// Waits for kubelet to finish starting, to avoid the same ten-second delay. This only saves time, so failures are ignored.
    private func waitForKubelet(of node: NodeObservation, state: ClusterState) async {
        guard node.podCIDR == nil else { return }
        guard let entry = state.machines[node.name], let version = state.version(of: entry) else { return }
        guard let script = KubeletStart.waitScript(for: node, version: version) else { return }
        _ = try? await machines.run(script, on: node.name, state: state, doing: "waiting for kubelet to start", timeout: .seconds(10))
    }

    /// Waits for Kubernetes to remove the taints that keep pods off a ready node. That takes some seconds for a node that has come back,
    /// and until the controllers run in a new cluster. Before 1.26 it writes back a stale taint list, restoring a taint that was removed
    /// concurrently.
    private func waitForOwnTaint(_ name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let isOpen = try await context.pollUntilDone(every: .milliseconds(250), for: Self.readyTimeout) {
            let taints = try await cluster.node(name)?.taints ?? []
            let taint = taints.first(where: \.keepsPodsOffUnreadyNode)
            return taint.map { "waiting for Kubernetes to remove the taint \($0.key)" }
        }
        guard !isOpen else { return }

        // The controller manager removes them from a node that stays ready.
        let isReady = try await cluster.node(name)?.isReady == true
        let controlPlaneNode = state.machines.controlPlane.map(\.name).min() ?? name
        let machine = isReady ? controlPlaneNode : name
        throw await machines.failure(
            of: isReady ? .controllerManager : .kubelet, on: machine, state: state, doing: "waiting for the node to take pods",
            cause: "Kubernetes still taints it as not ready after \(Self.readyTimeout)")
    }

    private func isAdmitted(_ node: NodeObservation, _ definition: DesiredNode) -> Bool {
        NodePatch.definition(definition, on: node) == nil && NodePatch.open(node) == nil
    }

    /// Reads the node and patches it, retrying on a conflicting change.
    func update(
        _ name: String, cluster: any ClusterAccess, context: StepContext, _ patch: @Sendable (NodeObservation) -> JSONValue?
    ) async throws {
        let lines = ProgressOnChange(context.progress)
        let done = try await context.poll(every: .milliseconds(200), for: .seconds(30), acts: true, lines: lines) { _ -> Bool? in
            guard let node = try await cluster.node(name), let patch = patch(node) else { return true }
            try await cluster.patchNode(name, patch)
            return true
        }
        guard done != nil else {
            throw SlipwayError(
                .failed, doing: "patching the node", cause: lines.last ?? "the patch did not succeed within 30 seconds", hint: "try again",
                retry: .transient)
        }
    }

    private func wait(
        _ what: String, _ name: String, state: ClusterState, cluster: any ClusterAccess, context: StepContext,
        until condition: @Sendable (NodeObservation) -> Bool
    ) async throws -> NodeObservation {
        if let node = try await observe(for: Self.readyTimeout, what, name, cluster: cluster, context: context, until: condition) {
            return node
        }
        throw await machines.failure(
            of: .kubelet, on: name, state: state, doing: "waiting for the node to be \(what)",
            cause: "timed out after \(ClusterDriver.readyTimeout)")
    }

    /// Polls the node until it meets the condition. Returns nil on timeout.
    private func observe(
        for timeout: Duration, _ what: String, _ name: String, cluster: any ClusterAccess, context: StepContext,
        until condition: @Sendable (NodeObservation) -> Bool
    ) async throws -> NodeObservation? {
        try await context.poll(every: .milliseconds(500), for: timeout) { lines -> NodeObservation? in
            guard let node = try await cluster.node(name) else {
                lines.report("waiting for the node to register")
                return nil
            }
            if condition(node) {
                return node
            }

            let message = node.conditions.first { $0.type == "Ready" }?.message ?? ""
            lines.report("not \(what) yet" + (message.isEmpty ? "" : ": \(message)"))
            return nil
        }
    }
}

extension ClusterAccess {
    /// A user-installed network runs in pods, so nodes are untainted before they are ready.
    func hasPodNetwork(_ state: ClusterState) async throws -> Bool {
        if state.desired.spec.network.connectsPods {
            return true
        }
        return try await nodes().contains(where: \.isReady)
    }
}

/// Shares one check for a pod network among the admissions of a run, because the check may list all nodes.
private actor PodNetworkCheck {
    /// The seconds after which a missing network is checked again.
    private static let recheckInterval = 10.0

    private var last: (isInstalled: Bool, time: Date)?

    func isInstalled(at now: Date, check: @Sendable () async throws -> Bool) async throws -> Bool {
        if let last, last.isInstalled || now.timeIntervalSince(last.time) < Self.recheckInterval {
            return last.isInstalled
        }

        let isInstalled = try await check()
        last = (isInstalled, now)
        return isInstalled
    }
}

extension Taint {
    static let notReadyKey = "node.kubernetes.io/not-ready"
    static let unreachableKey = "node.kubernetes.io/unreachable"

    fileprivate var keepsPodsOffUnreadyNode: Bool {
        if key == Self.unreachableKey {
            return true
        }
        return key == Self.notReadyKey && effect == .noSchedule
    }
}
