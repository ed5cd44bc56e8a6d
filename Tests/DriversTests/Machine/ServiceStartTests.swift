import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Drivers

@Suite struct ServiceStartTests {
    private func start(
        _ services: [NodeService], on machine: String, harness: StepHarness, hosts: FakeHosts, assets: FakeAssets = FakeAssets()
    ) async throws -> StepOutcome {
        let secretsCache = try Sample.secretsCache()
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in assets }, secretsCache: secretsCache)
        return try await driver.perform(
            Sample.step(.service, "\(machine)/part", .machine(.startServices(services: services))), in: harness.context)
    }

    private func harness(_ role: MachineRole) -> StepHarness { StepHarness(Fixtures.state([Fixtures.machine(role)])) }

    @Test func etcdThatLostItsDataIsNeverStarted() async throws {
        let harness = harness(.controlPlane)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("test -d /var/lib/etcd/member", status: 1)
        let error = try await expectError(.refused) {
            _ = try await start([.etcd], on: Sample.controlPlaneNode, harness: harness, hosts: hosts)
        }
        #expect(error.cause.contains("/var/lib/etcd/member") && error.hint != nil)
        #expect(hosts.calls.count == 1, "nothing was started")
    }

    /// A machine that never joined etcd is no reason for a restore.
    @Test func etcdWithoutDataIsSkippedUntilMembersAreKnown() async throws {
        let (harness, hosts) = try await startingEtcd { hosts in hosts.on("test -d /var/lib/etcd/member", status: 1) }
        #expect(hosts.calls.count == 1 && harness.progress.first?.contains("joins once the members are known") == true)
    }

    /// A single member can't become healthy without its peers.
    @Test func startEtcdWaitsUntilAnyMemberHasQuorum() async throws {
        let (_, hosts) = try await startingEtcd { hosts in
            hosts.on("test -d /var/lib/etcd/member")
            hosts.on("systemctl start --no-block etcd.service")
            hosts.on("endpoint health", times: 3, status: 1)
            hosts.on("endpoint health") { call in
                HostResult(exitStatus: call.machine == "demo-control-plane-a-2" ? 0 : 1, output: [], errorOutput: [])
            }
        }
        #expect(hosts.unused.isEmpty)
    }

    private func startingEtcd(_ expect: (FakeHosts) -> Void) async throws -> (StepHarness, FakeHosts) {
        let harness = StepHarness(Fixtures.state((1...2).map { Fixtures.machine(.controlPlane, $0) }))
        let hosts = FakeHosts(log: harness.log)
        expect(hosts)
        let secretsCache = try Sample.secretsCache()
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
        _ = try await driver.perform(
            Sample.step(.service, "\(Sample.controlPlaneNode)/etcd", .machine(.startEtcd)), in: harness.context)
        return (harness, hosts)
    }

    @Test func etcdWithDataIsStarted() async throws {
        let harness = harness(.controlPlane)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("test -d /var/lib/etcd/member")
        hosts.on("systemctl start --no-block etcd.service")
        hosts.on("for turn in", times: 2, says: "etcd\n")
        hosts.on("for turn in")
        #expect(try await start([.etcd], on: Sample.controlPlaneNode, harness: harness, hosts: hosts) == .changed)
        #expect(harness.progress == ["starting etcd", "waiting for etcd"])
    }

    @Test func servicesStartTogetherAndAreEnabled() async throws {
        let harness = harness(.controlPlane)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block slipway-api-address.service kube-apiserver.service")
        hosts.on("for turn in", times: 1, says: "slipway-api-address kube-apiserver\n")
        hosts.on("for turn in", times: 1, says: "kube-apiserver\n")
        hosts.on("for turn in")
        _ = try await start([.apiAddress, .apiserver], on: Sample.controlPlaneNode, harness: harness, hosts: hosts)
        #expect(hosts.calls[0].script.contains("systemctl enable --no-reload --quiet slipway-api-address.service kube-apiserver.service"))
        #expect(
            harness.progress == [
                "starting slipway-api-address, kube-apiserver", "waiting for slipway-api-address, kube-apiserver",
                "waiting for kube-apiserver",
            ])
    }

    @Test func kubeletWaitsForTheSandboxImage() async throws {
        let harness = harness(.worker)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block slipway-pod-bridge.service containerd.service\u{0}")
        hosts.on("systemctl start --no-block slipway-pod-bridge.service containerd.service")
        hosts.on("images ls -q", status: 1)
        hosts.on("images import /opt/slipway/pause.tar")
        hosts.on("systemctl start --no-block kube-proxy.service kubelet.service")
        hosts.on("for turn in")
        hosts.allowUploads()
        _ = try await start(
            NodeService.node, on: Sample.worker, harness: harness, hosts: hosts, assets: FakeAssets(versions: [Fixtures.version]))
        let order = harness.log.all.map { $0.replacing("demo-nodes-a-1: ", with: "") }
        #expect(
            order == [
                "systemctl start --no-block slipway-pod-bridge.service containerd.service", "for turn in", "images ls -q",
                "upload /opt/slipway/pause.tar", "images import /opt/slipway/pause.tar",
                "systemctl start --no-block kube-proxy.service kubelet.service", "for turn in",
            ])
    }

    /// Happens when a run is killed before it uploads the image.
    @Test func sandboxImageIsUploadedEvenIfContainerdAlreadyRuns() async throws {
        let harness = harness(.worker)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("images ls -q", status: 1)
        hosts.on("images import /opt/slipway/pause.tar")
        hosts.on("systemctl start --no-block kubelet.service")
        hosts.on("for turn in")
        hosts.allowUploads()
        _ = try await start([.kubelet], on: Sample.worker, harness: harness, hosts: hosts, assets: FakeAssets(versions: [Fixtures.version]))
        let order = harness.log.all.map { $0.replacing("demo-nodes-a-1: ", with: "") }
        #expect(
            order == [
                "images ls -q", "upload /opt/slipway/pause.tar", "images import /opt/slipway/pause.tar",
                "systemctl start --no-block kubelet.service", "for turn in",
            ])
    }

    @Test(arguments: [true, false]) func kubeletOfANewMachineUsesTheImagesOfItsRuntimeStepOnce(isNew: Bool) async throws {
        var machine = Fixtures.machine(.worker)
        machine.isNew = isNew ? true : nil
        let harness = StepHarness(Fixtures.state([machine]))
        let hosts = FakeHosts(log: harness.log)
        for fragment in ["systemctl start --no-block", "images ls -q", "for turn in"] { hosts.on(fragment) }
        let secretsCache = try Sample.secretsCache()
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
        var lookups: [Int] = []
        for service in [NodeService.containerd, .kubelet, .kubelet] {
            _ = try await driver.perform(
                Sample.step(.service, "\(Sample.worker)/part", .machine(.startServices(services: [service]))), in: harness.context)
            lookups.append(hosts.calls.filter { $0.script.contains("images ls -q") }.count)
        }
        let expected: [Int] = isNew ? [1, 1, 2] : [1, 2, 3]
        #expect(lookups == expected)
    }

    @Test func existingImageIsNotUploadedAgain() async throws {
        let harness = harness(.worker)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block")
        hosts.on("images ls -q")
        hosts.on("for turn in")
        _ = try await start([.containerd, .kubelet], on: Sample.worker, harness: harness, hosts: hosts)
        #expect(hosts.uploads.isEmpty)
    }

    @Test func failedServiceErrorIncludesItsLog() async throws {
        let harness = harness(.controlPlane)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block")
        hosts.on("for turn in", says: "kube-apiserver\n")
        hosts.on("--unit='kube-apiserver.service'", says: "Error: unknown flag: --frob\n")
        hosts.on("journalctl", says: "Error: unknown flag: --frob\n")
        let start = harness.clock.now
        let error = try await expectError(.failed) {
            _ = try await self.start([.apiAddress, .apiserver], on: Sample.controlPlaneNode, harness: harness, hosts: hosts)
        }
        #expect(error.doing == "starting kube-apiserver")
        #expect(error.log == ["Error: unknown flag: --frob"])
        #expect(error.hint == "slipway ssh demo demo-control-plane-a-1 -- journalctl -u kube-apiserver -n 50")
        #expect(harness.clock.now.timeIntervalSince(start) >= 180)
    }

    @Test func unitRejectedBySystemdFailsImmediately() async throws {
        let harness = harness(.worker)
        let hosts = FakeHosts(log: harness.log)
        hosts.on("systemctl start --no-block", status: 5, error: "Failed to start kube-proxy.service: Unit not found.\n")
        let error = try await expectError(.failed) {
            _ = try await start([.proxy], on: Sample.worker, harness: harness, hosts: hosts)
        }
        #expect(error.log == ["Failed to start kube-proxy.service: Unit not found."])
        #expect(hosts.calls.count == 1)
    }

    @Test(arguments: NodeService.allCases) func healthCheckProbesMoreThanTheUnitStatus(_ service: NodeService) {
        let script = ServiceHealth.script(service)
        #expect(script.contains("systemctl is-active --quiet \(service.unit)"))
        // These units only set something up, so they have no endpoint to probe.
        #expect(script.contains("&&") == ![.apiAddress, .podBridge, .etcdBackup].contains(service))
    }

    /// A script with a syntax error prints nothing, which would count as healthy.
    @Test(arguments: NodeService.allCases, [true, false]) func healthScriptIsValidShell(_ service: NodeService, running: Bool) throws {
        let shell = Process()
        shell.executableURL = URL(fileURLWithPath: "/bin/sh")
        shell.arguments = ["-nc", ServiceHealth.unhealthyServicesScript([service, .apiserver], running: running).text]
        try shell.run()
        shell.waitUntilExit()
        #expect(shell.terminationStatus == 0)
    }
}
