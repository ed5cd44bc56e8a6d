import Foundation
import Glibc
import TestSupport

/// Runs the built Slipway binary against one of the run's state stores, as a user would.
struct Store: Sendable {
    let harness: Harness
    let name: String
    /// The AWS mock, if the clusters run on it. Programs then use its API and resolve its names.
    var mock: AWSMock?
    /// Environment variables that override all others, for example to use a bucket instead of the folder.
    var variables: [String: String] = [:]

    init(harness: Harness, name: String, mock: AWSMock? = nil) {
        self.harness = harness
        self.name = name
        self.mock = mock
    }

    /// Runs a program from PATH where it can reach the clusters.
    func run(
        _ program: String, _ arguments: [String], input: [UInt8] = [], limit: Duration = defaultTimeout,
        meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        if let mock {
            return try await mock.run(
                program, arguments, input: input, environment: environment, limit: limit, meanwhile: meanwhile)
        }
        return try await harness.run(program, arguments, input: input, environment: environment, limit: limit, meanwhile: meanwhile)
    }

    var path: String { "\(harness.folder)/\(name)" }
    var environment: [String: String] {
        // On AWS, Slipway only has the permissions of the documented policy.
        let usual: [String: String] = ["SLIPWAY_STATE": path].merging(mock == nil ? [:] : ["AWS_ACCESS_KEY_ID": S3Server.operatorKey]) {
            $1
        }
        return usual.merging(variables) { $1 }
    }

    func folder(of cluster: String) -> String { "\(path)/\(cluster)" }

    /// Runs Slipway and logs the duration.
    @discardableResult
    func slipway(
        _ arguments: String..., input: [UInt8] = [], limit: Duration = defaultTimeout,
        meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        let result = try await run(harness.binary, arguments, input: input, limit: limit, meanwhile: meanwhile)
        _ = harness.uids
        let shown = arguments.map { $0 == harness.mirror ? "MIRROR" : $0 }.joined(separator: " ").split(separator: "\n").first ?? ""
        harness.say("\(text(result.seconds))  \(result.status)  slipway \(shown)")
        return result
    }

    /// Runs Slipway with JSON events, and sends it SIGKILL at `moment`.
    /// - Parameter later: Subsequent points. If the previous kill arrived late, `moment` may already be past, and the first of these is
    ///   used instead.
    /// - Returns: False if the run finished before the signal arrived.
    @discardableResult
    func kill(at moment: Moment, or later: [Moment] = [], _ arguments: [String]) async throws -> Bool {
        var reached = moment
        let killed = try await harness.run(harness.binary, arguments + ["-o", "json"], environment: environment) { program in
            reached = try await program.reach([moment] + later)
            program.send(SIGKILL)
        }
        _ = harness.uids
        let verb = arguments.first ?? ""
        if killed.status == 0 {
            harness.say("\(verb) was done before it could be killed \(reached.title)")
            return false
        }
        try check(killed.wasKilled, "'\(reached.title)': \(verb) ended with \(killed.status):\(killed.outputTail)")
        harness.countKill(of: verb)
        harness.say("killed \(verb) \(reached.title), after \(text(killed.seconds))")
        return true
    }

    /// Returns the `create` arguments for one control plane node and one worker.
    static func createArguments(_ cluster: String, mirror: String) -> [String] {
        [
            "create", "cluster", cluster, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1", "--node-count", "1",
            "--assets", mirror, "--yes",
        ]
    }

    /// Creates, or resumes creating, one control plane node and one worker. Events are printed as JSON lines.
    func create(_ cluster: String, meanwhile: (RunningProgram) async throws -> Void = { _ in }) async throws -> ProgramResult {
        let result = try await run(
            harness.binary, Self.createArguments(cluster, mirror: harness.mirror) + ["-o", "json"], meanwhile: meanwhile)
        _ = harness.uids
        harness.say("\(text(result.seconds))  \(result.status)  slipway create cluster \(cluster)")
        return result
    }

    // MARK: Queries

    struct Machine: Decodable, Equatable, Sendable {
        var name: String
        var role: String
        var status: String
        var zone: String
        var address: String?
        var accessAddress: String?
        var podCIDR: String
        var providerID: String?
        var hostKey: String?

        /// The fields that must not change while the machine exists.
        var identity: [String?] { [name, role, address, podCIDR, providerID, hostKey] }
    }

    private struct List<Item: Decodable>: Decodable { var items: [Item] }

    func machines(_ cluster: String) async throws -> [Machine] {
        try await slipway("get", "machines", cluster, "-o", "json").expect(0).json(List<Machine>.self).items
    }

    struct Report: Decodable {
        struct Problem: Decodable {
            var address: String
            var cause: String
            var remedy: String
        }
        struct Condition: Decodable {
            var name: String
            var passed: Bool
            var problems: [Problem]
        }
        var isHealthy: Bool
        var conditions: [Condition]

        var problems: [Problem] { conditions.flatMap(\.problems) }
        var text: String { problems.map { "\n    | \($0.address): \($0.cause)" }.joined() }
    }

    /// - Throws: If the exit code contradicts the report.
    func validate(_ cluster: String, wait: String? = nil) async throws -> Report {
        let result =
            if let wait { try await slipway("validate", "cluster", cluster, "-o", "json", "--wait", wait) } else {
                try await slipway("validate", "cluster", cluster, "-o", "json")
            }
        let report = try result.json(Report.self)
        try result.expect(report.isHealthy ? 0 : 2)
        return report
    }

    func expectHealthy(_ cluster: String, wait: String? = nil) async throws {
        let report = try await validate(cluster, wait: wait)
        try check(report.isHealthy, "cluster \(cluster) is not healthy:\(report.text)")
    }

    /// Checks that the cluster is unhealthy, with a problem at this address.
    func expectProblem(_ cluster: String, at address: String) async throws {
        let report = try await validate(cluster)
        try check(!report.isHealthy, "cluster \(cluster) is healthy, but \(address) is not")
        try check(report.problems.contains { $0.address == address }, "no problem is at \(address):\(report.text)")
    }

    /// Runs a script on a machine with `slipway ssh`.
    @discardableResult
    func on(_ machine: String, of cluster: String, _ script: String, input: [UInt8] = []) async throws -> String {
        let result = try await run(harness.binary, ["ssh", cluster, machine, "--", script], input: input)
        try result.expect(0)
        return result.output
    }

    // MARK: Kubernetes

    /// Runs `kubectl` with the exported kubeconfig.
    @discardableResult
    func kubectl(_ cluster: String, _ arguments: String..., input: String = "") async throws -> String {
        let result = try await run("kubectl", ["--context", cluster] + arguments, input: Array(input.utf8))
        return try result.expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }
}

extension [Store.Machine] {
    var control: Store.Machine {
        get throws { try unwrap(first { $0.role == "control-plane" }, "there is no control plane machine") }
    }
    var worker: Store.Machine {
        get throws { try unwrap(first { $0.role == "worker" }, "there is no worker") }
    }
}
