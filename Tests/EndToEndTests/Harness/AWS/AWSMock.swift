import Foundation
import TestSupport

/// The AWS mock on this host (Tests/Mocks/AWS): the API, a real machine for every instance, and networks that only allow the configured
/// traffic. It exits with this process, and only one can run on a host.
final class AWSMock: Sendable {
    /// The settings that the mock prints when it is ready.
    struct Ready: Decodable, Sendable {
        var port: Int
        /// The port of the control API, which tests use to bypass the AWS API.
        var control: Int
        var folder: String
        /// A copy of /etc/hosts that includes the mock's names, for programs that must resolve them.
        var hosts: String
        /// The source address that machines see for programs on the host.
        var hostAddress: String
    }

    static let folder = "/var/lib/slipaws"
    private static let sources = URL(filePath: #filePath).appending(path: "../../../../Mocks/AWS").standardizedFileURL.path

    let ready: Ready
    let harness: Harness
    private let process: ServerProcess

    /// Why the mock cannot run here, or nil if it can.
    static let missing: String? = {
        if let missing = Setup.missing { return missing }
        guard S3Server.python != nil else { return "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test" }
        for program in ["nft", "conntrack", "ssh", "ssh-keygen"] where Setup.find(program) == nil {
            return "there is no \(program) on PATH"
        }
        return nil
    }()

    /// The script that tests the mock itself.
    static var selftest: String { "\(sources)/selftest.py" }
    /// The script that creates a load balancer for a Service.
    static var serviceController: String { "\(sources)/service_controller.py" }
    static var python: String { get throws { try unwrap(S3Server.python, missing ?? "no Python") } }

    private init(_ process: ServerProcess, harness: Harness) throws {
        self.process = process
        self.harness = harness
        do {
            ready = try JSONDecoder().decode(Ready.self, from: Data(process.firstLine.utf8))
        } catch {
            process.end()
            throw Failure("the mock printed: \(process.firstLine)")
        }
    }

    /// Runs `body` with a new mock, and always stops the mock afterwards. Console logs are saved as artifacts.
    static func with<Result>(_ harness: Harness, _ body: (AWSMock) async throws -> Result) async throws -> Result {
        let mock = try await start(harness)
        do {
            let result = try await body(mock)
            await mock.process.finish()
            return result
        } catch {
            await mock.process.finish()
            throw error
        }
    }

    /// Starts the mock. The first start on a host builds the machine image, which takes two minutes.
    static func start(_ harness: Harness) async throws -> AWSMock {
        if let missing { throw Failure("the AWS mock cannot run: \(missing)") }
        let python = try python
        var environment = ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "\(harness.folder)/home"]
        environment["SLIPWAY_CACHE"] = Setup.environment["SLIPWAY_CACHE"]
        let arguments = ["-B", "\(sources)/main.py", "--logs", "\(harness.artifacts)/consoles"]
        return try AWSMock(try await ServerProcess.started(python, arguments, environment: environment), harness: harness)
    }

    /// Kills the mock without letting it clean up. The next one cleans up instead.
    func kill() { process.kill() }

    // MARK: Running programs

    /// Points a program at the mock, and away from real AWS. The region differs from the clusters', which their specs set.
    var environment: [String: String] {
        [
            "AWS_ENDPOINT_URL": "http://127.0.0.1:\(ready.port)", "AWS_REGION": "eu-west-1", "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE",
            "AWS_SECRET_ACCESS_KEY": "example", "AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": "/nonexistent",
            "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent",
        ]
    }

    /// Runs a program from PATH that can reach the API and resolve the mock's names, such as a load balancer's.
    func run(
        _ program: String, _ arguments: [String], input: [UInt8] = [], environment added: [String: String] = [:],
        limit: Duration = defaultTimeout, meanwhile: (RunningProgram) async throws -> Void = { _ in }
    ) async throws -> ProgramResult {
        // The final exec keeps the process ID, so signals reach the program itself.
        let script = "mount -n --bind \"$1\" /etc/hosts; shift; exec \"$@\""
        return try await harness.run(
            "unshare", ["--mount", "--propagation", "private", "--", "sh", "-euc", script, "sh", ready.hosts, program] + arguments,
            input: input, environment: environment.merging(added) { $1 }, limit: limit, meanwhile: meanwhile)
    }

    // MARK: Control API

    /// Queries the mock's control API. Its README.md lists the verbs.
    func query<Answer: Decodable>(_ verb: String, as type: Answer.Type) async throws -> Answer {
        try await curl(verb, []).json(type)
    }

    /// Sends a command to the mock's control API.
    /// - Parameter body: A JSON object.
    @discardableResult
    func post(_ verb: String, _ body: String = "{}") async throws -> ProgramResult { try await curl(verb, ["--data-binary", body]) }

    /// Serves a folder on the mock's internet, and returns its URL.
    func publish(_ folder: String) async throws -> String {
        struct Published: Decodable { var url: String }
        return try await post("publish", #"{"folder": "\#(folder)"}"#).json(Published.self).url
    }

    /// Limits traffic from the host to machines to `rate`, in tc(8) syntax.
    func limit(to rate: String) async throws { try await post("limit", #"{"rate": "\#(rate)"}"#) }

    /// Bytes that the host has sent to machines.
    var sent: Int {
        get throws {
            let text = try String(contentsOfFile: "/sys/class/net/slipaws0/statistics/tx_bytes", encoding: .utf8)
            return try unwrap(Int(text.trimmingCharacters(in: .whitespacesAndNewlines)), "the link says \(text)")
        }
    }

    /// Waits until machines, networks and load balancers reflect all API calls so far.
    func settle() async throws { try await post("settle") }

    private func curl(_ verb: String, _ arguments: [String]) async throws -> ProgramResult {
        try await harness.run(
            "curl", ["--silent", "--show-error", "--fail-with-body"] + arguments + ["http://127.0.0.1:\(ready.control)/\(verb)"]
        ).expect(0)
    }
}
