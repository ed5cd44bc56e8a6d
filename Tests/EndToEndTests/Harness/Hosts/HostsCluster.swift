import ClusterModel
import Foundation

/// A cluster on the mock hosts, with Slipway running on the operator's network.
struct HostsCluster: Sendable {
    typealias Host = HostsMock.Host

    let mock: HostsMock
    var name = "house"
    /// Distinguishes the store, key and cache of a second operator's computer.
    var computer = ""
    /// How often a command may log in to the jump host. Each attempt to reach a dead host takes a login of its own.
    var jumpLoginLimit = 3

    /// A copy that allows more logins to the jump host. Use it for commands that run while a host is unreachable.
    var withDeadHost: HostsCluster {
        var cluster = self
        cluster.jumpLoginLimit = 12
        return cluster
    }

    var harness: Harness { mock.harness }
    var store: String { "\(harness.folder)/state-\(name)\(computer)" }
    var specFile: String { "\(harness.folder)/\(name).yaml" }

    /// Writes `specFile` with the hosts' current host keys.
    /// - Parameters:
    ///   - maximum: If set, the pool autoscales between `count` and this size.
    ///   - unpinned: A host whose key is omitted.
    func writeSpec(
        controlPlane: [Host] = Host.controlPlane, workers: [Host], count: Int = 2, maximum: Int? = nil, controlPlaneCount: Int = 3,
        unpinned: Host? = nil
    ) throws {
        func list(_ hosts: [Host]) throws -> String {
            try hosts.map { host -> String in
                if host == unpinned { return "{address: \(host.address)}" }
                return "{address: \(host.address), hostKey: \"\(try mock.fingerprint(host))\"}"
            }.joined(separator: ", ")
        }
        let version = try String(contentsOfFile: "\(harness.mirror)/stable.txt", encoding: .utf8).filter { $0.isNumber || $0 == "." }
        let jumpKey = try mock.jumpFingerprint
        let (first, nodes) = (try list(controlPlane), try list(workers))
        let size: String = maximum.map { "min: \(count), max: \($0)" } ?? "count: \(count)"
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(name)}
            spec:
              kubernetesVersion: "\(version)"
              cloud:
                provider: hosts
                hosts:
                  login:
                    user: ops
                    identity: "\(mock.keyFile)"
                    via: [{address: \(HostsMock.jumpAddress), user: \(HostsMock.jumpUser), hostKey: "\(jumpKey)"}]
              controlPlane: {count: \(controlPlaneCount), hosts: [\(first)]}
              pools:
                - {name: nodes, \(size), hosts: [\(nodes)]}
              addons: []
              assets: {source: "\(harness.mirror)"}

            """
        try Data(spec.utf8).write(to: URL(filePath: specFile))
    }

    // MARK: Programs

    /// Runs Slipway and logs the duration. Fails if the command logs in to the jump host too often.
    /// - Parameter passwordFile: Overrides the file with the correct sudo password.
    @discardableResult
    func slipway(
        _ arguments: String..., passwordFile: String? = nil, meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        try await slipway(arguments, passwordFile: passwordFile, meanwhile: meanwhile)
    }

    @discardableResult
    func slipway(
        _ arguments: [String], passwordFile: String? = nil, meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        let before = try mock.logins
        var environment = ["SLIPWAY_STATE": store, "SLIPWAY_SUDO_PASSWORD_FILE": passwordFile ?? mock.passwordFile]
        if !computer.isEmpty {
            environment["SLIPWAY_KEY_FILE"] = "\(store).key"
            // The cache has the index of the user's stores, which would point to the first computer's.
            environment["XDG_CACHE_HOME"] = "\(store).cache"
        }
        var result = try await mock.run(at: .operatorNetwork, harness.binary, arguments, environment: environment, meanwhile: meanwhile)
        result.command = "slipway \(arguments.joined(separator: " "))"
        harness.say("\(text(result.seconds))  \(result.status)  \(result.command.replacing("\(harness.folder)/", with: ""))")
        let logins = try mock.logins - before
        try check(logins <= jumpLoginLimit, "\(result.command) logged in to the jump host \(logins) times:\(result.outputTail)")
        return result
    }

    /// Runs `kubectl` with the exported kubeconfig on the router, which can reach the hosts.
    @discardableResult
    func kubectl(_ arguments: String..., input: String = "") async throws -> String {
        try await mock.run(at: .router, "kubectl", ["--context", name] + arguments, input: Array(input.utf8))
            .expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Updates the cluster to match `specFile`.
    @discardableResult
    func update() async throws -> ProgramResult { try await slipway("update", "cluster", name, "-f", specFile, "--yes") }

    // MARK: Inspecting

    private struct Machines: Decodable { var items: [Store.Machine] }

    func machines() async throws -> [Store.Machine] {
        try await slipway("get", "machines", name, "-o", "json").expect(0).json(Machines.self).items
    }

    /// Returns the name of the machine on this host.
    func machine(on host: Host) async throws -> String {
        let all = try await machines()
        return try unwrap(all.first { $0.address == host.address }, "no machine is on \(host.rawValue): \(all.map(\.name))").name
    }

    /// Returns the addresses of the ready nodes.
    /// - Parameter host: The host whose API server is queried.
    func readyNodes(asking host: Host = .cp1) async throws -> Set<String> {
        let lines = try await kubectl(
            "--server=https://\(host.address):6443", "--request-timeout=10s", "get", "nodes", "-o",
            #"jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status} "#
                + #"{.status.addresses[?(@.type=="InternalIP")].address}{"\n"}{end}"#)
        return Set(lines.split(separator: "\n").filter { $0.hasPrefix("True ") }.map { String($0.dropFirst("True ".count)) })
    }

    /// Checks that the cluster is healthy, with nodes on exactly these hosts.
    func expectHealthy(controlPlane: [Host] = Host.controlPlane, workers: [Host]) async throws {
        try await slipway("validate", "cluster", name, "--wait", "5m").expect(0)
        let wanted = Set((controlPlane + workers).map(\.address))
        let ready = try await readyNodes()
        try check(ready == wanted, "the nodes that are ready are on \(ready.sorted())")
        let nodes = try await kubectl("get", "nodes", "-o", "name")
        try check(nodes.split(separator: "\n").count == wanted.count, "the nodes are:\n\(nodes)")
    }

    func expectNothingToDo() async throws {
        let result = try await slipway("update", "cluster", name, "--yes").expect(0)
        try check((result.output + result.errors).contains("no changes"), "there is something to do:\(result.outputTail)")
    }

    /// Checks that `validate hosts` rejects `specFile` because of this check.
    /// - Returns: That check's errors for `host`, or for all hosts if it is nil.
    @discardableResult
    func expectFinding(_ kind: String, at host: Host? = nil, passwordFile: String? = nil) async throws -> [HostReport.Finding] {
        try await refusal(passwordFile: passwordFile).expectErrors(of: kind, at: host)
    }

    /// Runs `validate hosts`, which must reject `specFile`, and returns its report.
    func refusal(passwordFile: String? = nil) async throws -> HostReport {
        try await slipway("validate", "hosts", "-f", specFile, "-o", "json", passwordFile: passwordFile).expect(2).json(HostReport.self)
    }
}

extension HostReport {
    /// Returns a check's errors for `host`, or for all hosts if it is nil.
    /// - Throws: If there are none.
    func expectErrors(of kind: String, at host: HostsMock.Host?) throws -> [Finding] {
        let asked = hosts.filter { host == nil || "\($0.address)" == host?.address }
        let found = asked.flatMap(\.errors).filter { $0.check == kind }
        try check(!found.isEmpty, "no error of the check '\(kind)' is at \(host?.rawValue ?? "any host"):\n\(hosts)")
        return found
    }
}
