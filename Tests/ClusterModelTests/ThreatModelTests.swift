import Foundation
import Testing

/// The threat model may say that an attacker can't do something only if a test shows it.
@Suite struct ThreatModelTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..").standardized

    /// The tests for each attacker, by the beginning of its row.
    private static let evidence: [String: [String]] = [
        "Reads a copy of the state store": ["secretsRoundTripAndAreNeverStoredInPlaintext", "noSecretLeaks"],
        "Writes to the store": ["everyFlippedByteIsRefused", "secretsOfAnotherClusterAreRefused"],
        "Impersonates a machine": ["`A wrong host key is refused, on the jump host and on the target`", "changedHostKeyExitsWith77"],
        "Controls a non-local worker": ["workerAndEtcdRevealNothing", "nodesPassSecurityBenchmark"],
        "Controls a host whose sudo": ["userSSHConfigurationIsIgnored"],
        "Reaches a host over the internet": ["onlyTheSiteIsPublic"],
        "Is on the hosts' LAN": ["untrustedCertificateIsUnreachable"],
        "Controls a control plane node |": ["`No role can change them, even after trying to tag them as its own`"],
        "Has a role in some": ["userIsLimitedAndOffboarded"],
        "Reads etcd's files": ["workerAndEtcdRevealNothing"],
        "Controls a chart's repository": ["archivesRepositoriesAndRegistries", "programsGetNoCredentials", "schemaIsNotFetched"],
        "Changes a spec that CI plans": [
            "specStaysInItsRepository", "downloadIsReported", "programsGetNoCredentials", "noCommandQuotesTheWrongFile",
            "previewSendsThePasswordOnlyToKnownHosts",
        ],
        "Changes a chart of": ["same_as_helm"],
        "Reaches the keeper's": ["poolGrowsImmediatelyAndUpdateKeepsSize", "namedMachineIsRemovedButNotBelowMinimum"],
        "Creates Ingresses": ["`No role can change them, even after trying to tag them as its own`"],
        "Uses the cluster's name": ["sameNameClustersAreIsolated"],
    ]

    @Test func everyClaimHasATest() throws {
        let page = try String(contentsOf: Self.root.appending(path: "docs/reference/security.md"), encoding: .utf8)
        let table = try #require(page.components(separatedBy: "| Can't |\n|---|---|---|\n").dropFirst().first)
        let rows = table.components(separatedBy: "\n").prefix { $0.hasPrefix("| ") }.filter { !$0.hasSuffix("| |") }
        let attackers = rows.map { row in Self.evidence.keys.first { row.hasPrefix("| \($0)") } ?? row }
        #expect(Set(attackers) == Set(Self.evidence.keys))

        let tests = Self.root.appending(path: "Tests")
        let paths = try FileManager.default.subpathsOfDirectory(atPath: tests.path).filter { $0.hasSuffix(".swift") || $0.hasSuffix(".py") }
        let sources = try paths.reduce(into: Data()) { $0 += try Data(contentsOf: tests.appending(path: $1)) }
        for name in Set(Self.evidence.values.joined()) {
            let exists = ["func", "def"].contains { sources.range(of: Data("\($0) \(name)(".utf8)) != nil }
            #expect(exists, "there is no test \(name)")
        }
    }
}
