import Foundation
import Glibc

/// What the end-to-end tests are told about this machine (see scripts/test).
enum Setup {
    static let environment = ProcessInfo.processInfo.environment

    static var isCI: Bool { environment["CI"] == "true" }
    /// With CI=true nothing is skipped: what is missing fails the tests instead.
    static var mayRun: Bool { missing == nil || isCI }

    /// Why the tests cannot run here, nil when they can.
    static let missing: String? = {
        guard geteuid() == 0 else { return "local machines need root" }
        for name in ["SLIPWAY_TEST_BINARY", "SLIPWAY_TEST_MIRROR"] {
            guard let path = environment[name], !path.isEmpty else { return "\(name) is not set: run them with make test" }
            guard FileManager.default.fileExists(atPath: path) else { return "\(name): there is no \(path)" }
        }
        for program in ["kubectl", "python3", "curl"] where find(program) == nil { return "there is no \(program) on PATH" }
        return nil
    }()

    /// The minor release of Kubernetes that the mirror has.
    private static let minor: Int = {
        let text = try? String(contentsOfFile: "\(environment["SLIPWAY_TEST_MIRROR"] ?? "")/stable.txt", encoding: .utf8)
        return text.flatMap { $0.split(separator: ".").dropFirst().first }.flatMap { Int($0) } ?? 20
    }()

    /// The API version of disruption budgets.
    static var budgetVersion: String { minor >= 21 ? "policy/v1" : "policy/v1beta1" }

    /// A program on PATH.
    static func find(_ program: String) -> String? {
        (environment["PATH"] ?? "").split(separator: ":").lazy.map { "\($0)/\(program)" }.first { access($0, X_OK) == 0 }
    }

    /// Other stories run meanwhile, so only what carries our names is compared. `make test` compares the whole host itself.
    static var isSharedHost: Bool { environment["SLIPWAY_TEST_SHARED_HOST"] != nil }
}

/// A check that failed, in a sentence for the person who reads the log.
struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Fails the test at once: what comes after would only hide the cause.
func check(_ condition: Bool, _ sentence: @autoclosure () -> String) throws {
    guard condition else { throw Failure(sentence()) }
}

/// The value, or the end of the test.
func unwrap<Value>(_ value: Value?, _ sentence: @autoclosure () -> String) throws -> Value {
    guard let value else { throw Failure(sentence()) }
    return value
}

/// How long anything may take: much longer than it does, as machines may be busy.
let patience = Duration.seconds(600)

func seconds(since start: ContinuousClock.Instant) -> Double { (ContinuousClock.now - start) / .seconds(1) }

func text(_ seconds: Double) -> String { String(format: "%.1f s", seconds) }

/// Asks again until `condition` gives a value. A question that takes long is not asked more than a quarter of the time: what is waited
/// for needs the processors.
func until<Value>(
    within limit: Duration = patience, every pause: Duration = .milliseconds(250), _ sentence: @autoclosure () -> String,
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
