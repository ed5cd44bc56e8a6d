import ClusterModel
import Foundation
import Glibc

/// A cluster with a chart that an earlier release creates, on local machines or on hosts, and that this release then manages.
struct InheritedCluster: Sendable {
    enum Provider: String, CaseIterable, Sendable { case local, hosts }
    enum Release: String, Sendable { case previous, current }
    /// The release that `Setup.previousProgram` is. A cluster of 0.3 also gets a Helm release and a volume.
    enum Origin: Sendable { case release02, release03 }

    static let name = "heir"
    private static let notesTemplate =
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: notes}, data: {greeting: {{ .Values.greeting }} }}\n"

    private let origin: Origin
    private let harness: Harness
    private let mock: HostsMock?
    private let files: ChartFiles

    var planFile: String { "\(files.folder)/saved.plan" }
    var specFile: String { "\(files.folder)/cluster.yaml" }
    /// Each story has its own, because a failed one leaves a cluster of the same name behind.
    private var kubeconfig: String { "\(files.folder)/kubeconfig" }

    /// Creates the cluster with the previous release. After `body`, this release deletes it and must leave nothing behind.
    static func with(_ provider: Provider, from origin: Origin, _ harness: Harness, _ body: (InheritedCluster) async throws -> Void)
        async throws
    {
        switch provider {
        case .local:
            let cluster = try await InheritedCluster(origin, harness, mock: nil)
            let machines = try HostMachines(uid: await cluster.uid())
            try await body(cluster)
            try await cluster.delete()
            try await EndToEndTests.expectNothing(machines, harness)
        case .hosts:
            try await HostsMock.with(harness, hosts: [.cp1, .w1, .w3]) { mock in
                let found = try await HostsBaseline(mock)
                let cluster = try await InheritedCluster(origin, harness, mock: mock)
                try await body(cluster)
                try await cluster.delete()
                try await found.expectUnchanged(mock.hosts)
            }
        }
    }

    private init(_ origin: Origin, _ harness: Harness, mock: HostsMock?) async throws {
        self.origin = origin
        self.harness = harness
        self.mock = mock
        files = ChartFiles(folder: "\(harness.folder)/state-\(UUID().uuidString)")
        try files.write()
        try files.write("{apiVersion: v2, name: notes, version: 1.0.0}\n", to: "notes/Chart.yaml")
        try files.write(Self.notesTemplate, to: "notes/templates/all.yaml")
        try writeSpec()
        try await slipway(.previous, "create", "cluster", "-f", specFile, "--yes").expect(0)
        if origin == .release03 {
            try await createVolume()
        }
    }

    /// The volume is on the control plane node, which the stories never replace.
    private func createVolume() async throws {
        let server = TrafficServer(harness: harness, replicas: 1)
        try await server.build()
        try await slipway(.previous, "load", "image", Self.name, server.archive, "--yes").expect(0)
        let node = try unwrap(try await machines(.previous).first { $0.role != "worker" }, "there is no control plane").name
        let source = "hostPath: {path: /srv/kept, type: DirectoryOrCreate}"
        try files.write(HostsVolume.manifest("kept", source: source, node: node), to: "volume.yaml")
        try await kubectl("apply", "-f", "\(files.folder)/volume.yaml")
        for name in ["kept", "shop"] {
            try await kubectl("rollout", "status", "deployment/\(name)", "--timeout=5m")
        }
        try await kubectl("exec", "deployment/kept", "--", "/bin/busybox", "sh", "-c", "echo written >/kept/data")
    }

    /// - Parameter movesWorker: Whether the spec asks for another worker than the first: a larger one, or one on another host.
    func writeSpec(greeting: String = "first", movesWorker: Bool = false) throws {
        let taints = origin == .release03 ? ", taints: []" : ""
        let releases =
            origin == .release03 ? "helmReleases: [{name: notes, namespace: shop, chart: notes, values: {greeting: \(greeting)}}]" : ""
        var machines = """
              cloud: {provider: local}
              controlPlane: {zones: [local-a], count: 1\(taints)}
              pools: [{name: nodes, count: 1, instanceType: \(movesWorker ? "local.medium" : "local.small")}]
            """
        if let mock {
            func entry(_ host: HostsMock.Host) throws -> String { "{address: \(host.address), hostKey: \"\(try mock.fingerprint(host))\"}" }
            let jump = "{address: \(HostsMock.jumpAddress), user: \(HostsMock.jumpUser), hostKey: \"\(try mock.jumpFingerprint)\"}"
            machines = """
                  cloud: {provider: hosts, hosts: {login: {user: ops, identity: "\(mock.keyFile)", via: [\(jump)]}}}
                  controlPlane: {count: 1, hosts: [\(try entry(.cp1))]\(taints)}
                  pools: [{name: nodes, count: 1, hosts: [\(try (movesWorker ? [.w3] : [.w1, .w3]).map(entry).joined(separator: ", "))]}]
                """
        }
        try files.write(
            """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              kubernetesVersion: "\(try unwrap(Setup.release, "the mirror has no stable.txt"))"
            \(machines)
              addons: []
              assets: {source: "\(harness.mirror)"}
              manifests: [{name: shop, namespace: shop, chart: shop, valuesFiles: [values.yaml], values: {greeting: \(greeting), replicas: 2}}]
              \(releases)

            """, to: "cluster.yaml")
    }

    // MARK: Programs

    @discardableResult
    func slipway(
        _ release: Release, _ arguments: String..., meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        try await slipway(release, arguments, meanwhile: meanwhile)
    }

    @discardableResult
    func slipway(
        _ release: Release, _ arguments: [String], meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        let program = release == .current ? harness.binary : try unwrap(Setup.previousProgram, "there is no previous release")
        let environment = ["SLIPWAY_STATE": "\(files.folder)/store", "KUBECONFIG": kubeconfig]
        let result =
            if let mock {
                try await mock.run(at: .operatorNetwork, program, arguments, environment: environment, meanwhile: meanwhile)
            } else {
                try await harness.run(program, arguments, environment: environment, meanwhile: meanwhile)
            }
        _ = harness.uids
        let shown = arguments.prefix { $0 != "--" }.joined(separator: " ").replacing("\(files.folder)/", with: "")
        harness.say("\(text(result.seconds))  \(result.status)  \(release) slipway \(shown)")
        return result
    }

    /// Runs a roll with the previous release, and kills it as it starts to drain the worker.
    func killDuringRoll(_ arguments: String...) async throws {
        let killed = try await slipway(.previous, arguments + ["--yes", "-o", "json"]) { program in
            try await program.reach(Moment("before the drain") { $0.kind == .stepStarted && $0.action == .drainNode })
            program.send(SIGKILL)
        }
        try check(killed.wasKilled, "the roll ended with \(killed.status) before it was killed:\(killed.outputTail)")
        harness.countKill(of: arguments[0])
    }

    @discardableResult
    func kubectl(_ arguments: String...) async throws -> String {
        let all = ["--kubeconfig", kubeconfig, "--context", Self.name, "--namespace", "shop"] + arguments
        let result = if let mock { try await mock.run(at: .router, "kubectl", all) } else { try await harness.run("kubectl", all) }
        return try result.expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    private func delete() async throws {
        try await slipway(.current, "delete", "cluster", Self.name, "--yes", "--delete-backups", "--delete-volumes").expect(0)
    }

    // MARK: Inspecting

    private func uid() async throws -> String {
        struct Summary: Decodable { var uid: String }
        return try await slipway(.previous, "get", "cluster", Self.name, "-o", "json").expect(0).json(Summary.self).uid
    }

    func machines(_ release: Release) async throws -> [Store.Machine] {
        struct Machines: Decodable { var items: [Store.Machine] }
        return try await slipway(release, "get", "machines", Self.name, "-o", "json").expect(0).json(Machines.self).items
    }

    /// Returns the pods with their containers, which change when a pod ends or restarts.
    func containers() async throws -> String {
        let fields = #"{range .items[*]}{.metadata.uid} {.status.containerStatuses[*].containerID}{"\n"}{end}"#
        return try await kubectl("get", "pods", "--all-namespaces", "-o", "jsonpath=\(fields)")
    }

    /// Returns the chart's generated password.
    func password() async throws -> String { try await kubectl("get", "secret/shop", "-o", "jsonpath={.data.password}") }

    struct Service: Hashable, Sendable {
        var machine: String
        var name: String
    }

    /// Returns when each running service of Kubernetes started.
    func serviceStarts(_ release: Release) async throws -> [Service: String] {
        let script = """
            for unit in etcd kube-apiserver kube-controller-manager kube-scheduler containerd kubelet kube-proxy; do
                if systemctl is-active --quiet $unit; then echo $unit $(systemctl show --value --property=InvocationID $unit); fi
            done
            """
        var starts: [Service: String] = [:]
        for machine in try await machines(release) {
            let lines = try await slipway(release, "ssh", Self.name, machine.name, "--", script).expect(0).output.split(separator: "\n")
            for words in lines.map({ $0.split(separator: " ") }) where words.count == 2 {
                starts[Service(machine: machine.name, name: String(words[0]))] = String(words[1])
            }
        }
        return starts
    }

    /// Checks the Helm release's value, and that the volume's pod reads what it wrote under the earlier release.
    func expectReleaseAndVolume(greeting: String) async throws {
        guard origin == .release03 else { return }
        let value = try await kubectl("get", "configmap/notes", "-o", "jsonpath={.data.greeting}")
        try check(value == greeting, "the release's greeting is '\(value)'")
        let data = try await kubectl("exec", "deployment/kept", "--", "/bin/busybox", "cat", "/kept/data")
        try check(data == "written", "the pod reads '\(data)'")
    }

    /// Checks that the cluster is healthy, that the chart's pods run, and that the spec file asks for nothing more.
    func expectSettled() async throws {
        try await slipway(.current, "validate", "cluster", Self.name, "--wait", "5m").expect(0)
        try await kubectl("rollout", "status", "deployment/shop", "--timeout=5m")
        try await slipway(.current, "apply", "-f", specFile, "--detailed-exit-code").expect(0)
    }
}
