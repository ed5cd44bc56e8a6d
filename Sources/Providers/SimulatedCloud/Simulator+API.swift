import Addons
import Bootstrap
public import ClusterModel

extension Simulator {
    /// Returns a client for the cluster whose network has the endpoint's address.
    public func connect(_ endpoint: APIEndpoint) -> any ClusterAccess {
        SimulatedAPI(simulator: self, url: endpoint.url, addresses: [(endpoint.url, endpoint.connectsTo)] + endpoint.others)
    }
}

/// A simulated cluster's API. It responds while a control plane node runs an API server and etcd.
private struct SimulatedAPI: ClusterAccess {
    let simulator: Simulator
    let url: String
    /// The addresses that the client tries.
    let addresses: [(url: String, connectsTo: IPv4Address?)]

    private func unreachable() -> SlipwayError {
        SlipwayError(.unreachable, doing: "asking the API", cause: "no answer from \(url)", retry: .transient)
    }

    /// Returns the cluster's UID, or nil while its API is unreachable.
    private func uid(_ contents: Simulator.Contents) -> String? {
        let moment = simulator.moment
        for network in contents.networks.values where network.isUp {
            let members = contents.controlPlane(network.cluster).filter { $0.record.status == .running }
            // A control plane node's API server is reachable at the node's own address, even if no machine holds the cluster's.
            let isHidden = network.isPrivate == true && !contents.machines(.bastion, of: network.cluster).isEmpty
            let own = isHidden ? [] : members.filter { isOwn($0.record) }
            let isShared = network.record.accessURL == url
            guard isShared || !own.isEmpty else { continue }
            let servers = isShared ? members.filter { network.points(to: $0, moment) } : own
            let hasQuorum = contents.hasQuorum(network.cluster, moment)
            let answers = servers.contains { $0.isHealthy(.apiserver, moment) && $0.isHealthy(.etcd, moment) }
            return hasQuorum && answers ? network.cluster.uid : nil
        }
        return nil
    }

    private func isOwn(_ machine: MachineRecord) -> Bool {
        let host = machine.accessAddress == nil ? "\(machine.address)" : machine.name
        return addresses.contains { $0.url == "https://\(host):\(NodePorts.api)" && $0.connectsTo == machine.accessAddress }
    }

    private func reading<Result: Sendable>(
        _ what: String, _ body: @Sendable (Simulator.Network) throws -> Result
    ) async throws -> Result {
        try await simulator.read(.apiRead, "api \(what)") { contents in
            guard let uid = uid(contents) else { throw unreachable() }
            contents.run(uid, simulator.moment)
            guard let network = contents.networks[uid] else { throw unreachable() }
            return try body(network)
        }
    }

    private func changing<Result: Sendable>(
        _ what: String, node: String? = nil, _ body: @Sendable (inout Simulator.Network) throws -> Result
    ) async throws -> Result {
        // A call to an unreachable API doesn't count as a change.
        let isUp = try simulator.transaction { uid($0) != nil }
        guard isUp else { throw unreachable() }
        return try await simulator.change(.apiWrite, "api \(what)") { contents in
            guard let uid = uid(contents) else { throw unreachable() }
            contents.run(uid, simulator.moment)
            // Remove the network while mutating it, to avoid copying all of its nodes.
            guard var network = contents.networks.removeValue(forKey: uid) else { throw unreachable() }
            defer { contents.networks[uid] = network }
            let result = try body(&network)
            network.etcd.revision += 1
            if let node {
                contents.index.nodeLog[uid, default: []].append(node)
                contents.touch(node)
            }
            return result
        }
    }

    func health() async -> APIHealth {
        do {
            return try await reading("health") { _ in APIHealth(status: .ready) }
        } catch {
            return APIHealth(status: .unreachable, details: ["no answer from \(url)"])
        }
    }

    func version() async throws -> String {
        let version = try await simulator.read(.apiRead, "api version") { contents in
            uid(contents).flatMap { uid in
                contents.machines.values.first { $0.cluster.uid == uid && $0.services[.apiserver] == .active }?.binariesVersion
            }
        }
        guard let version else { throw unreachable() }
        return "v\(version)"
    }

    func nodes() async throws -> [NodeObservation] { try await reading("nodes") { $0.nodes } }
    func node(_ name: String) async throws -> NodeObservation? {
        try await reading("node \(name)") { $0.node(name) }
    }

    func nodeChanges(since version: String?) async throws -> NodeChanges? {
        try await simulator.read(.apiRead, version == nil ? "api nodes" : "api node changes") { contents in
            guard let uid = uid(contents) else { throw unreachable() }
            contents.run(uid, simulator.moment)
            guard let network = contents.networks[uid] else { throw unreachable() }
            let id = "\(contents.index.id)/"
            let log = contents.index.nodeLog[uid] ?? []
            guard let version else { return NodeChanges(version: "\(id)\(log.count)", changed: network.nodes) }
            guard version.hasPrefix(id), let seen = Int(version.dropFirst(id.count)) else { return nil }
            let names = Set(log.dropFirst(seen)).sorted()
            return NodeChanges(
                version: "\(id)\(log.count)", changed: names.compactMap(network.node), deleted: names.filter { network.node($0) == nil })
        }
    }

    func pods(namespace: String?) async throws -> [PodObservation] {
        try await reading("pods") { network in network.pods.filter { namespace == nil || $0.namespace == namespace } }
    }
    func pods(onNode node: String) async throws -> [PodObservation] {
        try await reading("pods of \(node)") { network in network.pods.filter { $0.node ?? "" == node } }
    }
    func disruptionBudgets() async throws -> [DisruptionBudget] { try await reading("budgets") { $0.currentBudgets } }

    func evict(_ pod: PodObservation) async throws -> EvictionResult {
        try await changing("evict \(pod.title)") { $0.evict(pod, simulator.moment) }
    }

    func deletePod(_ pod: PodObservation) async throws { try await changing("delete pod \(pod.title)") { $0.end(pod, simulator.moment) } }
    func events(kind: String, name: String) async throws -> [String] { try await reading("events of \(name)") { _ in [] } }
    func log(of pod: PodObservation, container: String, lines: Int) async throws -> [String] {
        try await reading("log of \(pod.title)") { _ in [] }
    }
    func metrics() async throws -> String { try await reading("metrics") { $0.metrics ?? "" } }
    func close() async {}

    /// The simulator has no CronJobs and no revisions.
    func podTemplates() async throws -> [PodTemplate] { [] }

    func probe(_ request: APIProbeRequest) async throws -> String? {
        if case .authorize(let user, let verb, let resource) = request {
            return try await reading("access review of \(user)") {
                $0.unauthorizedUsers?.contains(user) == true ? "\(user) may not \(verb) \(resource)" : nil
            }
        }
        if case .service(let namespace, let name, _) = request {
            return try await reading("proxy to \(name)") { $0.isServed(name, in: namespace) ? nil : "no endpoints available" }
        }
        guard case .kubelet(let node) = request else { return try await reading("dry run of a pod") { $0.podRefusal } }
        return try await simulator.read(.apiRead, "api kubelet of \(node)") { contents in
            guard uid(contents) != nil else { throw unreachable() }
            return contents.machines[node]?.has(.closedKubeletPort) == true ? "connect: connection refused" : nil
        }
    }

    func patchNode(_ name: String, _ patch: JSONValue) async throws -> NodeObservation? {
        try await changing("patch node \(name)", node: name) { network in
            guard let index = network.index(ofNode: name) else { return nil }
            let version = network.nodes[index].resourceVersion
            if let wanted = patch["metadata"]?["resourceVersion"]?.text, wanted != version {
                throw SlipwayError(.failed, doing: "patching the node", cause: "the object has been modified", retry: .transient)
            }
            var node = network.nodes[index]
            node.merge(patch)
            guard Set(node.taints.map { "\($0.key):\($0.effect.rawValue)" }).count == node.taints.count else {
                throw SlipwayError(
                    .failed, doing: "patching the node", cause: "metadata.taints: taints must be unique by key and effect pair (422)")
            }
            network.nodes[index] = node
            network.nodes[index].resourceVersion = "\((Int(version ?? "") ?? 0) + 1)"
            return network.nodes[index]
        }
    }

    func deleteNode(_ name: String) async throws {
        // Its pods remain, because Kubernetes' garbage collector notices a missing node only a minute later.
        try await changing("delete node \(name)", node: name) { network in
            if let index = network.index(ofNode: name) { network.nodes.remove(at: index) }
        }
    }

    /// Returns the object's name for the call history.
    private static func title(_ object: JSONValue) -> String {
        "\(object["kind"]?.text ?? "")/\(object["metadata"]?["name"]?.text ?? "")"
    }

    func apply(_ object: JSONValue) async throws {
        let title = Self.title(object)
        try await changing("apply \(title)") { network in
            if let fixed = network.objects[network.key(of: object)].flatMap({ Self.fixedField($0, object) }) {
                throw SlipwayError(.failed, doing: "applying \(title)", cause: fixed)
            }
            try network.store(object)
        }
    }

    func delete(_ object: JSONValue) async throws {
        let title = Self.title(object)
        try await changing("delete \(title)") { network in
            network.remove(object)
            guard object["kind"] == "Pod", let pod = network.pods.first(where: { $0.uid == object["metadata"]?["uid"]?.text }) else {
                return
            }
            network.beginTermination(of: pod, simulator.moment)
        }
    }

    func removeFinalizers(of object: JSONValue) async throws {
        try await changing("remove finalizers of \(Self.title(object))") { network in
            let key = network.key(of: object)
            guard let found = network.objects[key] else { return }
            let isDeleted = found["metadata"]?["deletionTimestamp"] != nil
            network.objects[key] = isDeleted ? nil : found.merging(["metadata": ["finalizers": []]])
        }
    }

    /// Treats every difference from the last applied object as a manual edit.
    func forecast(applying object: JSONValue) async throws -> ApplyForecast {
        let title = Self.title(object)
        return try await reading("forecast of \(title)") { network in
            let key = network.key(of: object)
            let object = network.scoped(object)
            guard let there = network.objects[key], there != object else { return ApplyForecast() }
            let applied = network.appliedObjects?[key]?.members ?? [:]
            let changed = there.members.filter { $0.value != applied[$0.key] && $0.value != object[$0.key] }.keys.sorted()
            let fixed = Self.fixedField(there, object)
            return ApplyForecast(overwritten: changed.map { ".\($0) (kubectl-edit)" }, refusal: fixed, needsRecreation: fixed != nil)
        }
    }

    /// Returns an error message if the update would change an immutable field.
    private static func fixedField(_ old: JSONValue, _ new: JSONValue) -> String? {
        if old["kind"] == "Job", old["spec"] != new["spec"] { return "spec.template: field is immutable" }
        if old["spec"]?["nodeAffinity"] != new["spec"]?["nodeAffinity"] { return "nodeAffinity: field is immutable" }
        return old["roleRef"] == new["roleRef"] ? nil : "roleRef: cannot change roleRef"
    }

    func names(of kind: ObjectKind, label: String) async throws -> Set<String>? {
        try await reading("names of \(kind.kind)") { network in
            let found = network.objects.filter { $0.key.hasPrefix("\(kind.kind)/") }.compactMap(\.value["metadata"])
            return Set(
                found.filter { $0["labels"]?[label] != nil }.map { metadata in
                    [metadata["namespace"]?.text, metadata["name"]?.text].compactMap(\.self).joined(separator: "/")
                })
        }
    }

    func boundVolumes(among nodes: [NodeObservation]) async throws -> [BoundVolume] {
        try await reading("volumes") { $0.allBoundVolumes }
    }

    /// Simulated Deployments have no rollouts. The rig tests those with the real controller.
    func patch(path: String, _ patch: JSONValue) async throws {
        let volume = path.text(after: "/persistentvolumes/").map { "PersistentVolume/\($0)" }
        guard let key = volume ?? Simulator.Network.webhookKey(at: path) else { throw Simulator.unknown("a patch of \(path)") }
        try await changing("patch \(key)") { $0.objects[key] = $0.objects[key]?.merging(patch) }
    }

    func rewrite(path: String) async throws { try await changing("rewrite \(path)") { _ in } }

    /// Returns an object with a simulated status: workloads are ready and Jobs are complete as soon as they exist.
    func get(_ object: JSONValue) async throws -> JSONValue? {
        let title = Self.title(object)
        let found = try await reading(title) { network in
            network.objects[network.key(of: object)].map { $0["metadata"]?["namespace"] == "kube-public" ? network.started($0) : $0 }
        }
        guard var members = found?.members, members["status"] == nil else { return found }
        if members["kind"] == "Job" {
            members["status"] = ["conditions": [["type": "Complete", "status": "True"]]]
            return .object(members)
        }
        guard ["Deployment", "StatefulSet", "DaemonSet"].contains(members["kind"]?.text) else { return found }
        let replicas = JSONValue.int(members["spec"]?["replicas"]?.number ?? 1)
        members["status"] = [
            "updatedReplicas": replicas, "availableReplicas": replicas, "readyReplicas": replicas, "desiredNumberScheduled": 1,
            "updatedNumberScheduled": 1, "numberAvailable": 1,
        ]
        return .object(members)
    }

    func get(path: String) async throws -> JSONValue? {
        // Kubelet creates the CSINode right after its Node.
        if path.hasPrefix("/apis/storage.k8s.io/v1/csinodes/") { return .object([:]) }
        if let service = path.text(after: "/leases/").flatMap(NodeService.init) {
            return try await simulator.read(.apiRead, "api lease of \(service.rawValue)") { contents in
                guard let cluster = uid(contents).flatMap({ contents.networks[$0]?.cluster }) else { throw unreachable() }
                return contents.lease(of: service, in: cluster, simulator.moment)
            }
        }
        if let key = Simulator.Network.webhookKey(at: path) { return try await reading(key) { $0.objects[key] } }
        if let kind = Simulator.Network.listedKind(at: path) {
            return try await reading("list of \(kind)") { $0.list(kind, at: path) }
        }
        for (resource, kind) in [("/services/", "Service"), ("/persistentvolumeclaims/", "PersistentVolumeClaim")] where path.has(resource)
        {
            return try await reading(kind) { $0.object(kind, at: path) }
        }
        for kind in ["DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"] where path.has("/\(kind.lowercased())s/") {
            let name = path.pieces(between: "/").last ?? ""
            return try await reading("\(kind) \(name)") { $0.controller(at: path) ?? $0.object(kind, at: path) }
        }
        // The controller manager publishes its own machine's CA file as the root CA for pods.
        if path.hasPrefix("/api/v1/configmaps?fieldSelector") {
            let trusted = try await simulator.read(.apiRead, "api root authority") { contents in
                uid(contents).flatMap { uid in
                    contents.machines.values.first { $0.cluster.uid == uid && $0.services[.controllerManager] == .active }
                }?.text(NodePaths.authority(.kubernetes))
            }
            guard let trusted else { throw unreachable() }
            return ["items": [["data": ["ca.crt": .string(trusted)]]]]
        }
        if path.hasSuffix("/persistentvolumeclaims"), let namespace = path.pieces(between: "/").dropLast().last {
            return try await reading("claims") { network in
                let claims = network.objects.filter { $0.key.hasPrefix("PersistentVolumeClaim/\(namespace)/") }
                return ["items": .array(claims.sorted { $0.key < $1.key }.map(\.value))]
            }
        }
        if path.hasPrefix("/api/v1/secrets?") {
            return try await reading("secrets") { network in
                let secrets = network.objects.filter { $0.key.hasPrefix("Secret/") }.sorted { $0.key < $1.key }.map(\.value)
                // Null stands for a Secret that can't be decrypted, which fails the whole list.
                guard !secrets.contains(.null) else {
                    throw SlipwayError(.failed, doing: "reading \(path)", cause: "unable to transform key")
                }
                return ["items": .array(secrets)]
            }
        }
        if path.hasPrefix("/apis/"), let group = path.split(separator: "/").dropFirst().first {
            return try await reading("kinds of \(group)") { network in
                let definitions = network.objects.values.filter { $0["spec"]?["group"]?.text == String(group) }
                return ["resources": .array(definitions.compactMap { $0["spec"]?["names"] })]
            }
        }
        // Simulated nodes report their status immediately, so callers never need its timestamps.
        if path.hasPrefix("/api/v1/nodes/") { return nil }
        if path == AddonRecord.listPath {
            return try await reading("add-ons") { network in
                let notes = network.objects.filter {
                    $0.key.hasPrefix("ConfigMap/\(AddonRecord.namespace)/") && $0.value["metadata"]?["labels"]?[Addon.label] != nil
                }
                return ["items": .array(notes.sorted { $0.key < $1.key }.map(\.value))]
            }
        }
        guard path.contains("/configmaps/") else { throw Simulator.unknown("the path \(path)") }
        return try await reading("note") { $0.object("ConfigMap", at: path) }
    }
}

extension Simulator.Network {
    /// Returns whether the cluster's address routes to the machine.
    fileprivate func points(to machine: Simulator.Machine, _ moment: Moment) -> Bool {
        if let addressHolder { return addressHolder == machine.record.name }
        return isOnHosts == true || endpointMachines.map { $0.contains(machine.record.name) } ?? machine.isHealthy(.apiAddress, moment)
    }
}

extension Simulator.Contents {
    /// Advances the cluster's background activity.
    fileprivate mutating func run(_ uid: String, _ moment: Moment) {
        register(uid, moment)
        let hosts = podHosts(moment)
        networks[uid]?.runPods(moment, on: hosts)
    }

    /// Registers the node of every running kubelet and updates its status.
    private mutating func register(_ uid: String, _ moment: Moment) {
        for key in index.unsettled {
            if let machine = machines[key] {
                guard machine.cluster.uid == uid, !machine.seemsReady(moment) else { continue }
                if networks[uid]?.register(machine, moment) == true { index.nodeLog[uid, default: []].append(machine.record.name) }
                // A starting kubelet stays unsettled, because its node changes as time passes.
                let isReady = machine.isHealthy(.kubelet, moment) && moment.isPast(machine.joinedAt)
                guard isReady || machine.services[.kubelet] != .active else { continue }
            }
            index.unsettled.remove(key)
        }
    }
}

extension Simulator.Network {
    /// - Returns: whether the machine's node has changed.
    fileprivate mutating func register(_ machine: Simulator.Machine, _ moment: Moment) -> Bool {
        let name = machine.record.name
        let runs = machine.record.status == .running && machine.isHealthy(.kubelet, moment)
        let status = runs && moment.isPast(machine.joinedAt) ? "True" : runs ? "False" : "Unknown"
        let ready = NodeObservation.Condition(
            type: "Ready", status: status, message: runs ? "kubelet is posting ready status" : "kubelet stopped posting")
        guard let index = index(ofNode: name) else {
            guard runs else { return false }
            var labels = ["kubernetes.io/hostname": name, DesiredNodes.zoneLabel: machine.record.zone]
            labels[DesiredNodes.poolLabel] = machine.record.tags[Tag.pool]
            let node = NodeObservation(
                name: name, providerID: machine.record.providerID, labels: labels,
                taints: [DesiredNode.startupTaint], conditions: [ready], kubeletVersion: "v\(machine.binariesVersion)",
                addresses: ["\(machine.record.address)"], resourceVersion: "1")
            nodes.insert(node, at: position(of: name))
            return true
        }

        let before = nodes[index]
        if runs, let release = machine.kubeletRelease { nodes[index].kubeletVersion = "v\(release)" }
        if before.conditions.count != 1 || before.status(of: "Ready") != status { nodes[index].conditions = [ready] }
        return nodes[index] != before
    }
}

extension NodeObservation {
    /// Applies the subset of strategic merge patches that Slipway sends for nodes.
    public mutating func merge(_ patch: JSONValue) {
        for (key, value) in patch["metadata"]?["labels"]?.members ?? [:] { labels[key] = value.text }
        for (key, value) in patch["metadata"]?["annotations"]?.members ?? [:] { annotations[key] = value.text }
        if let range = patch["spec"]?["podCIDR"]?.text { podCIDR = range }
        if let flag = patch["spec"]?["unschedulable"]?.flag { unschedulable = flag }
        guard let list = patch["spec"]?["taints"] else { return }
        taints = list.elements.compactMap { taint in
            guard let key = taint["key"]?.text, let effect = taint["effect"]?.text.flatMap(Taint.Effect.init(rawValue:)) else { return nil }
            return Taint(key: key, value: taint["value"]?.text, effect: effect)
        }
    }
}
