import ClusterModel

/// One check of the CIS benchmark (1.12, for Kubernetes 1.32 to 1.34) and how Slipway meets it.
public struct BenchmarkCheck: Sendable {
    public enum Verdict: Sendable, Equatable {
        case passes
        /// Passes from this Kubernetes minor release on, the first that supports the setting.
        case passesFrom(minor: Int)
        /// Slipway deviates for the reason given in `explanation`. The test verifies Slipway's alternative.
        case deviates
        /// The result depends on what users deploy.
        case users
    }

    public enum Scope: Sendable, Equatable { case controlPlane, nodes }

    /// A function that returns one line for each violation on a node.
    public typealias Test = @Sendable (BenchmarkNode) -> [String]

    /// The check's number in the benchmark.
    public var id: String
    /// A short paraphrase of the requirement.
    public var requirement: String
    public var verdict: Verdict
    public var explanation: String
    public var scope: Scope
    var test: Test?

    init(
        _ id: String, _ requirement: String, _ explanation: String, _ verdict: Verdict = .passes, on scope: Scope = .controlPlane,
        test: Test? = nil
    ) {
        self.id = id
        self.requirement = requirement
        self.verdict = verdict
        self.explanation = explanation
        self.scope = scope
        self.test = test
    }

    /// Whether the check is verified on nodes.
    public var isTested: Bool { test != nil }

    /// Returns whether the check has a test that applies to the node.
    public func appliesTo(_ node: BenchmarkNode) -> Bool {
        if case .passesFrom(let minor) = verdict, node.minor < minor { return false }
        return test != nil && (scope == .nodes || node.isControlPlane)
    }

    /// Returns the violations on the node, or an empty list if it passes.
    public func problems(on node: BenchmarkNode) -> [String] {
        guard appliesTo(node), let test else { return [] }
        return test(node).map { "\(id) \(requirement): \($0)" }
    }
}

/// Building blocks for tests.
extension BenchmarkCheck {
    /// Requires each path to exist with these permissions or stricter ones.
    static func mode(_ mode: Int, _ paths: @escaping @Sendable (BenchmarkNode) -> [String]) -> Test {
        { node in
            let found = paths(node)
            return (found.isEmpty ? ["no matching files"] : [])
                + found.compactMap { path in
                    guard let file = node.files[path] else { return "\(path) is missing" }
                    return file.mode & ~mode == 0 ? nil : "\(path) has mode \(String(file.mode, radix: 8))"
                }
        }
    }

    static func owner(_ owner: String = "root:root", _ paths: @escaping @Sendable (BenchmarkNode) -> [String]) -> Test {
        { node in
            let found = paths(node)
            return (found.isEmpty ? ["no matching files"] : [])
                + found.compactMap { path in
                    guard let file = node.files[path] else { return "\(path) is missing" }
                    return file.owner == owner ? nil : "\(path) is owned by \(file.owner)"
                }
        }
    }

    static func mode(_ mode: Int, _ paths: String...) -> Test { self.mode(mode) { _ in paths } }
    static func owner(_ paths: String...) -> Test { owner { _ in paths } }

    /// Requires the program to be running, and each named flag to satisfy `isGood`.
    static func flags(_ program: String, _ names: String..., isGood: @escaping @Sendable (String?) -> Bool) -> Test {
        { node in
            guard node.commands[program] != nil else { return ["\(program) is not running"] }
            return names.compactMap { name in
                let value = node.flag(program, name)
                return isGood(value) ? nil : "\(program) has --\(name)\(value.map { "=\($0)" } ?? " not set")"
            }
        }
    }

    static func given(_ program: String, _ names: String...) -> Test {
        { node in names.flatMap { flags(program, $0) { $0?.isEmpty == false }(node) } }
    }

    static func absent(_ program: String, _ names: String...) -> Test {
        { node in names.flatMap { flags(program, $0) { $0 == nil }(node) } }
    }

    static func flag(_ program: String, _ name: String, is value: String) -> Test { flags(program, name) { $0 == value } }
    static func flag(_ program: String, _ name: String, atLeast least: Int) -> Test { flags(program, name) { Int($0 ?? "") ?? 0 >= least } }
    static func flag(_ program: String, _ name: String, has word: String) -> Test {
        flags(program, name) { $0?.split(separator: ",").contains { $0 == word } == true }
    }
    static func flag(_ program: String, _ name: String, lacks word: String) -> Test {
        flags(program, name) { $0?.split(separator: ",").contains { $0 == word } != true }
    }

    static func field(_ path: String, of file: String, _ isGood: @escaping @Sendable (JSONValue?) -> Bool) -> Test {
        { node in
            guard node.configurations[file] != nil else { return ["\(file) is missing"] }
            let value = node.field(path, of: file)
            return isGood(value) ? [] : ["\(file) has \(path): \(value.map { "\($0)" } ?? "nothing")"]
        }
    }

    static func all(_ tests: Test...) -> Test { { node in tests.flatMap { $0(node) } } }
}
