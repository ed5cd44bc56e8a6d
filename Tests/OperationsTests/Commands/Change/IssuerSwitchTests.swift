import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// Changing the token issuer of a running three-node control plane.
@Suite(.tier(.sampled)) struct IssuerSwitchTests {
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let made = CreatedCluster(cluster(nil), versions: [version])

    private static func cluster(_ url: String?) -> Cluster {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.kubernetesVersion = version
        cluster.spec.controlPlane.count = 3
        var aws = AWSCloudSpec(region: "us-east-1")
        aws.issuerURL = url
        if url != nil { cluster.spec.cloud.aws = aws }
        return cluster
    }

    @Test func fileWithoutAddonsKeepsTheWebhookOnlyWithAnIssuer() throws {
        let issuer = "https://id.example.com"
        var stored = Self.cluster(issuer)
        stored.spec.addons = [AddonSpec(name: AddonSpec.dns), AddonSpec(name: AddonSpec.podIdentityWebhook)]
        func addons(ofFileWith url: String?) throws -> [String]? {
            var file = Self.cluster(url)
            file.spec.addons = nil
            return try file.merged(with: stored).spec.addons?.map(\.name)
        }
        #expect(try addons(ofFileWith: issuer) == [AddonSpec.dns, AddonSpec.podIdentityWebhook])
        #expect(try addons(ofFileWith: nil) == [AddonSpec.dns])
    }

    /// Returns the values of a flag, in order, for each API server.
    private static func values(of flag: String, in simulator: Simulator) -> [[String]] {
        let units: [String] = simulator.with { contents in
            contents.machines.values.compactMap { $0.files["/etc/systemd/system/kube-apiserver.service"]?.text }
        }
        return units.map { unit -> [String] in
            unit.components(separatedBy: "--\(flag)=").dropFirst().map { rest in String(rest.prefix { !$0.isWhitespace && $0 != "\"" }) }
        }
    }

    private static func issuers(in simulator: Simulator) -> [[String]] { values(of: "service-account-issuer", in: simulator) }

    /// Returns whether every server accepts the tokens that any of them signs, and those of the original issuer.
    private static func agree(_ servers: [[String]]) -> Bool {
        let signed = Set(servers.compactMap(\.first) + [TokenIssuer.inCluster])
        return servers.count == 3 && servers.allSatisfy { signed.isSubset(of: $0) }
    }

    @Test func tokensStayValidWhileIssuerIsEnabledChangedAndDisabled() async throws {
        try await Self.made.copy { harness in
            let uid = try await harness.uid
            let (own, one, two) = (TokenIssuer.inCluster, "https://one.example.com/\(uid)", "https://two.example.com/\(uid)")
            #expect(Self.values(of: "api-audiences", in: harness.simulator) == [[], [], []])
            let simulator = harness.simulator
            // The hook runs outside the test's task, so it reports a failure through a network tag.
            harness.events.watch { event in
                guard event.kind == .stepDone, !Self.agree(Self.issuers(in: simulator)) else { return }
                simulator.network(uid) { $0.tags["disagreed"] = "true" }
            }
            let stages: [(url: String?, issuers: [String])] = [
                ("https://one.example.com", [one, own]), ("https://two.example.com", [two, one, own]), (nil, [own, two, one]),
            ]
            for stage in stages {
                try await harness.update(Self.cluster(stage.url))
                #expect(Self.issuers(in: simulator) == [stage.issuers, stage.issuers, stage.issuers])
                #expect(Self.values(of: "api-audiences", in: simulator) == [[own], [own], [own]])
            }
            let tags = try await simulator.tags(try await harness.state().identity, machine: nil)
            #expect(tags != nil && tags?["disagreed"] == nil)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func olderStoreCopyDropsNoIssuer() async throws {
        try await Self.made.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            try await harness.update(Self.cluster("https://one.example.com"))
            try await harness.update(Self.cluster("https://two.example.com"))
            let before: [[String]] = Self.issuers(in: harness.simulator)
            try harness.restoreStore(copy)
            let error = try await expectError(.refused) { try await harness.update() }
            #expect(error.cause.contains("got the issuer https://two.example.com/"))
            var context = harness.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(Self.issuers(in: harness.simulator) == before)
            let providers: [String] = try await harness.state().issuerRecord.providers
            let uid = try await harness.uid
            #expect(providers == ["https://one.example.com/\(uid)", "https://two.example.com/\(uid)"])
        }
    }

    /// Enables the issuer in a run that the failpoints may kill, and returns a harness for the next run.
    private func switchOn(_ harness: Harness, through failpoints: Failpoints) async throws -> Harness {
        let simulator = Simulator(copying: harness.simulator, failpoints: failpoints)
        var context = Harness(folder: harness.folder, simulator: simulator, store: "state", clock: harness.clock).context
        context.store = FailpointStore(harness.store, failpoints: failpoints)
        do {
            _ = try await UpdateCluster(context)("demo", spec: Self.cluster("https://one.example.com"), yes: true) { _ in }
        } catch {
            guard failpoints.isDead else { throw error }
        }
        return Harness(folder: harness.folder, simulator: Simulator(copying: simulator), store: "state", clock: harness.clock)
    }

    @Test func killedSwitchCanBeResumedOrReverted() async throws {
        let all = Failpoints()
        _ = try await Self.made.copy { harness in try await switchOn(harness, through: all) }
        let parts = TestDepth.isLong ? 40 : 3
        for part in 1..<parts {
            try await Self.made.copy { harness in
                let next = try await switchOn(harness, through: Failpoints(last: max(1, part * all.names.count / parts)))
                #expect(Self.agree(Self.issuers(in: next.simulator)), "\(part)")
                let resumes = part % 2 == 1
                try await next.update(Self.cluster(resumes ? "https://one.example.com" : nil))
                let uid = try await next.uid
                let signer = resumes ? "https://one.example.com/\(uid)" : TokenIssuer.inCluster
                #expect(Self.issuers(in: next.simulator).compactMap(\.first) == [signer, signer, signer], "\(part)")
            }
        }
    }
}
