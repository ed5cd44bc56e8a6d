import Foundation
import TestSupport
import TestTiers
import Testing

/// Checks how tests and their cases are selected.
@Suite struct TestSelectionTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..").standardized

    /// A trait that the script overlooks would put its test into the wrong part of the run.
    @Test(arguments: ["long", "sampled", "realTime", "matrix"]) func scriptFindsEveryTrait(_ tier: String) throws {
        let found = try Self.lines(of: #"scripts/testing/tiers "$1""#, tier)
        let written = try Self.lines(of: #"grep -rF --include='*.swift' ".tier(.$1)" Tests/*Tests"#, tier)
        #expect(!found.isEmpty && Set(found).count == written.count)
    }

    @Test(.tier(.sampled)) func scriptNamesATestAsTheRunnerDoes() throws {
        let id = "\(try #require(Test.current).id)"
        let filters = try Self.lines(of: #"scripts/testing/tiers "$1""#, "sampled")
        let matching = try filters.filter { try id.contains(Regex($0)) }
        #expect(matching.count == 1)
    }

    @Test(arguments: [
        ("Sources/Core/Planning/Any.swift", ["SmokeTests", "SourceRuleTests", "^PlanningTests[.]"]),
        ("Sources/Providers/AWSCloud/Any.swift", ["SourceRuleTests", "^AWSCloudTests[.]"]),
        ("Tests/ClusterModelTests/SourceRuleTests.swift", ["^ClusterModelTests[.]SourceRuleTests/"]),
        ("Tests/BootstrapTests/Golden/any.txt", ["^BootstrapTests[.]"]),
        ("Tests/Support/SimulatedProgram/Simulation.swift", ["^SlipwayCommandsTests[.]"]),
        ("Plugins/CommitStamp/Any.swift", ["SmokeTests", "VersionTests"]),
        ("Plugins/EmbedTemplates/Any.swift", ["SmokeTests", "^BootstrapTests[.]", "^HostsCloudTests[.]", "^LocalCloudTests[.]"]),
        ("LICENSE", []),
    ])
    func changeSelectsOnlyItsTests(path: String, filters: [String]) throws {
        #expect(try Self.affectedTests(path) == filters)
    }

    @Test(arguments: [
        ("Tests/Support/TestSupport/FolderCopy.swift", "^SlipwayCommandsTests[.]ManualTests/"),
        ("Tests/Support/TestSupport/LoopbackConnection.swift", "^AWSCloudTests[.]FaultTests/"),
        ("Tests/Mocks/moto_limits/policy.py", "^AWSCloudTests[.]FaultTests/"),
        ("Tests/Mocks/Autoscaler/autoscaler.py", "^SlipwayCommandsTests[.]AutoscalerServiceTests/"),
    ])
    func changedHelperSelectsItsUsers(path: String, user: String) throws {
        let filters = try Self.affectedTests(path)
        #expect(filters.contains(user))
        #expect(!filters.contains { $0.contains("PlanAuditTests") })
    }

    @Test func casesAreSelectedByPrefixAndAMisspelledOneFails() throws {
        let names = ["create, 1 node", "create, 3 nodes", "roll/aws", "roll/local"]
        func select(_ text: String) throws -> [String]? { try CaseSelection(text)?.select(from: names) { $0 } }
        #expect(try select("create, 3,roll/") == ["create, 3 nodes", "roll/aws", "roll/local"])
        #expect(try select("") == nil)
        #expect(throws: CaseSelection.UnknownCase.self) { try select("create,rol/aws") }
    }

    /// The manifest ignores a name in these lists that no target has.
    @Test(arguments: ["optimizedForTests", "unoptimizedInRelease"]) func everyModuleWithItsOwnOptimizationExists(_ list: String) throws {
        let manifest = try String(contentsOf: Self.root.appending(path: "Package.swift"), encoding: .utf8)
        let start = try #require(manifest.firstRange(of: "let \(list): Set = ["))
        let entries = manifest[start.upperBound...].prefix { $0 != "]" }
        let modules = entries.matches(of: /"(\w+)"/).map { $0.1 }
        let targets = manifest.matches(of: /target\(\s*"(\w+)", in:/).map { $0.1 }
        #expect(modules.count > 5)
        #expect(Set(modules).subtracting(targets) == [])
    }

    private static func affectedTests(_ path: String) throws -> [String] {
        try lines(of: #"echo "$1" | scripts/testing/affected-tests"#, path)
    }

    private static func lines(of script: String, _ argument: String) throws -> [String] {
        let output = Pipe()
        let shell = Process()
        shell.executableURL = URL(filePath: "/bin/sh")
        shell.arguments = ["-c", script, "sh", argument]
        shell.currentDirectoryURL = root
        shell.standardOutput = output
        try shell.run()
        let printed = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        shell.waitUntilExit()
        #expect(shell.terminationStatus == 0)
        return printed.split(separator: "\n").map(String.init)
    }
}
