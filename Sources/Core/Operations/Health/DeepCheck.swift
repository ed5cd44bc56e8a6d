import Bootstrap
import ClusterModel
import Drivers
import Planning

/// Runs a pod in each pool, sends traffic to it, and mounts a volume. Deletes what it created, even after a failure or an interrupt.
struct DeepCheck: Sendable {
    private typealias Problem = ValidationReport.Problem

    let clients: ClusterClients
    let access: any ClusterAccess
    let state: ClusterState
    let run: RunContext

    /// A cloud takes about half a minute to create and attach a volume.
    static let startTimeout = Duration.seconds(90)
    private static let cleanupTimeout = Duration.seconds(20)

    func conditions() async throws -> [ValidationReport.Condition] {
        let pools = state.desired.spec.pools.filter { state.size(of: $0) > 0 }
        guard let firstPool = pools.first else { return [] }
        try await deleteExpiredObjects()
        let hasStorage = try await hasDisposableStorage()
        var objects = TestObjects(id: run.randomHex(6))
        func all() -> [JSONValue] {
            // Services come first, so that DNS knows them by the time the pods run.
            pools.indices.map(objects.service) + pools.enumerated().map { objects.pod(in: $1, index: $0) }
                + (hasStorage ? [objects.claim, objects.podWithVolume(in: firstPool)] : [])
        }
        let outcome: Result<[Problem], any Error>
        do {
            try await access.apply(objects.owner)
            objects.ownerUID = try await access.get(objects.owner)?["metadata"]?["uid"]?.text
            for object in all() { try await access.apply(object) }
            let tests = pools.indices.map(Optional.some) + (hasStorage ? [nil] : [])
            let found = try await RunContext.waiting { [objects] in
                try await tests.concurrentMap { index in
                    guard let index else { return try await testVolume(in: firstPool, objects) }
                    return try await testTraffic(of: pools[index], index: index, objects)
                }
            }
            outcome = .success(found.compactMap(\.self))
        } catch let error as SlipwayError {
            let remedy = "see what refused it: \(state.kubectl) get events --namespace \(TestObjects.namespace)"
            outcome = .success([Problem(Address(.cluster, state.name), "the test failed while \(error.doing): \(error.cause)", remedy)])
        } catch {
            outcome = .failure(error)
        }
        await delete(all().reversed() + [objects.owner])
        let paths = "from other nodes\(state.desired.spec.dnsAddress == nil ? " and Services" : ", Services and DNS")"
        let summary = "test pods are reached \(paths)\(hasStorage ? "; a volume mounts" : "")"
        return [ValidationReport.Condition(name: "deep", summary: summary, problems: try outcome.get())]
    }

    // MARK: Tests

    private func testTraffic(of pool: PoolSpec, index: Int, _ objects: TestObjects) async throws -> Problem? {
        let pod = objects.pod(in: pool, index: index)
        guard let (node, address) = try await waitUntilRunning(pod) else {
            return try await startProblem(pod, "a test pod in pool \(pool.name)")
        }
        func problem(_ cause: String, on machine: String) -> Problem {
            Problem(Address(.node, machine), cause, "check its firewall: slipway ssh \(state.name) \(machine) -- iptables-save")
        }
        let service = try await access.get(objects.service(ofPool: index))?["spec"]?["clusterIP"]?.text.flatMap { IPv4Address($0) }
        let name = "\(objects.name(ofPool: index)).\(TestObjects.namespace)"
        let dns = state.desired.spec.dnsAddress
        let lookup = try await execute(
            PodProbe.listen(in: address, reply: name, then: dns.map { DNSProbe.script($0, service: name) } ?? "true"), on: node)
        guard lookup.exitStatus == 0 else {
            throw SlipwayError(.failed, doing: "starting a listener on \(node)", cause: lookup.errorText)
        }

        // Another worker takes the same path as an application's traffic.
        let others = state.machines.values.filter { $0.isNode && $0.name != node }.sorted { $0.name < $1.name }
        guard let client = others.first(where: { $0.role == .worker }) ?? others.first else { return nil }
        let source = state.desired.spec.network.connectsPods ? client.podCIDR.address(at: 1) : nil
        func reaches(_ target: IPv4Address) async throws -> Bool {
            try await execute(PodProbe.connect(to: target, from: source, expecting: name), on: client.name).exitStatus == 0
        }
        guard try await reaches(address) else { return problem("\(client.name) can't connect to a test pod on it", on: node) }
        guard let service, try await reaches(service) else {
            return problem("it reaches a test pod in pool \(pool.name) directly, but not through its Service", on: client.name)
        }
        let health = DNSProbe.health(from: lookup.text, errors: lookup.errorText, expected: service)
        guard dns != nil, health.status != .ready else { return nil }
        return problem("a test pod on it can't look up its Service: \(health.details.joined(separator: "; "))", on: node)
    }

    private func testVolume(in pool: PoolSpec, _ objects: TestObjects) async throws -> Problem? {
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

    private func waitUntilRunning(_ pod: JSONValue) async throws -> (node: String, address: IPv4Address)? {
        try await run.poll(every: .milliseconds(300), for: Self.startTimeout, onTransientError: { _ in }) {
            guard let found = try await access.get(pod), found["status"]?["phase"] == "Running",
                let node = found["spec"]?["nodeName"]?.text,
                let address = found["status"]?["podIP"]?.text.flatMap({ IPv4Address($0) })
            else { return nil }
            return (node, address)
        }
    }

    private func startProblem(_ pod: JSONValue, _ subject: String) async throws -> Problem {
        let events = try await access.events(kind: "Pod", name: pod["metadata"]?["name"]?.text ?? "")
        let event = events.last { $0.hasPrefix("Warning") } ?? events.last
        return Problem(
            Address(.cluster, state.name), "\(subject) didn't start\(event.map { ": \($0)" } ?? "")",
            "see its events: \(state.kubectl) get events --namespace \(TestObjects.namespace)")
    }

    private func execute(_ script: String, on machine: String) async throws -> HostResult {
        try await clients.infrastructure.hosts.run(script, on: clients.login.endpoint(machine, state: state), timeout: .seconds(30))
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
        _ = try? await run.poll(every: .milliseconds(300), for: Self.cleanupTimeout) { [volumes] () -> Bool? in
            try await (objects + volumes).concurrentMap { try await access.get($0) }.allSatisfy { $0 == nil } ? true : nil
        }
    }

    /// Kubernetes 1.20 doesn't delete finished Jobs.
    private func deleteExpiredObjects() async throws {
        let path = "/apis/batch/v1/namespaces/\(TestObjects.namespace)/jobs?labelSelector=\(TestObjects.label)"
        for job in try await access.get(path: path)?["items"]?.elements ?? [] {
            guard job["status"]?["conditions"]?.elements.contains(where: { $0["type"] == "Failed" }) == true else { continue }
            try await access.delete(["apiVersion": "batch/v1", "kind": "Job", "metadata": job["metadata"] ?? .null])
        }
    }
}
