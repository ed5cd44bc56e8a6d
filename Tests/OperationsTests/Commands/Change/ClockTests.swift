import Bootstrap
import ClusterModel
import Foundation
import PKI
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// The operator's clock is two days ahead, and is then corrected.
@Suite(.tier(.sampled)) struct ClockTests {
    private static let lead = 2 * 86_400.0
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)

    /// Simulated machines that also report their time, and whether their API server's certificate is valid at that time.
    private struct MachinesWithClocks: HostAccess {
        let simulator: Simulator
        let clock: TestClock

        func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
            let result = try await simulator.run(script, on: host, input: input, timeout: timeout)
            guard script.name == .observe else { return result }
            var fields = "{\"time\":\(Int(clock.now.timeIntervalSince1970)),"
            let pem = simulator.with { $0.machines[host.machine]?.files["/etc/kubernetes/pki/apiserver.crt"]?.text }
            if let start = try pem.map({ try CertificateDates.notBefore(pem: $0) }), start > clock.now {
                fields += "\"certificatesFrom\":\(Int(start.timeIntervalSince1970)),"
            }
            return HostResult(exitStatus: 0, output: Array(fields.utf8) + result.output.dropFirst(), errorOutput: [])
        }

        func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
            try await simulator.upload(content, to: path, mode: mode, on: host, timeout: timeout)
        }

        func close() async {}
    }

    private func context(_ harness: Harness, isAhead: Bool = false) -> OperationContext {
        var context = harness.context
        let (base, clock) = (context.infrastructure, harness.clock)
        let hosts = MachinesWithClocks(simulator: harness.simulator, clock: clock)
        context.infrastructure = { place in
            var infrastructure = try base(place)
            infrastructure.hosts = hosts
            return infrastructure
        }
        if isAhead { context.run.now = { clock.now.addingTimeInterval(Self.lead) } }
        return context
    }

    private func cluster(controlPlane: Int = 1) -> Cluster {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.kubernetesVersion = Self.version
        cluster.spec.controlPlane.count = controlPlane
        return cluster
    }

    private func withHarness(_ body: (Harness) async throws -> Void) async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [Self.version]), body)
    }

    private func secrets(_ harness: Harness) async throws -> ClusterSecrets {
        try ClusterSecrets(decoding: try #require(try await harness.store.readSecrets("demo")))
    }

    private func futureCertificates(_ harness: Harness) throws -> [String] {
        try harness.simulator.with { $0.machines }.flatMap { name, machine in
            try machine.files.filter { _, file in
                try file.text.contains("-----BEGIN CERTIFICATE-----") && CertificateDates.notBefore(pem: file.text) > harness.clock.now
            }.map { "\(name) \($0.key)" }
        }
    }

    private func remedies(_ harness: Harness) async throws -> [String] {
        let report = try await ValidateCluster(context(harness))("demo")
        return try #require(report.conditions.first { $0.name == .certificates }).problems.map(\.remedy.text)
    }

    private func expectHealthy(_ harness: Harness) async throws {
        #expect(try futureCertificates(harness) == [])
        #expect(try await secrets(harness).latestCAStart <= harness.clock.now)
        #expect(try await remedies(harness) == [])
        #expect(try await harness.validate() == [:])
    }

    @Test func createDeliversNothingFromTheFutureAndResumes() async throws {
        try await withHarness { harness in
            await #expect(throws: (any Error).self) {
                _ = try await CreateCluster(context(harness, isAhead: true))(cluster(), yes: true) { _ in }
            }
            #expect(try await secrets(harness).caStart > harness.clock.now)
            #expect(try futureCertificates(harness) == [])
            _ = try await CreateCluster(context(harness))(cluster(), yes: true) { _ in }
            try await expectHealthy(harness)
        }
    }

    @Test func rotateRefusesBeforeItCreatesAuthorities() async throws {
        try await withHarness { harness in
            try await harness.create(cluster())
            let before = try await secrets(harness)
            let error = try await expectError(.refused) {
                _ = try await RotateCluster(context(harness, isAhead: true))("demo", [.authorities], yes: true) { _ in }
            }
            #expect(error.cause.contains("is ahead of"))
            #expect(try await secrets(harness) == before)
        }
    }

    @Test(arguments: TestDepth.sample([0, 1, 2, 3], oneIn: 2)) func rotationWithFutureAuthoritiesResumesFromEveryStage(stages: Int)
        async throws
    {
        try await withHarness { harness in
            try await harness.create(cluster())
            let old = try await secrets(harness)
            let ahead = harness.clock.now.addingTimeInterval(Self.lead)
            var begun = try old.introducing([.authorities], clusterName: "demo", now: ahead)
            for _ in 0..<stages { begun = begun.advanced(now: ahead) }
            _ = try await harness.context.locked("demo", "test") { try await $0.saveSecrets(begun.encoded()) }
            #expect(try await remedies(harness) == ["run: slipway rotate cluster demo --authorities --yes"])
            _ = try await RotateCluster(context(harness))("demo", [], yes: true) { _ in }
            #expect(try await secrets(harness).rotation == nil)
            #expect(try await secrets(harness).authority(.etcd) != old.authority(.etcd))
            try await expectHealthy(harness)
        }
    }

    /// Covers a cluster whose machines had the same wrong clock.
    @Test(arguments: TestDepth.sample([1, 3], oneIn: 2)) func rotateReplacesFutureAuthoritiesInUse(controlPlane: Int) async throws {
        try await withHarness { harness in
            var ahead = harness.context
            ahead.run = context(harness, isAhead: true).run
            _ = try await CreateCluster(ahead)(cluster(controlPlane: controlPlane), yes: true) { _ in }
            #expect(try await remedies(harness).first == "run: slipway rotate cluster demo --authorities --yes")
            _ = try await RotateCluster(context(harness))("demo", [.authorities], yes: true) { _ in }
            try await expectHealthy(harness)
        }
    }

    @Test func updateRenewsFutureCertificate() async throws {
        try await withHarness { harness in
            try await harness.create(cluster())
            let request = CertificateRequest(name: "early", authority: .kubernetes, commonName: "early", usages: [.client])
            let early = try await secrets(harness).issue(request, now: harness.clock.now.addingTimeInterval(Self.lead))
            harness.simulator.machine(Harness.controlPlaneNode) {
                $0.files["/etc/kubernetes/pki/apiserver.crt"] = SimulatedFile(early.certificatePEM)
            }
            #expect(try await remedies(harness) == ["run: slipway update cluster demo --yes"])
            _ = try await UpdateCluster(context(harness))("demo", yes: true) { _ in }
            try await expectHealthy(harness)
        }
    }
}
