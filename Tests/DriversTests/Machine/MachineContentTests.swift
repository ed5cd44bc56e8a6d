import Bootstrap
import ClusterModel
import Foundation
import PKI
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct MachineContentTests {
    /// A worker, its desired content, and a fake host that responds for it.
    private struct Scenario {
        /// A fragment that only occurs in the script that records the delivered files.
        static let finish = ContentManifest.path + ".new"

        let harness = StepHarness(Fixtures.state([Fixtures.machine(.controlPlane), Fixtures.machine(.worker)]))
        let hosts: FakeHosts
        let content: NodeContent
        let secrets: ClusterSecrets
        let driver: MachineDriver
        let step: Step

        init(_ machine: String = Sample.worker) throws {
            secrets = try Sample.secrets.get()
            hosts = FakeHosts(log: harness.log)
            content = try NodeContent.render(NodeContents.input(machine, state: harness.state, secretsVersion: secrets.versionID))
            let secretsCache = try Sample.secretsCache()
            driver = MachineDriver(
                login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
            step = Sample.step(.host, machine, .machine(.installContent(specDigest: content.specDigest)))
        }

        func facts(
            digest: String = "", damaged: [String] = [], until: Int? = nil, secrets: String = "", release: String = "",
            services: String = ""
        ) {
            let list = damaged.map { "\"\($0)\"" }.joined(separator: ",")
            hosts.on(
                ObservationScript.text,
                says: """
                    {"specDigest":"\(digest)","damagedFiles":[\(list)],"binaries":"","services":{\(services)},"hasEtcdData":false,"bootID":"b",\
                    "certificatesUntil":\(until.map { "\($0)" } ?? "null"),"secrets":"\(secrets)","release":"\(release)"}
                    """)
        }

        /// Makes the machine report its certificates as installed, except those in `missing`.
        func present(_ lifetime: Duration = .seconds(365 * 86_400), without missing: Set<String> = []) throws {
            var text = ""
            for certificate in content.certificates where !missing.contains(certificate.name) {
                let issued = try secrets.issue(certificate.request, now: Sample.start, lifetime: lifetime)
                text += "= \(certificate.name)\n"
                for path in certificate.paths { text += "\(FakeAssets.digest(path))  \(path)\n" }
                text += issued.certificatePEM
            }
            hosts.on("if [ -s ", says: text)
        }

        func delivery(changed: [String]) {
            hosts.on(NodeDelivery.script().text, says: changed.map { $0 + "\n" }.joined())
        }

        func run() async throws -> StepOutcome { try await driver.perform(step, in: harness.context) }

        var archive: String { String(decoding: hosts.calls.first { $0.script == NodeDelivery.script().text }?.input ?? [], as: UTF8.self) }
        /// Returns true if the file was in the delivered archive.
        func sent(_ path: String) -> Bool { archive.contains(String(path.dropFirst()) + "\0") }
        func call(_ fragment: String) -> FakeHosts.Call? { hosts.calls.first { $0.script.contains(fragment) } }
    }

    @Test func pauseImageGetsItsNewNameBeforeContainerdRestarts() async throws {
        let scenario = try Scenario()
        scenario.facts(digest: "0123", services: #""containerd.service":"active""#)
        try scenario.present()
        scenario.delivery(changed: [NodePaths.containerdConfiguration])
        let (tag, restart) = ("images tag slipway.dev/pause:1 slipway.invalid/pause:1", "try-restart containerd.service")
        for fragment in [tag, restart, "for turn in", "content.json.new"] { scenario.hosts.on(fragment) }
        #expect(try await scenario.run() == .changed)
        let order = scenario.hosts.calls.compactMap { call in [tag, restart].first { call.script.contains($0) } }
        #expect(order == [tag, restart])
    }

    @Test func upToDateContentIsLeftAlone() async throws {
        let scenario = try Scenario()
        scenario.facts(digest: scenario.content.specDigest, until: Int(Sample.start.timeIntervalSince1970) + 91 * 86_400)
        #expect(try await scenario.run() == .unchanged)
        #expect(scenario.hosts.calls.count == 1)
    }

    /// The planner couldn't check this, because the machine was unreachable.
    @Test func newerContentIsNeverRolledBack() async throws {
        for (secrets, release, cause) in [
            ("1-0abc", "", "they were rotated since"), ("", "99.0.0", "the machine has files from Slipway 99.0.0"),
        ] {
            let scenario = try Scenario()
            scenario.facts(digest: "0000", secrets: secrets, release: release)
            let error = try await expectError(.refused) { _ = try await scenario.run() }
            #expect(error.cause.contains(cause))
            #expect(scenario.hosts.calls.allSatisfy { $0.script == ObservationScript.text }, "machines were only observed")
        }
    }

    @Test func newMachineGetsAllFilesAndTheManifestLast() async throws {
        let scenario = try Scenario()
        scenario.facts()
        scenario.hosts.on("if [ -s ")
        scenario.delivery(changed: scenario.content.files.map(\.path))
        scenario.hosts.on("systemctl daemon-reload")
        scenario.hosts.on(Scenario.finish)
        #expect(try await scenario.run() == .changed)
        for file in scenario.content.files { #expect(scenario.sent(file.path), "\(file.path)") }
        let scripts = scenario.hosts.calls.map(\.script)
        try #require(scripts.count == 5)
        #expect(scripts[3] == "set -eu\nsystemctl daemon-reload", "nothing runs yet, so nothing is restarted")
        #expect(scripts[4].contains(scenario.content.specDigest) && scripts[4].contains("certificatesUntil"))
    }

    @Test func lostManifestRestartsRunningServices() async throws {
        let scenario = try Scenario()
        scenario.facts(services: #""kubelet.service":"active""#)
        scenario.hosts.on("if [ -s ")
        scenario.delivery(changed: scenario.content.files.map(\.path))
        for fragment in ["systemctl daemon-reload", "for turn in", Scenario.finish] { scenario.hosts.on(fragment) }
        _ = try await scenario.run()
        #expect(scenario.call("try-restart")?.script.contains("kubelet.service") == true)
        #expect(scenario.call("for turn in") != nil, "restarted services are awaited")
    }

    @Test func secretsAreSentOnlyOnStandardInput() async throws {
        let scenario = try Scenario(Sample.controlPlaneNode)
        scenario.facts()
        scenario.hosts.on("if [ -s ")
        scenario.delivery(changed: scenario.content.files.map(\.path))
        scenario.hosts.on("systemctl daemon-reload")
        scenario.hosts.on("for turn in")
        scenario.hosts.on(Scenario.finish)
        _ = try await scenario.run()
        #expect(scenario.archive.contains("PRIVATE KEY"))
        let encryption = Data(scenario.secrets.encryptionKey.reveal()).base64EncodedString()
        #expect(scenario.archive.contains(encryption))
        for call in scenario.hosts.calls {
            #expect(!call.script.contains("PRIVATE KEY") && !call.script.contains(encryption))
        }
        #expect(!scenario.harness.progress.joined().contains("PRIVATE"))
        // The certificates expire with their CA, and the kubelet renews its own.
        let request = try #require(scenario.content.certificates.first).request
        let end = try scenario.secrets.issue(request, now: Sample.start, lifetime: CertificateAuthority.lifetime).notAfter
        #expect(end.timeIntervalSince(Sample.start) > 9 * 365 * 86_400)
        let finish = try #require(scenario.call(Scenario.finish)).script
        #expect(finish.contains("\"certificatesUntil\":\"\(Int(end.timeIntervalSince1970))\""))
    }

    @Test func validCertificatesAreKept() async throws {
        let scenario = try Scenario()
        scenario.facts(digest: "0000")
        try scenario.present()
        scenario.delivery(changed: [])
        scenario.hosts.on(Scenario.finish)
        _ = try await scenario.run()
        #expect(!scenario.archive.contains("PRIVATE KEY"), "their keys exist only on the machine")
        let finish = try #require(scenario.call(Scenario.finish)).script
        for certificate in scenario.content.certificates {
            for path in certificate.paths where scenario.content.file(at: path)?.inDigest == true {
                #expect(finish.contains("\(FakeAssets.digest(path))  \(path)"), "\(path) is still in the checksums")
            }
        }
        let until = Int(Sample.start.timeIntervalSince1970) + 365 * 86_400
        #expect(finish.contains("\"certificatesUntil\":\"\(until)\""))
        #expect(scenario.hosts.calls.count == 4, "nothing changed, so nothing is restarted")
    }

    @Test func certificatesWithLessThanNinetyDaysAreIssuedAgain() async throws {
        for (days, isKept) in [(89, false), (91, true)] {
            let scenario = try Scenario()
            scenario.facts(digest: scenario.content.specDigest, until: Int(Sample.start.timeIntervalSince1970) + 89 * 86_400)
            try scenario.present(.seconds(days * 86_400))
            scenario.delivery(changed: [])
            scenario.hosts.on(Scenario.finish)
            _ = try await scenario.run()
            #expect(scenario.archive.contains("PRIVATE KEY") == !isKept, "\(days) days")
        }
    }

    @Test func onlyTheDamagedOrMissingCertificateIsReissued() async throws {
        let whole = try Scenario()
        let victim = try #require(whole.content.certificates.first { $0.paths.contains { whole.content.file(at: $0)?.inDigest == true } })
        let others = whole.content.certificates.filter { $0.name != victim.name }
        for isDamaged in [true, false] {
            let scenario = try Scenario()
            scenario.facts(digest: scenario.content.specDigest, damaged: isDamaged ? [victim.paths[0]] : ["/etc/other"])
            try scenario.present(without: isDamaged ? [] : [victim.name])
            scenario.delivery(changed: [])
            scenario.hosts.on(Scenario.finish)
            _ = try await scenario.run()
            for path in victim.paths { #expect(scenario.sent(path), "\(path)") }
            for path in others.flatMap(\.paths) { #expect(!scenario.sent(path), "\(path)") }
        }
    }

    @Test func onlyServicesWithChangedFilesAreRestarted() async throws {
        let scenario = try Scenario()
        scenario.facts(digest: "0000")
        try scenario.present()
        let config = try #require(scenario.content.files.first { $0.effect == .restart([.proxy]) && !$0.path.hasPrefix(NodePaths.units) })
        scenario.delivery(changed: [config.path])
        scenario.hosts.on("systemctl try-restart kube-proxy.service")
        scenario.hosts.on("for turn in")
        scenario.hosts.on(Scenario.finish)
        _ = try await scenario.run()
        let effect = try #require(scenario.call("try-restart")).script
        #expect(!effect.contains("kubelet") && !effect.contains("daemon-reload"))
        #expect(scenario.harness.progress == ["applying: kube-proxy"])
    }

    @Test func failedReloadLeavesDeliveryUnrecorded() async throws {
        let scenario = try Scenario()
        scenario.facts()
        scenario.hosts.on("if [ -s ")
        scenario.delivery(changed: scenario.content.files.map(\.path))
        scenario.hosts.on("systemctl daemon-reload", status: 1, error: "Job for kubelet.service failed.\n")
        let error = try await expectError(.failed) { _ = try await scenario.run() }
        #expect(error.doing == "applying what changed" && error.log == ["Job for kubelet.service failed."])
        #expect(scenario.call(Scenario.finish) == nil, "the delivery is not recorded as complete")
    }

    @Test func installFailsWithoutANetwork() async throws {
        var state = Fixtures.state([Fixtures.machine(.worker)])
        state.network = nil
        let harness = StepHarness(state)
        let secretsCache = try Sample.secretsCache()
        let driver = MachineDriver(
            login: MachineLogin(hosts: FakeHosts(), secretsCache: secretsCache), assets: { _, _ in FakeAssets() },
            secretsCache: secretsCache)
        let error = try await expectError(.failed) {
            _ = try await driver.perform(Sample.step(.host, Sample.worker, .machine(.installContent(specDigest: ""))), in: harness.context)
        }
        #expect(error.address == Address(.host, Sample.worker))
    }
}

@Suite struct CertificateReuseTests {
    private let request = CertificateRequest(
        name: "kubelet", authority: .kubernetes, commonName: "system:node:demo", organizations: ["system:nodes"], dnsNames: ["demo"],
        addresses: [Fixtures.address("100.96.8.21")], usages: [.client, .server])

    @Test func certificateIsReusedOnlyForSameRequestAndAuthority() throws {
        let secrets = try Sample.secrets.get()
        let now = Sample.start
        let pem = try secrets.issue(request, now: now).certificatePEM
        #expect(CertificateReuse.serves(pem, for: request, secrets: secrets, now: now))
        var others = [request, request, request, request, request]
        others[0].addresses = [Fixtures.address("100.96.8.22")]
        others[1].commonName = "system:node:other"
        others[2].usages = [.client]
        others[3].authority = .etcd
        others[4].dnsNames = ["demo", "more"]
        for other in others { #expect(!CertificateReuse.serves(pem, for: other, secrets: secrets, now: now), "\(other)") }
        let foreign = try ClusterSecrets.generate(clusterName: "demo", now: now)
        #expect(!CertificateReuse.serves(pem, for: request, secrets: foreign, now: now))
        for damaged in ["", "rubbish", String(pem.dropLast(60)), pem.replacing("A", with: "B")] {
            #expect(!CertificateReuse.serves(damaged, for: request, secrets: secrets, now: now))
        }
    }

    @Test func certificateIsReusedUntilNinetyDaysBeforeExpiry() throws {
        let secrets = try Sample.secrets.get()
        let pem = try secrets.issue(request, now: Sample.start, lifetime: .seconds(100 * 86_400)).certificatePEM
        #expect(CertificateReuse.serves(pem, for: request, secrets: secrets, now: Sample.start.addingTimeInterval(10 * 86_400 - 1)))
        #expect(!CertificateReuse.serves(pem, for: request, secrets: secrets, now: Sample.start.addingTimeInterval(10 * 86_400)))
    }

    /// A new certificate would expire on the same day, so its service would be restarted for nothing.
    @Test func certificateExpiringWithItsAuthorityIsReused() throws {
        let secrets = try Sample.secrets.get()
        let pem = try secrets.issue(request, now: Sample.start, lifetime: CertificateAuthority.lifetime).certificatePEM
        let end = secrets.authority(request.authority).notAfter
        #expect(CertificateReuse.serves(pem, for: request, secrets: secrets, now: end.addingTimeInterval(-10 * 86_400)))
    }
}
