import ClusterModel
import PKI
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct CloudDriverTests {
    private let definition = DesiredMachine(
        name: "demo-nodes-a-3", pool: "nodes", zone: "local-a", role: .worker, ordinal: 3, instanceType: "local.small",
        podCIDR: Fixtures.cidr("10.244.7.0/24"))

    private func record(_ name: String, tags: [String: String] = [:]) -> MachineRecord {
        MachineRecord(
            name: name, providerID: "local:///\(name)", zone: "local-a", role: .worker, instanceType: "local.small",
            address: Fixtures.address("100.96.8.77"), status: .running, tags: tags)
    }

    private func driver(_ cloud: FakeCloud, secretsCache: SecretsCache? = nil) throws -> CloudDriver {
        CloudDriver(
            cloud: cloud, secretsCache: try secretsCache ?? Sample.secretsCache(),
            assets: { _, _ in FakeAssets(versions: [Fixtures.version]) },
            store: "file:///store")
    }

    @Test func intentIsRecordedBeforeTheCloudIsCalled() async throws {
        let harness = StepHarness(Fixtures.state([]))
        let asked = Mutex<MachineRequest?>(nil)
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.tagNetwork = { _, _ in }
            stubs.createMachine = { request in
                asked.withLock { $0 = request }
                return record(request.name)
            }
        }
        let outcome = try await driver(cloud).perform(
            Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
        #expect(outcome == .changed)
        #expect(
            harness.log.all == [
                "record machineIntended demo-nodes-a-3", "cloud.tagNetwork slipway.dev/highwater.nodes=3",
                "cloud.createMachine demo-nodes-a-3",
                "record machineMade demo-nodes-a-3",
            ])
        let secrets = try Sample.secrets.get()
        let request = try #require(asked.withLock { $0 })
        #expect(request.token == "0011aabb-demo-nodes-a-3")
        #expect(
            request.tags == [
                Tag.cluster: "demo", Tag.clusterUID: "0011aabb", Tag.store: "file:///store", Tag.pool: "nodes", Tag.role: "worker",
                Tag.token: "0011aabb-demo-nodes-a-3", Tag.podCIDR: "10.244.7.0/24",
                Tag.hostKey: secrets.hostKey(for: definition.name).fingerprint,
            ])
        #expect(request.wantedFiles.keys.sorted() == ["/opt/slipway/bin/kube-proxy", "/opt/slipway/bin/kubelet"])
        #expect(request.wantedFiles["/opt/slipway/bin/kubelet"]?.sha256 == FakeAssets.digest("1.20.2/kubelet"))
        #expect(request.markerFiles == ["/opt/slipway/bin/.version": "1.20.2\n"])
        #expect(request.authorizedKeys == [secrets.sshKey.authorizedKey(comment: "slipway-demo")])
        let entry = try #require(harness.state.machines[definition.name])
        #expect(entry.providerID == "local:///demo-nodes-a-3" && entry.address == Fixtures.address("100.96.8.77"))
        #expect(entry.hostKeyFingerprint == request.tags[Tag.hostKey])
    }

    @Test(arguments: [CloudProvider.aws, .hosts]) func binariesAreNotDownloadedForRemoteMachines(provider: CloudProvider) async throws {
        let harness = StepHarness(Fixtures.state([]))
        let cloud = FakeCloud { stubs in
            stubs.provider = provider
            stubs.tagNetwork = { _, _ in }
            stubs.createMachine = { record($0.name) }
        }
        let source = FakeAssets(versions: [Fixtures.version], isPublic: true)
        let driver = CloudDriver(cloud: cloud, secretsCache: try Sample.secretsCache(), assets: { _, _ in source }, store: "file:///store")
        _ = try await driver.perform(
            Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
        #expect(source.log.all == [])
    }

    @Test func userKeysAreAuthorizedToo() async throws {
        var state = Fixtures.state([])
        state.desired.spec.access.sshPublicKeys = ["ssh-ed25519 AAAA me"]
        let harness = StepHarness(state)
        let keys = Mutex<[String]>([])
        let cloud = FakeCloud { stubs in
            stubs.tagNetwork = { _, _ in }
            stubs.createMachine = { request in
                keys.withLock { $0 = request.authorizedKeys }
                return record(request.name)
            }
        }
        _ = try await driver(cloud).perform(
            Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
        #expect(keys.withLock { $0.last } == "ssh-ed25519 AAAA me")
        #expect(keys.withLock { $0.count } == 2)
    }

    /// Both use one list of programs, so a machine that was provisioned by the first check passes the second.
    @Test(arguments: MachineRole.nodeRoles, [true, false])
    func provisioningAndLoginUseTheSameToolsCheck(_ role: MachineRole, _ sharesAPIAddress: Bool) async throws {
        let machine = Fixtures.machine(role)
        let harness = StepHarness(Fixtures.state([machine]))
        let handed = Mutex<String?>(nil)
        let cloud = FakeCloud { stubs in
            stubs.sharesAPIAddress = sharesAPIAddress
            stubs.tagNetwork = { _, _ in }
            stubs.createMachine = { request in
                handed.withLock { $0 = request.toolsCheck }
                return record(request.name)
            }
        }
        let new = DesiredMachine(
            name: "demo-\(machine.pool)-a-2", pool: machine.pool, zone: "local-a", role: role, ordinal: 2, instanceType: "local.small",
            podCIDR: Fixtures.cidr("10.244.7.0/24"))
        _ = try await driver(cloud).perform(Sample.step(.machine, new.name, .cloud(.createMachine(definition: new))), in: harness.context)

        let hosts = FakeHosts()
        hosts.on("conntrack")
        let secretsCache = try Sample.secretsCache()
        let machines = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache,
            cloud: cloud,
            watchesBoots: false)
        _ = try await machines.perform(Sample.step(.host, machine.name, .machine(.connect)), in: harness.context)
        #expect(hosts.calls.map(\.script) == [handed.withLock { $0 }])
    }

    @Test func intentStaysRecordedWhenTheCloudFails() async throws {
        let harness = StepHarness(Fixtures.state([]))
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.tagNetwork = { _, _ in }
            stubs.createMachine = { _ in throw Sample.transient("no answer") }
        }
        try await expectError(.unreachable) {
            _ = try await driver(cloud).perform(
                Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
        }
        let entry = try #require(harness.state.machines[definition.name])
        #expect(entry.providerID == nil && entry.token == "0011aabb-demo-nodes-a-3")
        #expect(harness.state.highWater["nodes"] == 3)
    }

    @Test func machineIsNotCreatedWithoutSecrets() async throws {
        let harness = StepHarness(Fixtures.state([]))
        try await expectError(.failed) {
            _ = try await driver(FakeCloud(log: harness.log), secretsCache: Sample.emptySecrets).perform(
                Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
        }
        #expect(harness.log.all.isEmpty)
    }

    /// A kill between two intents must not leave a gap in the ordinals, because the next run continues from the highest one.
    @Test func lowerOrdinalsAreRecordedFirst() async throws {
        let desiredMachines = [3, 4, 5].map { ordinal in
            DesiredMachine(
                name: "demo-nodes-a-\(ordinal)", pool: "nodes", zone: "local-a", role: .worker, ordinal: ordinal,
                instanceType: "local.small", podCIDR: Fixtures.cidr("10.244.\(ordinal).0/24"))
        }
        let harness = StepHarness(Fixtures.state([]))
        let cloud = FakeCloud { stubs in
            stubs.tagNetwork = { _, _ in }
            stubs.createMachine = { record($0.name) }
        }
        let driver = CloudDriver(
            cloud: cloud, secretsCache: try Sample.secretsCache(), assets: { _, _ in FakeAssets(versions: [Fixtures.version]) },
            store: "file:///srv/slipway", machines: desiredMachines)
        for index in [1, 2, 0] {
            let definition = desiredMachines[index]
            _ = try await driver.perform(
                Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
        }
        #expect(
            harness.log.all("record machineIntended") == desiredMachines.map { "record machineIntended \($0.name)" }, "each once, in order")
        #expect(harness.state.machines.values.allSatisfy { $0.providerID != nil })
    }

    /// Machines are created concurrently, and the tag must never be overwritten with a lower value.
    @Test func highWaterTagNeverDecreases() async throws {
        let harness = StepHarness(Fixtures.state([]))
        let tagged = Mutex<[Int]>([])
        let cloud = FakeCloud { stubs in
            stubs.tagNetwork = { _, tags in
                // Simulate a slow cloud, where a later call would overtake this one unless calls are serialized.
                for _ in 0..<20 { await Task.yield() }
                tagged.withLock { $0.append(Int(tags[Tag.highWaterPrefix + "nodes"] ?? "") ?? -1) }
            }
            stubs.createMachine = { record($0.name) }
        }
        let driver = try driver(cloud)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for ordinal in 1...12 {
                group.addTask {
                    let definition = DesiredMachine(
                        name: "demo-nodes-a-\(ordinal)", pool: "nodes", zone: "local-a", role: .worker, ordinal: ordinal,
                        instanceType: "local.small", podCIDR: Fixtures.cidr("10.244.\(ordinal).0/24"))
                    _ = try await driver.perform(
                        Sample.step(.machine, definition.name, .cloud(.createMachine(definition: definition))), in: harness.context)
                }
            }
            try await group.waitForAll()
        }
        let tags = tagged.withLock { $0 }
        #expect(tags.count == 12 && tags == tags.sorted() && tags.last == 12, "\(tags)")
    }

    @Test func unchangedNetworkIsRecordedOnlyOnce() async throws {
        let harness = StepHarness()
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.ensureNetwork = { request in
                #expect(request.tags == [Tag.cluster: "demo", Tag.clusterUID: "0011aabb", Tag.store: "file:///store"])
                return Fixtures.network
            }
        }
        let step = Sample.step(
            .network, "demo", .cloud(.ensureNetwork(cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR)))
        let driver = try driver(cloud)
        _ = try await driver.perform(step, in: harness.context)
        _ = try await driver.perform(step, in: harness.context)
        #expect(harness.log.all == ["cloud.ensureNetwork demo", "record network net-1", "cloud.ensureNetwork demo"])
        #expect(harness.state.network == Fixtures.network)
    }

    @Test func newAddressIsRecordedWhenMachineStarts() async throws {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.worker)]))
        let cloud = FakeCloud(log: harness.log) { $0.startMachine = { _, name in record(name) } }
        _ = try await driver(cloud).perform(Sample.step(.machine, Sample.worker, .cloud(.startMachine)), in: harness.context)
        #expect(harness.state.machines[Sample.worker]?.address == Fixtures.address("100.96.8.77"))
    }

    @Test func newInstanceTypeIsRecordedAfterTheResize() async throws {
        let machine = Fixtures.machine(.worker)
        let harness = StepHarness(Fixtures.state([machine]))
        let cloud = FakeCloud(log: harness.log) { $0.resizeMachine = { _, _, _ in } }
        let step = Sample.step(.machine, machine.name, .cloud(.resizeMachine(instanceType: "local.large")))
        #expect(try await driver(cloud).perform(step, in: harness.context) == .changed)
        #expect(
            harness.log.all == [
                "record machineIntended \(machine.name)", "cloud.resizeMachine \(machine.name) local.large",
                "record machineResized \(machine.name) local.large",
            ], "\(harness.log.all)")
        #expect(harness.state.machines[machine.name]?.formerInstanceType == "local.small")
    }

    /// Happens when a run is killed after the resize but before recording it.
    @Test func unrecordedResizeIsRecordedAtTheNextStart() async throws {
        let machine = Fixtures.machine(.worker)
        var started = record(machine.name)
        started.instanceType = "local.large"
        let harness = StepHarness(Fixtures.state([machine]))
        let cloud = FakeCloud(log: harness.log) { [started] in $0.startMachine = { _, _ in started } }
        _ = try await driver(cloud).perform(Sample.step(.machine, machine.name, .cloud(.startMachine)), in: harness.context)
        #expect(harness.log.all.contains("record machineResized \(machine.name) local.large"), "\(harness.log.all)")
    }

    @Test func routeStepsArePassedToTheCloud() async throws {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.worker)]))
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.setRoute = { _, _, _ in }
            stubs.deleteRoute = { _, _ in }
        }
        let driver = try driver(cloud)
        let range = Fixtures.cidr("10.244.21.0/24")
        _ = try await driver.perform(
            Sample.step(.route, Sample.worker, .cloud(.setRoute(podCIDR: range, machine: Sample.worker))), in: harness.context)
        _ = try await driver.perform(Sample.step(.route, Sample.worker, .cloud(.deleteRoute(podCIDR: range))), in: harness.context)
        #expect(harness.log.all == ["cloud.setRoute 10.244.21.0/24 demo-nodes-a-1", "cloud.deleteRoute 10.244.21.0/24"])
    }

    // MARK: Ownership

    private func observing(_ harness: StepHarness, machineTags: [String: String]?, networkTags: [String: String]?) -> FakeCloud {
        let record = record(Sample.worker, tags: machineTags ?? [:])
        return FakeCloud(log: harness.log) { stubs in
            stubs.observe = { _ in
                CloudObservation(
                    network: networkTags.map { .init(record: Fixtures.network, isUp: true, tags: $0) },
                    machines: machineTags == nil ? [] : [record])
            }
            stubs.deleteMachine = { _, _ in }
            stubs.deleteNetwork = { _ in }
        }
    }

    @Test(arguments: [[Tag.clusterUID: "someone"], [:]]) func deleteRefusesForeignResources(_ tags: [String: String]) async throws {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.worker)]))
        let driver = try driver(observing(harness, machineTags: tags, networkTags: tags))
        let machine = try await expectError(.refused) {
            _ = try await driver.perform(
                Sample.step(.machine, Sample.worker, .cloud(.deleteMachine), guards: [.ownership]), in: harness.context)
        }
        #expect(machine.address == Address(.machine, Sample.worker) && machine.cause.contains(tags.isEmpty ? "absent" : "someone"))
        try await expectError(.refused) {
            _ = try await driver.perform(Sample.step(.network, "demo", .cloud(.deleteNetwork), guards: [.ownership]), in: harness.context)
        }
        #expect(harness.log.all == ["cloud.observe demo", "cloud.observe demo"], "nothing is deleted from the cloud or the state")
    }

    @Test func ownedResourcesAreDeleted() async throws {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.worker)]))
        let ours = [Tag.clusterUID: "0011aabb"]
        let driver = try driver(observing(harness, machineTags: ours, networkTags: ours))
        _ = try await driver.perform(
            Sample.step(.machine, Sample.worker, .cloud(.deleteMachine), guards: [.ownership]), in: harness.context)
        _ = try await driver.perform(Sample.step(.network, "demo", .cloud(.deleteNetwork), guards: [.ownership]), in: harness.context)
        #expect(
            harness.log.all == [
                "cloud.observe demo", "cloud.deleteMachine demo-nodes-a-1", "record machineGone demo-nodes-a-1", "cloud.observe demo",
                "cloud.deleteNetwork demo", "record network none",
            ])
        #expect(harness.state.machines.isEmpty && harness.state.network == nil)
    }

    @Test func alreadyDeletedResourcesAreRemovedFromTheState() async throws {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.worker)]))
        let driver = try driver(observing(harness, machineTags: nil, networkTags: nil))
        _ = try await driver.perform(
            Sample.step(.machine, Sample.worker, .cloud(.deleteMachine), guards: [.ownership]), in: harness.context)
        _ = try await driver.perform(Sample.step(.network, "demo", .cloud(.deleteNetwork), guards: [.ownership]), in: harness.context)
        #expect(harness.state.machines.isEmpty && harness.state.network == nil)
    }

    @Test func actionForAnotherDriverIsABug() async throws {
        try await expectError(.bug) {
            _ = try await driver(FakeCloud()).perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: StepHarness().context)
        }
    }
}
