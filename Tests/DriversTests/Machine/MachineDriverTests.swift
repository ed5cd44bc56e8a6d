import Bootstrap
import ClusterModel
import Foundation
import PKI
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct MachineLoginTests {
    @Test func endpointUsesPinnedHostKeyAndClusterSSHKey() async throws {
        let state = Fixtures.state([Fixtures.machine(.worker)])
        let endpoint = try await MachineLogin(hosts: FakeHosts(), secretsCache: try Sample.secretsCache()).endpoint(
            Sample.worker, state: state)
        #expect(endpoint.address == Fixtures.address("100.96.8.21") && endpoint.hostKeyFingerprint == "SHA256:pinned")
        #expect(endpoint.identity == (try Sample.secrets.get().sshKey.privateKeyFile))
        #expect(endpoint.user == "root" && endpoint.port == 22)
    }

    @Test func errorNamesUnknownMachine() async throws {
        var half = Fixtures.machine(.worker, 2)
        half.address = nil
        let state = Fixtures.state([Fixtures.machine(.worker), half])
        for name in ["demo-nodes-a-2", "stranger"] {
            let error = try await expectError(.notFound) {
                _ = try await MachineLogin(hosts: FakeHosts(), secretsCache: try Sample.secretsCache()).endpoint(name, state: state)
            }
            #expect(error.address == Address(.machine, name))
        }
    }

    @Test func failedScriptErrorIncludesItsOutput() async throws {
        let hosts = FakeHosts()
        let lines = (1...20).map { "line \($0)\n" }.joined()
        hosts.on("false", status: 3, says: "out\n", error: lines)
        let login = MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache())
        let error = try await expectError(.failed) {
            try await login.run(
                HostScript(.login, "false"), on: Sample.worker, state: Fixtures.state([Fixtures.machine(.worker)]), doing: "testing")
        }
        #expect(error.cause == "the command ended with status 3" && error.address == Address(.host, Sample.worker))
        #expect(error.log.count == 15 && error.log.last == "out" && error.log.first == "line 7")
    }

    @Test func unavailableLogIsEmpty() async throws {
        let login = MachineLogin(hosts: FakeHosts(), secretsCache: try Sample.secretsCache())
        let state = Fixtures.state([Fixtures.machine(.worker)])
        #expect(await login.unitLog(.kubelet, on: Sample.worker, state: state) == [])
        #expect(await login.unitLog(.kubelet, on: nil, state: state) == [])
        #expect(await login.unitLog(.kubelet, on: "stranger", state: state) == [])
    }

    @Test func reachabilityIsCheckedFromAnotherControlPlaneNode() async throws {
        let machines = [Fixtures.machine(.controlPlane, 1), Fixtures.machine(.controlPlane, 2), Fixtures.machine(.worker)]
        let hosts = FakeHosts()
        hosts.on("ping -c 1 -W 2 10.244.11.1 ")
        hosts.on("ping -c 1 -W 2 10.244.21.1 ")
        let login = MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache())
        let harness = StepHarness(Fixtures.state(machines))
        for machine in [machines[0], machines[2]] {
            try await login.waitUntilReachable(
                machine.name, podCIDR: machine.podCIDR, state: Fixtures.state(machines), context: harness.context)
        }
        #expect(hosts.calls.map(\.machine) == ["demo-control-plane-a-2", "demo-control-plane-a-1"])
    }

    /// Happens after a restore, while the lost machines are being removed from the state.
    @Test func reachabilityIsCheckedLocallyIfPeersAreGone() async throws {
        let machines = [Fixtures.machine(.controlPlane, 1), Fixtures.machine(.controlPlane, 2)]
        let hosts = FakeHosts()
        hosts.on("ping -c 1 -W 2 10.244.12.1 ", times: 1) { _ in throw Sample.transient("no answer") }
        hosts.on("ping -c 1 -W 2 10.244.12.1 ")
        let login = MachineLogin(hosts: hosts, secretsCache: try Sample.secretsCache())
        let state = Fixtures.state(machines)
        try await login.waitUntilReachable(
            machines[1].name, podCIDR: machines[1].podCIDR, state: state, context: StepHarness(state).context)
        #expect(hosts.calls.map(\.machine) == ["demo-control-plane-a-1", "demo-control-plane-a-2"])
    }
}

@Suite struct MachineDriverTests {
    private func harness(_ role: MachineRole = .worker) -> StepHarness { StepHarness(Fixtures.state([Fixtures.machine(role)])) }

    private func driver(_ hosts: FakeHosts, assets: FakeAssets = FakeAssets()) throws -> MachineDriver {
        let secretsCache = try Sample.secretsCache()
        return MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in assets }, secretsCache: secretsCache)
    }

    // MARK: Connect

    @Test func connectWaitsForBootingMachine() async throws {
        let harness = harness()
        let hosts = FakeHosts()
        hosts.on("conntrack", times: 3) { _ in throw Sample.transient("connection refused") }
        hosts.on("conntrack", times: 2) { _ in throw Sample.transient("no route to host") }
        hosts.on("conntrack")
        #expect(try await driver(hosts).perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: harness.context) == .changed)
        #expect(hosts.calls.count == 6)
        #expect(harness.progress == ["connection refused", "no route to host"], "each cause once")
    }

    @Test func machineThatNeverRespondsIsUnreachable() async throws {
        let harness = harness()
        let hosts = FakeHosts()
        hosts.on("conntrack") { _ in throw Sample.transient("connection refused") }
        let start = harness.clock.now
        let error = try await expectError(.unreachable) {
            _ = try await driver(hosts).perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: harness.context)
        }
        #expect(error.cause.contains("100.96.8.21"))
        #expect(harness.clock.now.timeIntervalSince(start) >= 180)
    }

    @Test func wrongHostKeyFailsImmediately() async throws {
        let harness = harness()
        let hosts = FakeHosts()
        hosts.on("conntrack") { _ in throw SlipwayError(.refused, doing: "connecting", cause: "it has another host key") }
        try await expectError(.refused) {
            _ = try await driver(hosts).perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: harness.context)
        }
        #expect(hosts.calls.count == 1)
    }

    @Test func missingProgramsAreNamedWithTheirPackages() async throws {
        let hosts = FakeHosts()
        hosts.on("conntrack", status: 1, says: "socat socat\n/usr/bin/containerd containerd\n")
        hosts.on("slipway-packages", status: 100, error: "E: Unable to locate package socat\n")
        let error = try await expectError(.failed) {
            _ = try await driver(hosts).perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: harness().context)
        }
        #expect(error.cause == "missing: socat (package socat), /usr/bin/containerd (package containerd)")
        #expect(error.log == ["E: Unable to locate package socat"])
    }

    /// Happens when the package repository was unreachable during the first boot.
    @Test func missingPackagesAreInstalled() async throws {
        let harness = harness()
        let hosts = FakeHosts()
        hosts.on("conntrack", times: 1, status: 1, says: "socat socat\nctr containerd\n/usr/bin/containerd containerd\n")
        hosts.on("slipway-packages")
        hosts.on("conntrack")
        #expect(try await driver(hosts).perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: harness.context) == .changed)
        #expect(hosts.calls.count == 3 && hosts.calls[0].script == hosts.calls[2].script)
        #expect(hosts.calls[1].script == "[ ! -x /usr/local/sbin/slipway-packages ] || /usr/local/sbin/slipway-packages containerd socat")
        #expect(harness.progress == ["installing containerd, socat"])
    }

    @Test func onlyControlPlaneNodesNeedEtcd() async throws {
        for role in MachineRole.nodeRoles {
            let hosts = FakeHosts()
            hosts.on("conntrack")
            let name = role == .worker ? Sample.worker : Sample.controlPlaneNode
            _ = try await driver(hosts).perform(Sample.step(.host, name, .machine(.connect)), in: harness(role).context)
            #expect(hosts.calls[0].script.contains("etcdctl") == (role == .controlPlane))
        }
    }

    // MARK: Binaries

    private let install = Sample.step(.host, Sample.worker, .machine(.installBinaries(version: Fixtures.version)))

    @Test func binariesOfThisVersionAreLeftAlone() async throws {
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version", says: "1.20.2\n")
        #expect(try await driver(hosts).perform(install, in: harness().context) == .unchanged)
        #expect(hosts.calls.count == 1)
    }

    @Test(arguments: ["", "1.20.1\n", "rubbish"]) func versionFileIsWrittenLast(_ present: String) async throws {
        let harness = harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on("cat /opt/slipway/bin/.version", says: present)
        hosts.on("sha256 /opt/slipway/bin/kube-proxy /opt/slipway/bin/kubelet; else", says: "0000 */opt/slipway/bin/kubelet\n")
        hosts.on("start /opt/slipway/bin/")
        hosts.allowUploads()
        #expect(try await driver(hosts, assets: FakeAssets(versions: [Fixtures.version])).perform(install, in: harness.context) == .changed)
        #expect(hosts.uploads.dropLast().map(\.path).sorted() == ["/opt/slipway/bin/kube-proxy", "/opt/slipway/bin/kubelet"])
        #expect(hosts.uploads.last?.path == "/opt/slipway/bin/.version")
        #expect(hosts.uploads.map(\.mode) == [0o755, 0o755, 0o644])
        guard case .bytes(let bytes) = hosts.uploads[2].content else { return #expect(Bool(false), "the version is text") }
        #expect(String(decoding: bytes, as: UTF8.self) == "1.20.2\n")
        #expect(harness.progress.sorted() == ["kube-proxy, 100 MB (1 of 2)", "kubelet, 100 MB (2 of 2)"])
    }

    /// Covers the output formats of both sha256sum and openssl.
    @Test(arguments: ["  ", " *"]) func installedBinaryIsNotUploadedAgain(_ mark: String) async throws {
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version")
        hosts.on("sha256sum", says: "\(FakeAssets.digest("1.20.2/kubelet"))\(mark)/opt/slipway/bin/kubelet\n")
        hosts.on("start /opt/slipway/bin/")
        hosts.allowUploads()
        _ = try await driver(hosts, assets: FakeAssets(versions: [Fixtures.version])).perform(install, in: harness().context)
        #expect(hosts.uploads.map(\.path) == ["/opt/slipway/bin/kube-proxy", "/opt/slipway/bin/.version"])
    }

    @Test func controlPlaneNodesAlsoGetControlPlaneBinaries() async throws {
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version")
        hosts.on("sha256sum")
        hosts.on("start /opt/slipway/bin/")
        hosts.allowUploads()
        let step = Sample.step(.host, Sample.controlPlaneNode, .machine(.installBinaries(version: Fixtures.version)))
        _ = try await driver(hosts, assets: FakeAssets(versions: [Fixtures.version])).perform(step, in: harness(.controlPlane).context)
        #expect(Set(hosts.uploads.map(\.path)).count == 6)
    }

    @Test func binariesMatchTheMachineArchitecture() async throws {
        let other = try #require(Architecture.allCases.first { $0 != .host })
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version")
        hosts.on("sha256sum")
        hosts.on("start /opt/slipway/bin/")
        hosts.allowUploads()
        let secretsCache = try Sample.secretsCache()
        let asked = CallLog()
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache),
            assets: { source, architecture in
                asked.add("\(source) \(architecture)")
                return FakeAssets(versions: [Fixtures.version])
            }, secretsCache: secretsCache, cloud: FakeCloud { $0.architectures = ["local.small": other] }, watchesBoots: false)
        _ = try await driver.perform(install, in: harness().context)
        #expect(asked.all == ["\(Fixtures.cluster().spec.assets.source) \(other)"])
    }

    /// Returns a driver for a machine on AWS that can download from the asset source directly.
    private func fetching(_ hosts: FakeHosts) throws -> MachineDriver {
        let secretsCache = try Sample.secretsCache()
        return MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache),
            assets: { _, _ in FakeAssets(versions: [Fixtures.version], isPublic: true) }, secretsCache: secretsCache,
            cloud: FakeCloud { $0.provider = .aws }, watchesBoots: false)
    }

    @Test func machineWithEgressDownloadsItsBinaries() async throws {
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version")
        hosts.on("sha256sum /opt", says: "\(FakeAssets.digest("1.20.2/kubelet")) */opt/slipway/bin/kubelet\n")
        hosts.on("start /opt/slipway/bin/")
        hosts.on("https://releases.example/1.20.2/kube-proxy")
        hosts.allowUploads()
        let harness = harness()
        _ = try await fetching(hosts).perform(install, in: harness.context)
        #expect(hosts.uploads.map(\.path) == ["/opt/slipway/bin/.version"])
        #expect(harness.progress == ["the machine fetches kube-proxy (1 of 1)"])
    }

    @Test func binariesAreUploadedIfTheSourceIsUnreachable() async throws {
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version")
        hosts.on("sha256sum /opt")
        hosts.on("start /opt/slipway/bin/")
        hosts.on(
            "https://releases.example/1.20.2/kube-proxy", status: BinaryFetch.unreachableStatus,
            error: "curl: (77) error setting certificate file\n")
        hosts.allowUploads()
        let harness = harness()
        var context = harness.context
        let warnings = CallLog()
        context.warn = { warnings.add($0) }
        _ = try await fetching(hosts).perform(install, in: context)
        #expect(warnings.all.count == 1 && warnings.all.first?.hasSuffix("curl: (77) error setting certificate file") == true)
        #expect(hosts.uploads.map(\.path).sorted() == [".version", "kube-proxy", "kubelet"].map { "/opt/slipway/bin/\($0)" })
    }

    /// Such a host may be in a cluster already, and have no archive to install the package from.
    @Test func missingAuthoritiesAreOnlyAWarning() async throws {
        let hosts = FakeHosts()
        let answer = "update-ca-certificates ca-certificates\n"
        hosts.on("ca-certificates", status: 1, says: answer)
        let harness = harness()
        let checked = HostResult(exitStatus: 1, output: Array(answer.utf8), errorOutput: [])
        let check = HostScript(.checkTools, RequiredTools.check(for: .worker))
        try await fetching(hosts).installMissing(checked, check: check, on: Sample.worker, context: harness.context)
        #expect(harness.progress.last?.contains("can't pull images from public registries") == true)
    }

    @Test func imageIsUploadedIfThePullFails() async throws {
        let image = ContainerImage("coredns/coredns", tag: "v1")
        let state = Fixtures.state([Fixtures.machine(.worker)])
        for pulls in [true, false] {
            let hosts = FakeHosts()
            hosts.on("images ls", status: 1)
            hosts.on("images pull", status: pulls ? 0 : 1, error: "ctr: 429 Too Many Requests\n")
            hosts.on("images import")
            hosts.allowUploads()
            var warnings: [String] = []
            try await fetching(hosts).images.bring([image], to: Sample.worker, state: state, warn: { warnings.append($0) })
            let warning = "\(Sample.worker) could not pull \(image), so this computer uploads it: ctr: 429 Too Many Requests"
            #expect(warnings == (pulls ? [] : [warning]))
            #expect(hosts.uploads.isEmpty == pulls && hosts.calls.count == (pulls ? 3 : 4))
        }
    }

    @Test func missingAssetLeavesVersionFileUnwritten() async throws {
        let hosts = FakeHosts()
        hosts.on("cat /opt/slipway/bin/.version")
        hosts.on("sha256sum")
        hosts.on("start /opt/slipway/bin/")
        hosts.allowUploads()
        await #expect(throws: UnexpectedCall.self) { _ = try await driver(hosts).perform(install, in: harness().context) }
        #expect(hosts.uploads.isEmpty)
    }

    @Test func servicesAreStoppedTogether() async throws {
        let hosts = FakeHosts()
        hosts.on("systemctl stop kube-proxy.service kubelet.service")
        let step = Sample.step(.service, "\(Sample.worker)/node", .machine(.stopServices(services: [.proxy, .kubelet])))
        #expect(try await driver(hosts).perform(step, in: harness().context) == .changed)
    }

    @Test func actionForAnotherDriverIsABug() async throws {
        try await expectError(.bug) {
            _ = try await driver(FakeHosts()).perform(Sample.step(.cluster, "demo", .cluster(.waitForAPI)), in: harness().context)
        }
    }
}
