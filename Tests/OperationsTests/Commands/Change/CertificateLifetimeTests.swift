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

/// Clusters over several years. Certificates are renewed in time, by the machines themselves or by the command that `validate` suggests.
@Suite(.tier(.sampled)) struct CertificateLifetimeTests {
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let kubeletClient = "/var/lib/kubelet/pki/kubelet-client"

    /// A cluster whose machines have their own clock, which advances together with the operator's.
    private struct AgingCluster {
        let harness: Harness
        let clock: TestClock

        static func with(controlPlane: Int, _ body: (AgingCluster) async throws -> Void) async throws {
            let clock = TestClock()
            let simulator = Simulator(isIsolated: true, versions: [version], run: clock.context)
            try await Harness.with(simulator: simulator) { harness in
                var cluster = Fixtures.cluster(workers: 1)
                cluster.spec.kubernetesVersion = version
                cluster.spec.controlPlane.count = controlPlane
                _ = try await harness.create(cluster)
                try await body(AgingCluster(harness: harness, clock: clock))
            }
        }

        /// Advances time without running any command. Running kubelets renew their own certificates.
        func pass(days: Int) async throws {
            let secrets = try ClusterSecrets(decoding: try #require(try await harness.store.readSecrets("demo")))
            for _ in 0..<days / 10 {
                try await clock.context.sleep(.seconds(10 * 86_400))
                try await harness.clock.context.sleep(.seconds(10 * 86_400))
                let now = harness.clock.now
                for name in harness.simulator.with({ Array($0.machines.keys) }) {
                    let inUse = harness.simulator.with { $0.machines[name]?.files["\(kubeletClient)-current.pem"]?.text ?? "" }
                    let left = try CertificateDates.notAfter(pem: inUse).timeIntervalSince(now) / 86_400
                    // Only a running API can sign a new certificate.
                    let isServed = harness.simulator.with { contents in
                        contents.machines[name]?.services[.kubelet] == .active
                            && contents.machines.values.allSatisfy { $0.servesUntil.map { $0 > now } ?? true }
                    }
                    if isServed, left > 0, left < 60 {
                        let request = CertificateRequest(
                            name: "kubelet-client", authority: .kubernetes, commonName: "system:node:\(name)",
                            organizations: ["system:nodes"], usages: [.client])
                        let issued = try secrets.issue(request, now: now)
                        harness.simulator.machine(name) {
                            $0.files["\(kubeletClient)-current.pem"] = SimulatedFile(issued.certificatePEM)
                        }
                    } else if left <= 0 {
                        harness.simulator.machine(name) { $0.hasOldKubeletClient = true }
                    }
                }
            }
        }

        /// Returns the expired certificates on the machines, except the kubelet's initial one, which is no longer used.
        func expiredCertificates() throws -> [String] {
            let now = harness.clock.now
            return try harness.simulator.with { $0.machines }.flatMap { name, machine in
                try machine.files.filter { path, file in
                    guard file.text.contains("-----BEGIN CERTIFICATE-----"), path != "\(kubeletClient)-initial.pem" else { return false }
                    return try CertificateDates.notAfter(pem: file.text) <= now
                }.map { "\(name) \($0.key)" }
            }.sorted()
        }

        /// Returns the remedies that `validate` suggests.
        func remedies() async throws -> Set<String> {
            Set(try await ValidateCluster(harness.context)("demo").conditions.flatMap(\.problems).map(\.remedy.text))
        }

        func run(_ remedy: String) async throws {
            switch remedy {
            case "run: slipway update cluster demo --yes": try await harness.update()
            case "run: slipway start cluster demo --yes": _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            case "run: slipway rotate cluster demo --authorities --yes":
                _ = try await RotateCluster(harness.context)("demo", [.authorities], yes: true) { _ in }
            default: Issue.record("validate says: \(remedy)")
            }
        }

        /// Adds a worker, then removes one.
        func replaceWorker() async throws {
            for count in [2, 1] {
                var cluster = try await harness.state().desired
                cluster.spec.pools[0].count = count
                try await harness.update(cluster)
            }
        }
    }

    @Test func tenYearOldClusterIsHealthyAndAcceptsNewMachines() async throws {
        try await AgingCluster.with(controlPlane: TestDepth.isLong ? 3 : 1) { aging in
            let start = aging.harness.clock.now
            var done: [String] = []
            for checkNumber in 1...46 {
                try await aging.pass(days: 80)
                #expect(try aging.expiredCertificates() == [], "at check \(checkNumber)")
                while done.count < 9, let remedy = try await aging.remedies().min() {
                    done.append(remedy)
                    try await aging.run(remedy)
                }
                guard checkNumber % 11 == 0 || checkNumber > 44 else { continue }
                try await aging.replaceWorker()
                #expect(try await aging.harness.validate() == [:], "at check \(checkNumber)")
            }
            #expect(aging.harness.clock.now.timeIntervalSince(start) > 3653 * 86_400)
            #expect(done == ["run: slipway rotate cluster demo --authorities --yes"])
        }
    }

    @Test func clusterSurvivesTwoUnattendedYears() async throws {
        try await AgingCluster.with(controlPlane: 1) { aging in
            try await aging.pass(days: 730)
            #expect(try aging.expiredCertificates() == [])
            #expect(try await aging.remedies() == [])
            try await aging.replaceWorker()
            #expect(try await aging.harness.validate() == [:])
        }
    }

    @Test(arguments: [1, 3]) func startRevivesClusterStoppedForTwoYears(controlPlane: Int) async throws {
        try await AgingCluster.with(controlPlane: controlPlane) { aging in
            _ = try await StopCluster(aging.harness.context)("demo", yes: true) { _ in }
            try await aging.pass(days: 730)
            let remedies = try await aging.remedies()
            #expect(remedies == ["run: slipway start cluster demo --yes"])
            for remedy in remedies { try await aging.run(remedy) }
            #expect(try aging.expiredCertificates() == [])
            #expect(try await aging.harness.validate() == [:])
        }
    }

    /// Earlier releases issued all certificates for one year. Once they expire, the etcd members reject each other.
    @Test(arguments: [1, 3]) func updateRevivesClusterWithExpiredCertificates(controlPlane: Int) async throws {
        try await AgingCluster.with(controlPlane: controlPlane) { aging in
            let secrets = try ClusterSecrets(decoding: try #require(try await aging.harness.store.readSecrets("demo")))
            let request = CertificateRequest(name: "old", authority: .etcd, commonName: "old", usages: [.client])
            let old = try secrets.issue(request, now: aging.harness.clock.now)
            for name in aging.harness.simulator.with({ Array($0.machines.keys) }) {
                aging.harness.simulator.machine(name) { machine in
                    for (path, file) in machine.files where file.text.contains("-----BEGIN CERTIFICATE-----") && !path.hasSuffix("ca.crt") {
                        machine.files[path] = SimulatedFile(old.certificatePEM)
                    }
                    machine.certificatesUntil = Int(old.notAfter.timeIntervalSince1970)
                    machine.servesUntil = old.notAfter
                }
            }
            try await aging.pass(days: 300)
            #expect(try await aging.remedies() == ["run: slipway update cluster demo --yes"], "validate warns before they expire")
            try await aging.pass(days: 430)
            let problems = try await ValidateCluster(aging.harness.context)("demo").conditions.first { $0.name == .certificates }?.problems
            #expect(problems?.first?.remedy == "run: slipway update cluster demo --yes")
            try await aging.harness.update()
            #expect(try aging.expiredCertificates() == [])
            #expect(try await aging.harness.validate() == [:])
        }
    }
}
