import Addons
import Bootstrap
import ClusterModel

/// Builds the plan of a create or an update, part by part: secrets, network, machines, etcd, control plane, nodes.
struct Converge {
    let input: PlanningInput
    let version: KubernetesVersion
    let controlPlane: [MachineSituation]
    let workers: [MachineSituation]
    /// All of them by name.
    let situations: [String: MachineSituation]
    let control: ControlPlaneRoster
    let mark: EtcdMark
    let rosters: [PoolRoster]
    let bastions: BastionRoster
    let changedInPlace: Set<String>
    var builder = PlanBuilder()
    var grants: [TokenGrant] = []
    var warnings: [String] = []
    /// As `Plan.networkSummary`.
    private(set) var networkSummary: String?

    /// The last step that prepares the ground (secrets, network); nil when both are there.
    private(set) var ground: [String] = []
    /// What logins to nodes come after; empty where the way to them is open.
    var bastionSteps: [String] = []
    /// Per machine, the steps that a start of its services comes after.
    var prepared: [String: [String]] = [:]
    private(set) var routes: [String: String] = [:]
    /// Per machine of a cluster that is just made, what kubelet's start comes after: it does not wait for the API.
    private var runtimes: [String: [String]] = [:]
    /// The note that etcd has formed; nil when it had before.
    private var formed: String?
    private(set) var apiReady: [String] = []
    private(set) var manifests: String?
    /// The last change of etcd's members; the next one comes after it.
    var membership: [String] = []
    /// The last step of the last control plane machine that left; empty while none does.
    var controlPlaneChanged: [String] = []
    /// What brings add-ons to a new release between the control plane and the workers.
    private(set) var addonsUpgraded: [String] = []

    init(_ input: PlanningInput, fleet: Fleet) throws {
        guard let version = input.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning", cause: "the Kubernetes version was not resolved")
        }
        self.input = input
        self.version = version
        controlPlane = fleet.controlPlane.map { MachineSituation($0, input: input) }
        let allWorkers = fleet.workers.map { MachineSituation($0, input: input) }
        workers = allWorkers.filter { !$0.isSilentHost }
        warnings = allWorkers.filter(\.isSilentHost).map(Self.warning(onSilent:))
        situations = Dictionary((controlPlane + workers).map { ($0.design.name, $0) }, uniquingKeysWith: { first, _ in first })
        control = fleet.controlPlaneRoster
        mark = ControlPlaneRules.mark(input)
        rosters = fleet.rosters
        bastions = fleet.bastions
        changedInPlace = Self.changedInPlace(fleet)
    }

    private var taggedMark: EtcdMark { ControlPlaneRules.taggedMark(input) }
    var name: String { input.state.name }
    private var all: [MachineSituation] { controlPlane + workers }

    /// - Parameters:
    ///   - keepsKits: whether what control plane machines keep for recovery is brought up to date.
    ///   - forgetsNodes: whether nodes go that a backup has brought back, and whose machines are gone.
    ///   - removesAddons: whether add-ons go that the spec no longer has.
    mutating func build(keepsKits: Bool, forgetsNodes: Bool, removesAddons: Bool) throws {
        try ControlPlaneRules.check(input, mark: mark)
        try refuseUnknown()
        try planSecrets()
        if forgetsNodes { ground += planReturnedHosts() }
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else {
            warnings.append("nobody can look at the machines without their bastion: what else there is to do is planned once it is there")
            builder.sort()
            return
        }
        for machine in all { try planMachine(machine) }
        for machine in all { try planRoute(machine) }
        for machine in all where !isServing(machine) { try planContent(machine) }
        for machine in all { planRuntime(machine) }
        planDeadControlPlaneNodes()
        planEtcd()
        try planServingControlPlaneNodes()
        planControlPlane()
        planManifests()
        for machine in all { planNode(machine) }
        // An earlier run may have ended between the control plane and the add-ons.
        let upgradesWorkers = rosters.flatMap { $0.swaps.map(\.old) + $0.changes.map(\.machine) }.contains { $0.entry.version != nil }
        let nextAddons = control.isUpgraded ? input.content.nextAddons ?? (upgradesWorkers ? input.content.addons : nil) : nil
        let ready = readyForAddons
        if nextAddons == nil { planAddons(input.content.addons, after: ready) }
        if removesAddons { planAddonRemovals(after: ready) }
        if forgetsNodes {
            planForgottenNodes()
            planNodesOfReturnedHosts()
        }
        planUnfinishedUpgrades()
        planLeavingControlPlane()
        try planControlPlaneSwaps()
        try planControlPlaneChanges()
        // Before workers are replaced: new ones get the images that these need.
        if let nextAddons {
            let successors = Set(rosters.flatMap(\.swaps).map { Step.id(Address(.node, $0.new.name), .admitNode) })
            addonsUpgraded = planAddons(nextAddons, after: controlPlaneSettled + ready.filter { !successors.contains($0) })
        }
        try planRosters()
        if keepsKits { planRecoveryKits() }
        planBastionSwap()
        builder.sort()
    }

    /// Starts what there is, and etcd wherever it may have data: who its members are only they can say. The state may have machines that
    /// never joined it, and lack the note that one has left.
    mutating func buildStart(ofEtcdOn machines: [String]) throws {
        try refuseUnknown()
        try planSecrets()
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else { return builder.sort() }
        for machine in all { try planRoute(machine) }
        let asleep = Set(machines)
        for machine in controlPlane where asleep.contains(machine.design.name) {
            try planContent(machine)
            builder.add(
                Address(.service, "\(machine.design.name)/etcd"), .machine(.startEtcd),
                after: prepared[machine.design.name] ?? ground + bastionSteps,
                reason: Reason("etcd", old: "inactive", new: "says who its members are"))
        }
        warnings.append("only etcd knows its members: what else there is to do is planned once it runs")
        builder.sort()
    }

    func refuseUnknown() throws {
        let names = Set(all.map(\.design.name) + control.leaving.map(\.entry.name) + bastions.kept.map(\.design.name))
        try input.observation.cloud.machines.filter { names.contains($0.name) }.refuseUnknown()
    }

    // MARK: The ground

    mutating func planSecrets() throws {
        guard !input.hasSecrets else { return }
        if mark != .none || input.state.machines.values.contains(where: { $0.providerID != nil }) {
            throw SlipwayError(
                .refused, at: Address(.secrets, name), doing: "planning",
                cause: "the cluster's secrets are gone from the store, and its machines live by them",
                hint: "put secrets.enc back from a copy of the store; or have them read from its control plane, with a key of "
                    + "access.sshPublicKeys: slipway update cluster \(name) --recover --ssh-key FILE; where the store has a backup of the "
                    + "cluster, --recover alone is enough")
        }
        ground.append(
            builder.add(
                Address(.secrets, name), .record(.ensureSecrets),
                reason: Reason("certificate authorities and keys", new: "created once, stored encrypted")))
    }

    mutating func planNetwork() throws {
        let spec = input.state.networkSpec(input.desired.spec)
        let observed = input.observation.cloud.network
        let differences =
            try spec.networkParts().map {
                NetworkDifference.reasons(on: spec.cloud.provider, desired: $0, observed: observed?.parts ?? [:])
            } ?? []
        guard observed?.isUp != true || input.state.network != observed?.record || !differences.isEmpty else { return }
        let cidr = input.state.network?.cidr ?? spec.cloud.settings.machineRange
        let summary: String? = observed == nil ? try spec.networkSummary() : nil
        networkSummary = summary
        ground.append(
            builder.add(
                Address(.network, name),
                .cloud(.ensureNetwork(cidr: cidr, podCIDR: spec.network.podCIDR, serviceCIDR: spec.network.serviceCIDR)), after: ground,
                reason: observed == nil
                    ? Reason("network", new: summary ?? cidr.map { "\($0)" } ?? "a free range")
                    : NetworkDifference.summary(differences) ?? Reason("network", old: "down", new: "up")))
    }

    // MARK: Machines

    mutating func planMachine(_ machine: MachineSituation) throws {
        let address = Address(.machine, machine.design.name)
        if machine.needsCreation {
            prepared[machine.design.name] = [
                builder.add(
                    address, .cloud(.createMachine(design: machine.design)), after: ground,
                    reason: Reason("machine", new: machine.design.host.map { "\($0.address)" } ?? machine.design.instanceType))
            ]
        }
    }

    mutating func planRoute(_ machine: MachineSituation) throws {
        let design = machine.design
        if let other = input.otherMachine(at: design.podCIDR, than: design.name) {
            throw SlipwayError(
                .refused, at: Address(.route, design.name), doing: "planning",
                cause: "its pod range \(design.podCIDR) is routed to \(other), which exists and has pods in that range",
                hint: "replace it: slipway rolling-update cluster \(name) --machine \(design.name) --yes")
        }
        let lacksRoute = input.observation.cloud.routes["\(design.podCIDR)"] != design.name
        // The route comes first where it can, because kubelet starts at boot and must find its pods reachable. EC2 refuses a route to a
        // stopped instance.
        let startsFirst = machine.needsStart && !input.desired.spec.cloud.provider.traits.sharesHost
        if startsFirst { planStart(machine) }
        if lacksRoute {
            routes[design.name] = builder.add(
                Address(.route, design.name), .cloud(.setRoute(podCIDR: design.podCIDR, machine: design.name)),
                after: ground + (prepared[design.name] ?? []), reason: Reason("pod range", new: "\(design.podCIDR)"))
        }
        if machine.needsStart, !startsFirst { planStart(machine) }
    }

    private mutating func planStart(_ machine: MachineSituation) {
        let design = machine.design
        var before = ground + [routes[design.name]].compactMap { $0 }
        if let old = machine.entry?.instanceType, old != design.instanceType {
            before.append(
                builder.add(
                    Address(.machine, design.name), .cloud(.resizeMachine(instanceType: design.instanceType)), after: ground,
                    reason: Reason("instanceType", old: old, new: design.instanceType)))
        }
        prepared[design.name, default: []].append(
            builder.add(
                Address(.machine, design.name), .cloud(.startMachine), after: before,
                reason: Reason("status", old: "stopped", new: "running")))
    }

    mutating func planContent(_ machine: MachineSituation) throws {
        let name = machine.design.name
        guard !changedInPlace.contains(name), let delivered = try deliver(machine, after: prepared[name] ?? ground) else { return }
        prepared[name] = delivered
    }

    /// One after the other, each once the one before is healthy again: what breaks one of them must not get to the next. Those that lack
    /// something and those that join come before.
    private mutating func planServingControlPlaneNodes() throws {
        var turn = membership + controlPlane.filter { !isServing($0) }.flatMap { prepared[$0.design.name] ?? [] }
        for machine in controlPlane where isServing(machine) {
            let name = machine.design.name
            guard !changedInPlace.contains(name), let delivered = try deliver(machine, after: prepared[name] ?? ground, turn: turn) else {
                continue
            }
            prepared[name] = delivered
            turn = delivered
        }
    }

    /// It is a control plane node that others rely on.
    private func isServing(_ machine: MachineSituation) -> Bool {
        mark.isInitialised && machine.design.role == .controlPlane && machine.isActive(.etcd) && machine.isActive(.apiserver)
            && !isJoining(machine)
    }

    /// Brings binaries, files and certificates where they differ; nil when nothing does.
    /// - Parameter turn: what has to be done before anything is restarted for it.
    mutating func deliver(_ machine: MachineSituation, after: [String], turn: [String] = []) throws -> [String]? {
        let name = machine.design.name
        let host = Address(.host, name)
        let digest = try input.content.specDigest(machine.design)
        let facts = machine.facts
        let version = machine.design.version ?? version
        let companions = try NodeBinaries(for: machine.design.role, version, of: input.desired.spec).companions
        let needsBinaries = facts?.binaries != version || facts?.companions ?? [] != companions
        let differs = facts?.specDigest != digest
        let damaged = facts?.damagedFiles ?? []
        let renewal = CertificateRenewal.reason(facts?.certificatesUntil, now: input.now)
        guard needsBinaries || differs || !damaged.isEmpty || renewal != nil else { return nil }
        // A machine that was just started or does not answer is looked at again by the steps themselves.
        let unseen = machine.isOpaque && machine.entry?.providerID != nil
        let connected = builder.add(
            host, .machine(.connect), after: after + bastionSteps,
            reason: machine.unreachable.map { Reason("login", old: $0, new: "verified") } ?? Reason("login", new: "verified"))
        var done = [connected]
        // Where nothing runs yet, files and binaries need not wait for each other.
        let isNew = machine.needsCreation || facts.map { $0.binaries == nil && $0.specDigest == nil } ?? false
        if needsBinaries {
            done.append(
                builder.add(
                    host, .machine(.installBinaries(version: version)), after: [connected],
                    reason: facts?.binaries == version
                        ? Reason(binaries: facts?.companions ?? [], changingTo: companions)
                        : Reason("kubernetesVersion", old: unseen ? "not known" : facts?.binaries.map { "\($0)" }, new: "\(version)")))
        }
        if differs || !damaged.isEmpty || renewal != nil {
            let reason =
                damaged.isEmpty
                ? !differs && renewal != nil
                    ? renewal ?? Reason("certificates")
                    : Reason("content", old: unseen ? "not known" : facts?.specDigest.map(short), new: short(digest))
                : Reason("content", old: "changed on the machine: \(damaged.joined(separator: ", "))", new: short(digest))
            done.append(
                builder.add(
                    host, .machine(.installContent(specDigest: digest)), after: (isNew ? [connected] : done) + turn,
                    // What runs is restarted for it: one control plane node after the other, so that the API goes on.
                    tokens: mark.isInitialised && machine.design.role == .controlPlane ? [.unavailable(pool: machine.design.pool)] : [],
                    reason: reason))
        }
        return done
    }

    /// Containers can be run before there is an API. In a cluster that had one, kubelet may be held back until it is there again,
    /// so this is for new ones only.
    private mutating func planRuntime(_ machine: MachineSituation) {
        let name = machine.design.name
        guard !mark.isInitialised, !changedInPlace.contains(name) else { return }
        let delivered = prepared[name] ?? []
        let started = start([.podBridge, .containerd], part: "runtime", on: machine, after: delivered, holdsUpOthers: false)
        runtimes[name] = started.map { [$0] } ?? delivered
    }

    func short(_ digest: String) -> String { String(digest.prefix(12)) }

    // MARK: Etcd and control plane

    private mutating func planEtcd() {
        let members = controlPlane.map(\.design.name)
        let etcd = Address(.etcd, name)
        let controlPlaneSteps = controlPlane.flatMap { prepared[$0.design.name] ?? [] }
        switch mark {
        case .none, .initialising:
            let token = "\(name)-\(input.state.uid)"
            // An earlier run may have formed etcd with more machines. Those go first, so that none of them keeps that etcd alive.
            let surplus = (control.dead + control.leaving).map { Step.id(Address(.machine, $0.entry.name), .deleteMachine) }
            var before = controlPlaneSteps + ground + surplus
            let forming = EtcdMark.initialising(token: token, members: members)
            // Written in two places; a kill in between leaves one of them behind.
            if input.state.etcd != forming || taggedMark != forming {
                before.append(
                    builder.add(
                        Address(.state, "etcd-initialising"), .record(.markEtcd(mark: forming)), after: before,
                        reason: Reason("etcd", old: "never started", new: "may form once")))
            }
            let forms = builder.add(
                etcd, .etcd(.formEtcd(token: token, members: members)), after: before, tokens: [.etcdMembership],
                guards: [.neverInitialised],
                reason: Reason("etcd members", new: members.joined(separator: ", ")))
            let marked = builder.add(
                Address(.state, "etcd-initialised"), .record(.markEtcd(mark: .initialised(token: token))), after: [forms],
                reason: Reason("etcd", old: "forming", new: "never formed again"))
            for machine in controlPlane { prepared[machine.design.name, default: []].append(marked) }
            formed = marked
        case .initialised(let token):
            if input.state.etcd != mark || taggedMark != mark {
                let behind = input.state.etcd != mark ? "the state" : "the network's tag"
                builder.add(
                    Address(.state, "etcd-initialised"), .record(.markEtcd(mark: .initialised(token: token))), after: ground,
                    reason: Reason("etcd", old: "not yet noted in \(behind)", new: "initialised"))
            }
            for machine in controlPlane where !isJoining(machine) && (!machine.isActive(.etcd) || machine.needsStart) {
                start([.etcd], part: "etcd", on: machine, after: prepared[machine.design.name] ?? [])
            }
            for machine in controlPlane where isJoining(machine) { planJoin(machine) }
        }
    }

    /// Not a member yet, or not with a vote.
    private func isJoining(_ machine: MachineSituation) -> Bool {
        guard let members = ControlPlaneRules.members(input) else { return machine.entry?.providerID == nil }
        let own = members.first { $0.name == machine.design.name }
        return own == nil || own?.isLearner == true || (machine.facts.map { !$0.hasEtcdData || $0.isFormingEtcd } ?? false)
    }

    private mutating func planJoin(_ machine: MachineSituation) {
        let name = machine.design.name
        let address = Address(.etcd, name)
        if machine.facts?.hasEtcdData == false, ControlPlaneRules.memberNames(input)?.contains(name) == true {
            // It lost its data while the others have theirs: it comes back as another member.
            membership = [
                builder.add(
                    address, .etcd(.leaveEtcd), after: membership + ground, tokens: [.etcdMembership], guards: [.etcdQuorum],
                    reason: Reason("etcd member", old: "its data is gone"))
            ]
        }
        let started = controlPlane.flatMap { $0.design.name == name ? [] : (prepared[$0.design.name] ?? []) }
        let joined = builder.add(
            address, .etcd(.joinEtcd), after: (prepared[name] ?? []) + membership + started, tokens: [.etcdMembership],
            guards: [.etcdQuorum],
            reason: Reason("etcd member", old: "none", new: "learner, then voter"))
        membership = [joined]
        prepared[name, default: []].append(joined)
    }

    private mutating func planControlPlane() {
        for machine in controlPlane {
            start([.apiAddress, .apiserver], part: "api", on: machine, after: prepared[machine.design.name] ?? [])
        }
        // One that runs and does not answer holds up those that are changed after it, and nobody else: the others serve.
        let isHeldUp = controlPlane.contains(where: isSilent)
        // Workers need the API, not all of its servers. While a majority serves, they don't wait for the others to be repaired or replaced.
        let serving = controlPlane.count(where: isServing)
        let isDegraded = input.observation.cluster.api.status == .ready && serving < controlPlane.count && serving * 2 > controlPlane.count
        let awaited = isDegraded ? [] : controlPlane.filter { !isHeldUp || !isSilent($0) && !isServing($0) }
        let changes = awaited.flatMap { prepared[$0.design.name] ?? [] }
        if !changes.isEmpty || input.observation.cluster.api.status != .ready {
            apiReady = [
                builder.add(
                    Address(.cluster, name), .cluster(.waitForAPI), after: changes,
                    reason: Reason("API", new: "answers at the cluster's address"))
            ]
        }
        for machine in controlPlane {
            let after = (prepared[machine.design.name] ?? []) + apiReady
            // Nodes register without them, so nothing waits for them.
            start([.controllerManager, .scheduler, .etcdBackup], part: "controllers", on: machine, after: after, holdsUpOthers: false)
        }
    }

    /// It runs by its cloud's word and answers nobody, while another control plane node does.
    private func isSilent(_ machine: MachineSituation) -> Bool {
        machine.unreachable != nil && controlPlane.contains { $0.facts != nil }
    }

    private mutating func planManifests() {
        guard input.observation.cluster.manifestsDigest != input.content.manifestsDigest else { return }
        manifests = builder.add(
            Address(.manifests, name), .cluster(.applyManifests(digest: input.content.manifestsDigest)), after: apiReady,
            reason: Reason(
                "roles and bindings", old: input.observation.cluster.manifestsDigest.map(short), new: short(input.content.manifestsDigest)))
    }

    /// Add-ons come last of all that makes a cluster: pods need nodes.
    private var readyForAddons: [String] {
        // Add-ons don't wait for a machine that may never work again.
        let silent = Set(all.filter { $0.isBroken || isSilent($0) }.map(\.design.name))
        let nodes = builder.steps.filter { $0.action.name == .admitNode && !silent.contains($0.address.name) }.map(\.id)
        return apiReady + [manifests].compactMap { $0 } + nodes
    }

    /// Installs those that are not there as they should be, and returns the steps.
    @discardableResult
    private mutating func planAddons(_ addons: [AddonDesign], after: [String]) -> [String] {
        let there = input.observation.cluster.addons ?? [:]
        let lost = input.observation.cluster.lostObjects ?? [:]
        let waiting = addons.filter { there[$0.name] != $0.digest || lost[$0.name] != nil }
        var steps: [String: String] = [:]
        for addon in Self.inOrder(waiting, behind: { addon in waiting.filter { addon.needs.contains($0.name) } }) {
            let old = lost[addon.name].map { "without \($0.joined(separator: ", "))" }
            steps[addon.name] = builder.add(
                Address(.addon, addon.name), .cluster(.applyAddon(digest: addon.digest, version: addon.version)),
                after: after + addon.needs.sorted().compactMap { steps[$0] },
                reason: Reason(
                    "add-on", old: old ?? there[addon.name].map { $0.isEmpty ? "not finished" : short($0) }, new: short(addon.digest)))
        }
        return steps.values.sorted()
    }

    /// What the spec no longer wants is removed; what only a newer Slipway knows stays as it is.
    private mutating func planAddonRemovals(after: [String]) {
        let there = input.observation.cluster.addons ?? [:]
        // The cluster's own manifests are always there: where they were not seen, add-ons may be there unseen, too.
        let isUnread = input.state.etcd.isInitialised && input.observation.cluster.manifestsDigest == nil
        let known = isUnread ? Addon.all(on: input.desired.spec.cloud.provider, with: version).map(\.name) : there.keys.sorted()
        let why = isUnread ? "if it is installed: not in the spec" : "not in the spec"
        planRemovals(of: known.filter(input.desired.spec.refuses), why: why, after: after)
    }

    /// Whoever needs another one goes before it: a controller that is gone tidies up after nobody.
    private mutating func planRemovals(of names: [String], why: String, after: [String]) {
        let needs = input.observation.cluster.addonNeeds ?? [:]
        func users(of name: String) -> [String] { names.filter { needs[$0]?.contains(name) == true } }
        var steps: [String: String] = [:]
        for name in Self.inOrder(names, behind: users) {
            steps[name] = builder.add(
                Address(.addon, name), .cluster(.removeAddon), after: after + users(of: name).compactMap { steps[$0] },
                reason: Reason("add-on", old: why))
        }
    }

    /// Each behind those that it waits for. Where each of several waits for another the first one goes first.
    private static func inOrder<Item: Equatable>(_ items: [Item], behind others: (Item) -> [Item]) -> [Item] {
        var (waiting, order) = (items, [Item]())
        while !waiting.isEmpty {
            let next = waiting.firstIndex { item in !others(item).contains { waiting.contains($0) } } ?? 0
            order.append(waiting.remove(at: next))
        }
        return order
    }

    /// Adds the start of those services that do not run, and makes later steps of the machine wait for it unless told not to.
    @discardableResult
    private mutating func start(
        _ services: [NodeService], part: String, on machine: MachineSituation, after: [String], holdsUpOthers: Bool = true
    ) -> String? {
        // It is stopped from outside anyway, and all its services are started after that.
        guard machine.unreachable == nil || !changedInPlace.contains(machine.design.name) else { return nil }
        let missing = machine.needsStart || machine.isOpaque ? services : services.filter { !machine.isActive($0) }
        guard !missing.isEmpty else { return nil }
        let id = builder.add(
            Address(.service, "\(machine.design.name)/\(part)"), .machine(.startServices(services: missing)), after: after,
            reason: Reason("services", old: machine.facts.map { statuses(missing, $0) }, new: "active"))
        if holdsUpOthers { prepared[machine.design.name, default: []].append(id) }
        return id
    }

    /// One word for all when they are alike, as they mostly are.
    private func statuses(_ services: [NodeService], _ facts: HostFacts) -> String {
        let each = services.map { facts.services[$0] ?? "absent" }
        return Set(each).count == 1 ? each[0] : each.joined(separator: ", ")
    }

    // MARK: Nodes

    private mutating func planNode(_ machine: MachineSituation) {
        let design = machine.design
        guard !changedInPlace.contains(design.name) else { return }
        let route = routes[design.name]
        let before = (prepared[design.name] ?? []) + apiReady + [manifests, route].compactMap { $0 }
        let started: Bool
        if let runtime = runtimes[design.name] {
            let count = builder.steps.count
            // Kubelet starts while the API servers do and then looks for them: in some releases its first five seconds go into
            // looking for Docker. The proxy does not wait for it: after a reboot it is kubelet that waits for the proxy.
            start([.kubelet], part: "kubelet", on: machine, after: runtime + [route, formed].compactMap { $0 })
            start([.proxy], part: "proxy", on: machine, after: before + runtime)
            started = builder.steps.count > count
        } else {
            started = start(NodeService.node, part: "node", on: machine, after: before) != nil
        }
        let wanted = input.nodeDesign(of: design)
        let node = input.seen.nodes[design.name]
        guard
            let problem = node.map({ NodeDifference.first(wanted, $0, providerID: machine.entry?.providerID) })
                ?? Reason("node", new: "admitted")
        else {
            // Nothing about this machine changes, whatever is done to others.
            guard started || !(prepared[design.name] ?? []).isEmpty || routes[design.name] != nil else { return }
            admit(design, wanted, after: before, reason: Reason("node", new: "verified again"))
            return
        }
        admit(design, wanted, after: before, reason: problem)
    }

    mutating func admit(_ design: MachineDesign, _ wanted: NodeDesign, after: [String], reason: Reason) {
        builder.add(
            Address(.node, design.name), .cluster(.admitNode(design: wanted)), after: after + (prepared[design.name] ?? []), reason: reason)
    }
}

extension Reason {
    /// Names only the components whose versions differ.
    fileprivate init(binaries old: [String], changingTo new: [String]) {
        let (removed, added) = (old.filter { !new.contains($0) }, new.filter { !old.contains($0) })
        self.init(
            "binaries", old: removed.isEmpty ? nil : removed.joined(separator: ", "),
            new: added.isEmpty ? nil : added.joined(separator: ", "))
    }
}
