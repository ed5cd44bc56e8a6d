import Bootstrap
import ClusterModel
import Drivers
import Planning

/// Runs a pod on each sampled node, sends traffic to it, and mounts a volume. Cleans up even after a failure or an interrupt.
struct DeepCheck: Sendable {
    private typealias Problem = ValidationReport.Problem

    let clients: ClusterClients
    let access: any ClusterAccess
    let state: ClusterState
    let run: RunContext
    let say: @Sendable (Advice) -> Void
    var options = TestPodOptions()

    /// A cloud takes about half a minute to create and attach a volume.
    static let startTimeout = Duration.seconds(90)
    private static let cleanupTimeout = Duration.seconds(20)

    /// Returns the report with the condition `deep`, or with a warning if a policy refuses the test's objects.
    func adding(to report: ValidationReport, pods: [PodObservation] = []) async throws -> ValidationReport {
        let targets = TestTarget.sample(of: try await access.nodes(), in: state, start: Int(run.randomHex(3), radix: 16) ?? 0)
        guard let first = targets.first else { return report }
        try await deleteExpiredObjects()
        let hasStorage = try await hasDisposableStorage()
        var objects = TestObjects(id: run.randomHex(6), options: options)
        if try await access.probe(.createPod(objects.pod(for: first, index: 0))) != nil {
            objects.options.labels.merge(Self.labels(like: pods)) { own, _ in own }
            if let refusal = try await access.probe(.createPod(objects.pod(for: first, index: 0))), Self.isPolicy(refusal) {
                return report.skippingDeepCheck(because: refusal)
            }
        }
        func all() -> [JSONValue] {
            // Services come first, so that DNS knows them by the time the pods run.
            targets.indices.map(objects.service) + targets.enumerated().map { objects.pod(for: $1, index: $0) }
                + (hasStorage ? [objects.claim, objects.podWithVolume(in: first.pool)] : [])
        }
        let outcome: Result<[Problem], any Error>
        var refusal: String?
        do {
            try await access.apply(objects.owner)
            objects.ownerUID = try await access.get(objects.owner)?["metadata"]?["uid"]?.text
            for object in all() { try await access.apply(object) }
            let found = try await RunContext.waiting { [objects] in
                try await ([false] + (hasStorage ? [true] : [])).concurrentMap { isVolume -> [Problem] in
                    guard isVolume else { return try await testPods(targets, objects) }
                    return [try await testVolume(in: first.pool, objects)].compactMap(\.self)
                }
            }
            outcome = .success(found.joined().uniqued())
        } catch let error as SlipwayError {
            if Self.isPolicy(error.cause) { refusal = error.cause }
            outcome = .success([problem(for: error)])
        } catch {
            outcome = .failure(error)
        }
        await delete(all().reversed() + [objects.owner])
        if let refusal { return report.skippingDeepCheck(because: refusal) }
        let paths = "from other nodes\(state.desired.spec.dnsAddress == nil ? " and Services" : ", Services and DNS")"
        let summary = "test pods are reached \(paths)\(hasStorage ? "; a volume mounts" : "")"
        return report.adding([ValidationReport.Condition(name: .deep, summary: summary, problems: try outcome.get())])
    }

    /// A machine that fails to run a script leaves no event in Kubernetes, so its problem has other advice.
    private func problem(for error: SlipwayError) -> Problem {
        let cause = "the test failed while \(error.doing): \(error.cause)"
        if let address = error.address, address.kind == .host {
            return Problem(address, cause, error.hint ?? "check the machine: \(slipway: "ssh \(state.name) \(address.name)")")
        }
        let events: Advice = "\(command: "\(state.kubectl) get events --namespace \(options.namespace)")"
        return Problem(Address(.cluster, state.name), cause, "see what refused it: \(events)")
    }

    // MARK: Admission

    private static func isPolicy(_ refusal: String) -> Bool {
        !ProbeRules.isOutage(refusal)
            && ["denied request", "denied the request", "is forbidden"].contains { refusal.contains($0) }
    }

    /// Returns the commonest label keys of the user's pods, which a policy may require. The value is one that no Service selects. Keys of
    /// other domains are left out, because they may switch on a sidecar or a controller.
    static func labels(like pods: [PodObservation]) -> [String: String] {
        let keys = pods.filter { $0.namespace != Validation.systemNamespace }.flatMap(\.labels.keys)
            .filter { !$0.contains("/") || $0.hasPrefix("app.kubernetes.io/") }
        let counts = Dictionary(keys.map { ($0, 1) }, uniquingKeysWith: +)
        let commonest = counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(30)
        return Dictionary(uniqueKeysWithValues: commonest.map { ($0.key, "slipway-validate") })
    }

    // MARK: Tests

    private struct RunningPod: Sendable {
        var node: String
        var address: IPv4Address
    }

    private enum Start: Sendable {
        case running(RunningPod)
        /// The node has as many pods as it may, which is no fault.
        case nodeIsFull
    }

    private func testPods(_ targets: [TestTarget], _ objects: TestObjects) async throws -> [Problem] {
        let pods = targets.enumerated().map { objects.pod(for: $1, index: $0) }
        var problems: [Problem] = []
        var running: [(index: Int, pod: RunningPod)] = []
        let starts: [Start?] = try await pods.concurrentMap { try await waitUntilRunning($0) }
        for (index, start) in starts.enumerated() {
            switch start {
            case .running(let pod)?: running.append((index, pod))
            case .nodeIsFull?: break
            case nil:
                let subject = "a test pod" + (targets[index].pool.map { " in pool \($0.name)" } ?? "")
                problems.append(try await startProblem(pods[index], subject, on: targets[index].node))
            }
        }
        // In a ring, each pod is both a server and a client.
        let traffic = try await Array(running.indices).concurrentMap { [running] position in
            let server = running[position]
            let next = running[(position + 1) % running.count].pod
            return try await testTraffic(to: server.pod, index: server.index, from: next.node == server.pod.node ? nil : next, objects)
        }
        return problems + traffic.compactMap(\.self)
    }

    /// - Parameter peer: a test pod on another node. Without one, the connections start on another machine, if there is any.
    private func testTraffic(to pod: RunningPod, index: Int, from peer: RunningPod?, _ objects: TestObjects) async throws -> Problem? {
        func blocked(_ cause: String, on machine: String) -> Problem {
            Problem(
                Address(.node, machine), cause,
                "look for a network policy that drops it: \(state.kubectl) get networkpolicies --all-namespaces; "
                    + "or for a firewall rule: \(slipway: "ssh \(state.name) \(machine) -- iptables-save")")
        }
        let service = try await access.get(objects.service(at: index))?["spec"]?["clusterIP"]?.text.flatMap { IPv4Address($0) }
        let name = "\(objects.name(at: index)).\(options.namespace)"
        let dns = state.desired.spec.dnsAddress
        let lookup = try await execute(
            PodProbe.listen(in: pod.address, reply: name, then: dns.map { DNSProbe.script($0, service: name).text } ?? "true"), on: pod.node
        )
        guard lookup.exitStatus == 0 else {
            throw SlipwayError(.failed, at: Address(.host, pod.node), doing: "starting a listener", cause: lookup.errorText)
        }

        let client = peer?.node ?? state.machines.controlPlane.first { $0.name != pod.node }?.name ?? pod.node
        let bridge = state.desired.spec.network.connectsPods ? state.machines[client]?.podCIDR.address(at: 1) : nil
        func reaches(_ target: IPv4Address) async throws -> Bool {
            let script = PodProbe.connect(to: target, from: peer == nil ? bridge : nil, expecting: name)
            return try await execute(peer.map { PodProbe.run(script, in: $0.address) } ?? script, on: client).exitStatus == 0
        }
        guard try await reaches(pod.address) else { return blocked("\(client) can't connect to a test pod on it", on: pod.node) }
        guard let service, try await reaches(service) else {
            return Problem(
                Address(.node, client), "it reaches a test pod on \(pod.node) directly, but not through its Service",
                state.serviceAdvice(on: client))
        }
        let health = DNSProbe.health(from: lookup.text, errors: lookup.errorText, expected: service)
        guard dns != nil, health.status != .ready else { return nil }
        guard health.status == .notReady else {
            return blocked("a test pod on it can't look up its Service: \(health.details.joined(separator: "; "))", on: pod.node)
        }
        // A response proves that the network works.
        return Problem(
            Address(.addon, AddonSpec.dns), "the DNS server answers, but doesn't know a new Service",
            "read its log: \(command: "\(state.kubectl) logs --namespace \(Validation.systemNamespace) --selector k8s-app=kube-dns")")
    }

    private func testVolume(in pool: PoolSpec?, _ objects: TestObjects) async throws -> Problem? {
        let pod = objects.podWithVolume(in: pool)
        guard try await waitUntilRunning(pod) == nil else { return nil }
        let name = objects.claim["metadata"]?["name"]?.text ?? ""
        guard try await access.get(objects.claim)?["status"]?["phase"] == "Pending" else {
            return try await startProblem(pod, "a test pod with a volume")
        }
        let event = try await access.events(kind: "PersistentVolumeClaim", name: name).last
        return Problem(
            Address(.cluster, state.name), "a test claim got no volume\(event.map { ": \($0)" } ?? "")",
            "check the provisioner of the default class: \(state.kubectl) get storageclasses")
    }

    private func waitUntilRunning(_ pod: JSONValue) async throws -> Start? {
        try await run.poll(every: .milliseconds(300), for: Self.startTimeout, onTransientError: { _ in }) { () -> Start? in
            guard let found = try await access.get(pod) else { return nil }
            let conditions = found["status"]?["conditions"]?.elements ?? []
            if conditions.contains(where: { $0["message"]?.text?.contains("Too many pods") == true }) { return .nodeIsFull }
            guard found["status"]?["phase"] == "Running", let node = found["spec"]?["nodeName"]?.text,
                let address = found["status"]?["podIP"]?.text.flatMap({ IPv4Address($0) })
            else { return nil }
            return .running(RunningPod(node: node, address: address))
        }
    }

    private func startProblem(_ pod: JSONValue, _ subject: String, on node: String? = nil) async throws -> Problem {
        let events = try await access.events(kind: "Pod", name: pod["metadata"]?["name"]?.text ?? "")
        let event = events.last { $0.hasPrefix("Warning") } ?? events.last
        return Problem(
            node.map { Address(.node, $0) } ?? Address(.cluster, state.name), "\(subject) didn't start\(event.map { ": \($0)" } ?? "")",
            "see its events: \(command: "\(state.kubectl) get events --namespace \(options.namespace)")")
    }

    private func execute(_ script: HostScript, on machine: String) async throws -> HostResult {
        do {
            return try await clients.login.attempt(script, on: machine, state: state, timeout: .seconds(30))
        } catch var error as SlipwayError {
            error.address = Address(.host, machine)
            throw error
        }
    }

    /// A class that retains volumes would keep the test's volume, too.
    private func hasDisposableStorage() async throws -> Bool {
        let classes = try await access.get(path: "/apis/storage.k8s.io/v1/storageclasses")?["items"]?.elements ?? []
        let defaults = classes.filter { $0["metadata"]?["annotations"]?["storageclass.kubernetes.io/is-default-class"] == "true" }
        return !defaults.isEmpty
            && defaults.allSatisfy { $0["reclaimPolicy"] != "Retain" && $0["provisioner"] != "kubernetes.io/no-provisioner" }
    }

    // MARK: Cleanup

    /// Failures are ignored, because Kubernetes deletes the objects itself when their owner's deadline passes.
    private func delete(_ objects: [JSONValue]) async {
        var volumes: [JSONValue] = []
        for claim in objects where claim["kind"] == "PersistentVolumeClaim" {
            guard let name = try? await access.get(claim)?["spec"]?["volumeName"] else { continue }
            volumes.append(["apiVersion": "v1", "kind": "PersistentVolume", "metadata": ["name": name]])
        }
        _ = try? await objects.concurrentMap { try? await access.delete($0) }
        // A pod that is still terminating would show up in the user's next command, and a volume would block `delete cluster`.
        let warning: Advice = "warning: the test's pods or volumes are still being deleted"
        try? await run.pollThenContinue(every: .milliseconds(300), for: Self.cleanupTimeout, onTimeout: { say(warning) }) {
            [volumes] () -> Bool? in
            try await (objects + volumes).concurrentMap { try await access.get($0) }.allSatisfy { $0 == nil } ? true : nil
        }
    }

    /// Kubernetes 1.20 doesn't delete finished Jobs.
    private func deleteExpiredObjects() async throws {
        let path = "/apis/batch/v1/namespaces/\(options.namespace)/jobs?labelSelector=\(TestObjects.label)"
        for job in try await access.get(path: path)?["items"]?.elements ?? [] {
            guard job["status"]?["conditions"]?.elements.contains(where: { $0["type"] == "Failed" }) == true else { continue }
            try await access.delete(["apiVersion": "batch/v1", "kind": "Job", "metadata": job["metadata"] ?? .null])
        }
    }
}
