import ClusterModel
import Foundation
import Glibc

/// The test environment's settings, which scripts/test provides.
enum Setup {
    static let environment = ProcessInfo.processInfo.environment

    /// Why the tests cannot run here, or nil if they can.
    static let missing: String? = {
        guard geteuid() == 0 else { return "local machines need root" }
        for name in ["SLIPWAY_TEST_BINARY", "SLIPWAY_TEST_MIRROR"] {
            guard let path = environment[name], !path.isEmpty else { return "\(name) is not set: run them with make test" }
            guard FileManager.default.fileExists(atPath: path) else { return "\(name): there is no \(path)" }
        }
        for program in ["kubectl", "python3", "curl"] where find(program) == nil { return "there is no \(program) on PATH" }
        return nil
    }()

    static let mirror = environment["SLIPWAY_TEST_MIRROR"] ?? ""

    /// Whether the README's commands may use the internet, as in `make test-official`.
    static let usesOfficialSource = environment["SLIPWAY_TEST_OFFICIAL"]?.isEmpty == false

    /// The newest release of Kubernetes that the mirror has.
    static let release = release(in: "stable.txt")
    /// The mirror's newest release of the previous minor version. Nil for a mirror of 1.20.
    static let previousRelease = release.flatMap { release(in: "stable-1.\($0.minor - 1).txt") }

    private static func release(in file: String) -> KubernetesVersion? {
        let text = try? String(contentsOfFile: "\(mirror)/\(file)", encoding: .utf8)
        return text.flatMap { KubernetesVersion($0.trimmingCharacters(in: .whitespacesAndNewlines)) }
    }

    /// A mirror of Kubernetes 1.20, for the long tests.
    static let legacyMirror = environment["SLIPWAY_TEST_LEGACY_MIRROR"] ?? mirror

    /// The program of the earlier release whose clusters a suite takes over.
    static let previousProgram = environment["SLIPWAY_TEST_PREVIOUS_BINARY"]

    /// The archives with the images of the pod identity webhook and the Load Balancer Controller, as far as they are given.
    static let awsAddonImages = ["SLIPWAY_TEST_POD_IDENTITY", "SLIPWAY_TEST_LB_CONTROLLER"].compactMap { environment[$0] }

    /// The API version of disruption budgets.
    static var budgetVersion: String { release?.isAtLeast(1, 21) == true ? "policy/v1" : "policy/v1beta1" }

    /// Finds a program on PATH.
    static func find(_ program: String) -> String? {
        (environment["PATH"] ?? "").split(separator: ":").lazy.map { "\($0)/\(program)" }.first { access($0, X_OK) == 0 }
    }

    /// True if other suites run concurrently, so only this run's resources are compared. `make test` compares the whole host.
    static var isSharedHost: Bool { environment["SLIPWAY_TEST_SHARED_HOST"] != nil }
}

/// A failed check, with a message for the log.
struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Fails the test immediately, because later failures would only hide the cause.
func check(_ condition: Bool, _ sentence: @autoclosure () -> String) throws {
    guard condition else { throw Failure(sentence()) }
}

/// Returns the value, or fails the test if it is nil.
func unwrap<Value>(_ value: Value?, _ sentence: @autoclosure () -> String) throws -> Value {
    guard let value else { throw Failure(sentence()) }
    return value
}

/// The default timeout. It is generous, because the host may be busy.
let defaultTimeout = Duration.seconds(600)

func seconds(since start: ContinuousClock.Instant) -> Double { (ContinuousClock.now - start) / .seconds(1) }

func text(_ seconds: Double) -> String { String(format: "%.1f s", seconds) }

/// Polls until `condition` returns a value. Slow conditions are polled less often, about a quarter of the time, to leave the CPU to
/// whatever is being waited for.
func until<Value>(
    within limit: Duration = defaultTimeout, every pause: Duration = .milliseconds(250), _ sentence: @autoclosure () -> String,
    _ condition: () async throws -> Value?
) async throws -> Value {
    let deadline = ContinuousClock.now + limit
    while true {
        let asked = ContinuousClock.now
        if let value = try await condition() { return value }
        try check(ContinuousClock.now < deadline, "not within \(limit): \(sentence())")
        try await Task.sleep(for: max(pause, min((ContinuousClock.now - asked) * 3, pause * 6)))
    }
}
