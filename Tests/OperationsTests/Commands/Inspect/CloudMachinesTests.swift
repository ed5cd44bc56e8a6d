import Bootstrap
import ClusterModel
import Engine
import Foundation
import PKI
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Clusters on a cloud with an API endpoint, separate external addresses for users, and user data that others can read.
@Suite struct CloudMachinesTests {
    private static func spec(controlPlane: Int = 3, workers: Int = 1) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        cluster.spec.controlPlane.count = controlPlane
        return cluster
    }

    private static let made = CreatedCluster(spec(), provider: .aws)

    private func withCluster<Result>(_ body: (Harness) async throws -> Result) async throws -> Result {
        try await Self.made.copy(updatesStoreTag: true, body)
    }

    private func endpoint(_ harness: Harness) async throws -> [String]? {
        let uid = try await harness.uid
        return harness.simulator.with { $0.networks[uid]?.endpointMachines }
    }

    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-a-2", "demo-control-plane-a-3"]

    @Test func createdClusterIsHealthyAndSecondUpdateIsEmpty() async throws {
        try await withCluster { harness in
            #expect(try await endpoint(harness) == Self.controlPlane)
            #expect(try await harness.validate() == [:])
            harness.simulator.changes.clear()
            #expect(try await harness.update().plan.isEmpty)
            #expect(harness.simulator.changes.all == [])
            let secrets = try #require(try await harness.store.readSecrets("demo"))
            for (name, entry) in try await harness.state().machines {
                let key = try #require(entry.hostKey)
                #expect(entry.hostKeyFingerprint == HostKeyRenewal.fingerprint(of: key), "it is pinned")
                #expect(entry.hostKeyFingerprint != (try ClusterSecrets(decoding: secrets).hostKey(for: name).fingerprint))
                #expect(harness.simulator.with { $0.machines[name]?.record.tags[Tag.hostKey] } == entry.hostKeyFingerprint)
                #expect(
                    entry.accessAddress != nil && entry.accessAddress == harness.simulator.with { $0.machines[name]?.record.accessAddress })
                let login = try await AdminAccess(harness.context).login("demo", machine: name)
                #expect(login.last?.line == "\(try #require(entry.accessAddress)) \(key)")
            }
        }
    }

    @Test func usersGetExternalAPIAddress() async throws {
        try await withCluster { harness in
            let network = try #require(try await harness.state().network)
            let access = try #require(network.accessAddress)
            #expect(access != network.apiAddress)
            #expect(try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600)).url == "https://\(access):6443")
            #expect(try await Inspect(harness.context).cluster("demo").api == "https://\(access):6443")
        }
    }

    @Test func customDNSNameReachesCertificatesAndKubeconfig() async throws {
        try await withCluster { harness in
            var spec = Self.spec()
            spec.spec.kubernetesVersion = try await harness.state().desired.spec.kubernetesVersion
            spec.spec.cloud.aws?.dnsName = "api.demo.example.com"
            let plan = try await harness.update(spec).plan
            #expect(plan.steps.filter { $0.action.name == .installContent }.map(\.address.name).sorted() == Self.controlPlane)
            #expect(!plan.steps.contains { $0.action.name == .createMachine })
            let url = "https://api.demo.example.com:6443"
            #expect(try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(3600)).url == url)
            #expect(try await Inspect(harness.context).cluster("demo").api == url)
            #expect(try await harness.update().plan.isEmpty)
            #expect(try await harness.validate() == [:])
            spec.spec.cloud.aws?.hostedZone = "Z1"
            let moved = await #expect(throws: SlipwayError.self) { try await harness.update(spec) }
            #expect(moved?.code == .refused && moved?.cause.contains("spec.cloud.aws.hostedZone cannot be changed") == true)
        }
    }

    // MARK: Addresses that change

    @Test func externallyRestartedMachineIsReachedAtNewAddress() async throws {
        try await withCluster { harness in
            let identity = try await harness.state().identity
            for name in [Harness.worker, Harness.controlPlaneNode] {
                let before = try #require(try await harness.state().machines[name]?.accessAddress)
                try await harness.simulator.stopMachine(identity, name: name)
                let now = try #require(try await harness.simulator.startMachine(identity, name: name).accessAddress)
                #expect(now != before)
                #expect(try await harness.validate() == [:])
                #expect(try await harness.update().plan.isEmpty, "a new address alone needs no change")
                let shown = try await Inspect(harness.context).machines("demo").first { $0.name == name }
                #expect(shown?.accessAddress == "\(now)")
                #expect(try await AdminAccess(harness.context).login("demo", machine: name).last?.endpoint.address == now)
                #expect(try await harness.state().machines[name]?.accessAddress == before, "nothing was done, and nothing is written")
                // The next run that has work to do records and uses the new address.
                harness.simulator.machine(name) { $0.services[.kubelet] = .inactive }
                #expect(!(try await harness.update().plan.isEmpty))
                #expect(try await harness.state().machines[name]?.accessAddress == now)
                #expect(try await harness.validate() == [:])
            }
        }
    }

    @Test func stopAndStartChangeOnlyExternalAddresses() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            harness.simulator.changes.clear()
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            #expect(harness.simulator.changes.all("leaveEndpoint").isEmpty, "no node takes over, and deregistering takes minutes")
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try await endpoint(harness) == Self.controlPlane)
            #expect(try await harness.validate() == [:])
            let after = try await harness.state()
            for (name, entry) in after.machines {
                #expect(entry.accessAddress != before.machines[name]?.accessAddress && entry.address == before.machines[name]?.address)
                #expect(entry.hostKey == before.machines[name]?.hostKey)
            }
        }
    }

    // MARK: The endpoint

    /// No other node could take the traffic, and deregistering takes minutes.
    @Test func onlyControlPlaneNodeStaysInEndpointDuringResize() async throws {
        try await withCluster { harness in
            var spec = Self.spec(controlPlane: 1)
            _ = try await harness.update(spec)
            harness.simulator.changes.clear()
            spec.spec.controlPlane.instanceType = "local.medium"
            spec.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
            _ = try await RollCluster(harness.context)("demo", spec: spec, yes: true) { _ in }
            #expect(harness.simulator.changes.all("resizeMachine").count == 1 && harness.simulator.changes.all("leaveEndpoint").isEmpty)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func deregisteredControlPlaneNodesRejoinEndpoint() async throws {
        try await withCluster { harness in
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.endpointMachines = [Self.controlPlane[0]] }
            let problems = try await harness.validate()
            #expect(
                problems["services"]
                    == Self.controlPlane.dropFirst().map {
                        "service/\($0)/slipway-api-address: the API endpoint does not route to it"
                    })
            harness.simulator.changes.clear()
            let plan = try await harness.update().plan
            #expect(
                plan.steps.filter { $0.action.name == .startServices }.map(\.action) == [
                    .machine(.startServices(services: [.apiAddress])), .machine(.startServices(services: [.apiAddress])),
                ])
            #expect(Set(harness.simulator.changes.all("joinEndpoint")) == Set(Self.controlPlane.dropFirst().map { "joinEndpoint \($0)" }))
            #expect(try await endpoint(harness) == Self.controlPlane)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func emptyEndpointMakesAPIUnreachable() async throws {
        try await withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.endpointMachines = [] }
            #expect(try await harness.validate()["api"]?.first?.contains("the API is not reachable") == true)
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func controlPlaneNodeLeavesEndpointBeforeDeletion() async throws {
        try await withCluster { harness in
            harness.simulator.changes.clear()
            _ = try await harness.update(Self.spec(controlPlane: 1))
            #expect(try await endpoint(harness)?.count == 1)
            for name in Self.controlPlane where try await harness.state().machines[name] == nil {
                let changes = harness.simulator.changes.all
                let left = try #require(changes.firstIndex(of: "leaveEndpoint \(name)"))
                #expect(left < (try #require(changes.firstIndex(of: "deleteMachine \(name)"))))
            }
            #expect(try await harness.validate() == [:])
        }
    }

    // MARK: Restarts of API servers

    /// Returns a spec with extra API server flags, which force a restart.
    private static func restarting(controlPlane: Int = 3) -> Cluster {
        var cluster = spec(controlPlane: controlPlane)
        cluster.spec.access.oidc = OIDCSpec(issuer: "https://login.example.com", clientID: "slipway")
        return cluster
    }

    /// Returns the endpoint leaves, service restarts and endpoint joins in the order they happened.
    private func restartSequence(_ harness: Harness) -> [String] {
        harness.simulator.changes.all.compactMap { change -> String? in
            if change.contains("try-restart") { return String(change.prefix { $0 != ":" }) }
            return change.hasPrefix("leaveEndpoint") || change.hasPrefix("joinEndpoint") ? change : nil
        }
    }

    @Test func eachAPIServerRestartsOutsideOfTheEndpoint() async throws {
        try await withCluster { harness in
            harness.simulator.changes.clear()
            try await harness.update(Self.restarting())
            let expected: [String] = Self.controlPlane.flatMap { ["leaveEndpoint \($0)", "run on \($0)", "joinEndpoint \($0)"] }
            #expect(restartSequence(harness) == expected)
        }
    }

    @Test func onlyAPIServerRestartsInsideEndpoint() async throws {
        try await withCluster { harness in
            try await harness.update(Self.spec(controlPlane: 1))
            harness.simulator.changes.clear()
            try await harness.update(Self.restarting(controlPlane: 1))
            let seen = restartSequence(harness)
            #expect(seen.count == 1 && seen.first?.hasPrefix("run on") == true, "\(seen)")
        }
    }

    /// A failing join leaves the same state as a kill just before or after the restart.
    @Test(arguments: [["try-restart"], ["try-restart", "joinEndpoint"], ["joinEndpoint"]])
    func nextUpdateFinishesInterruptedRestart(_ failing: [String]) async throws {
        try await withCluster { harness in
            harness.simulator.fail { change, _ in
                guard failing.contains(where: { change.contains($0) }) else { return nil }
                return SlipwayError(.failed, doing: "testing", cause: "interrupted")
            }
            await #expect(throws: RunFailure.self) { try await harness.update(Self.restarting()) }
            let left: [String] = failing.contains("joinEndpoint") ? Array(Self.controlPlane.dropFirst()) : Self.controlPlane
            #expect(try await endpoint(harness) == left)
            harness.simulator.fail(nil)
            try await harness.update(Self.restarting())
            #expect(try await endpoint(harness) == Self.controlPlane)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func failedRejoinKeepsOtherAPIServersInEndpoint() async throws {
        try await withCluster { harness in
            harness.simulator.fail { change, _ in
                guard change.contains("try-restart") || change.hasPrefix("joinEndpoint") else { return nil }
                return SlipwayError(.failed, doing: "testing", cause: "the connection is down", retry: .transient)
            }
            await #expect(throws: RunFailure.self) { try await harness.update(Self.restarting()) }
            let inside = try await endpoint(harness)
            #expect(inside == Array(Self.controlPlane.dropFirst()))
        }
    }

    // MARK: Lost state

    @Test func lostStateIsRebuiltAndHostKeysAreFetchedAtLogin() async throws {
        try await withCluster { harness in
            let before = try await harness.state()
            for file in ["state.json", "journal.jsonl"] { try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/\(file)") }
            var context = harness.context
            context.recovery = RecoveryRequest(places: [CloudLocation(.aws)])
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.isEmpty)
            let after = try await harness.state()
            #expect(after.network == before.network)
            for (name, entry) in before.machines {
                let rebuilt = try #require(after.machines[name])
                #expect(rebuilt.accessAddress == entry.accessAddress && rebuilt.hostKeyFingerprint == entry.hostKeyFingerprint)
                #expect(rebuilt.hostKey == nil, "the tag holds only the fingerprint")
                let login = try await AdminAccess(harness.context).login("demo", machine: name)
                #expect(login.last?.line == "\(try #require(entry.accessAddress)) \(try #require(entry.hostKey))")
            }
            #expect(try await harness.validate() == [:])
        }
    }

    /// Only a change to the spec's text counts. A pattern that later resolves to a newer image replaces no machine.
    @Test func imageChangeReplacesMachinesAndIsTagged() async throws {
        try await withCluster { harness in
            let before = try await harness.state().machines
            #expect(before.values.allSatisfy { $0.make == MachineTemplate(image: nil, volumeSize: SpecDefaults.volumeSize) })
            var cluster = try await harness.state().desired
            cluster.spec.cloud.aws?.image = AWSImage("136693071363/debian-12-amd64-*")
            cluster.spec.cloud.aws?.volumeSize = 40
            #expect(try await harness.update(cluster).plan.newMachines.isEmpty)
            _ = try await RollCluster(harness.context)("demo", yes: true) { _ in }
            let after = try await harness.state().machines
            #expect(after.count == before.count && Set(after.keys).isDisjoint(with: before.keys))
            let make = MachineTemplate(image: "136693071363/debian-12-amd64-*", volumeSize: 40)
            for (name, entry) in after {
                #expect(entry.make == make)
                #expect(harness.simulator.with { $0.machines[name]?.record.tags }?.filter { make.tags[$0.key] != nil } == make.tags)
            }
            #expect(try await harness.validate() == [:])
        }
    }

    /// A run that was killed between creating and recording a machine may have used a different spec.
    @Test func machineTemplateRoundTripsThroughTags() throws {
        let make = MachineTemplate(image: "ssm:/aws/service/debian", volumeSize: 30)
        #expect(MachineTemplate(tags: make.tags) == make)
        #expect(MachineTemplate(tags: MachineTemplate(image: nil, volumeSize: 8).tags) == MachineTemplate(image: nil, volumeSize: 8))
        #expect(MachineTemplate(tags: [:]) == nil)
    }

    @Test func lostSecretsAreRecoveredFromNodesWithOwnHostKeys() async throws {
        let key = SSHKeyPair()
        try await Harness.with(simulator: Simulator(provider: .aws, isIsolated: true)) { harness in
            var cluster = Self.spec(controlPlane: 1)
            cluster.spec.access.sshPublicKeys = [key.authorizedKey(comment: "ann")]
            _ = try await harness.create(cluster)
            let secrets = try await harness.store.readSecrets("demo")
            try FileManager.default.removeItem(atPath: harness.store.root)
            try FileManager.default.removeItem(atPath: harness.store.key.keyFile.path)
            var context = harness.context
            context.recovery = RecoveryRequest(sshKey: key.privateKeyFile, places: [CloudLocation(.aws)])
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.isEmpty)
            #expect(try await harness.store.readSecrets("demo") == secrets)
        }
    }
}
