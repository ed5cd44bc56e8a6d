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

    private func withCluster<Result>(_ body: (Bench) async throws -> Result) async throws -> Result {
        try await Self.made.copy(movesTags: true, body)
    }

    private func endpoint(_ bench: Bench) async throws -> [String]? {
        let uid = try await bench.uid
        return bench.world.with { $0.networks[uid]?.endpointMachines }
    }

    private static let controlPlane = ["demo-control-plane-a-1", "demo-control-plane-a-2", "demo-control-plane-a-3"]

    @Test func createdClusterIsHealthyAndSecondUpdateIsEmpty() async throws {
        try await withCluster { bench in
            #expect(try await endpoint(bench) == Self.controlPlane)
            #expect(try await bench.validate() == [:])
            bench.world.changes.clear()
            #expect(try await bench.update().plan.isEmpty)
            #expect(bench.world.changes.all == [])
            let secrets = try #require(try await bench.store.readSecrets("demo"))
            for (name, entry) in try await bench.state().machines {
                let key = try #require(entry.hostKey)
                #expect(entry.hostKeyFingerprint == HostKeyRenewal.fingerprint(of: key), "it is pinned")
                #expect(entry.hostKeyFingerprint != (try ClusterSecrets(decoding: secrets).hostKey(for: name).fingerprint))
                #expect(bench.world.with { $0.machines[name]?.record.tags[Tag.hostKey] } == entry.hostKeyFingerprint)
                #expect(entry.accessAddress != nil && entry.accessAddress == bench.world.with { $0.machines[name]?.record.accessAddress })
                let login = try await AdminAccess(bench.context).login("demo", machine: name)
                #expect(login.last?.line == "\(try #require(entry.accessAddress)) \(key)")
            }
        }
    }

    @Test func usersGetExternalAPIAddress() async throws {
        try await withCluster { bench in
            let network = try #require(try await bench.state().network)
            let access = try #require(network.accessAddress)
            #expect(access != network.apiAddress)
            #expect(try await AdminAccess(bench.context).kubeconfig("demo", ttl: .seconds(3600)).url == "https://\(access):6443")
            #expect(try await Inspect(bench.context).cluster("demo").api == "https://\(access):6443")
        }
    }

    @Test func customDNSNameReachesCertificatesAndKubeconfig() async throws {
        try await withCluster { bench in
            var spec = Self.spec()
            spec.spec.kubernetesVersion = try await bench.state().desired.spec.kubernetesVersion
            spec.spec.cloud.aws?.dnsName = "api.demo.example.com"
            let plan = try await bench.update(spec).plan
            #expect(plan.steps.filter { $0.action.name == .installContent }.map(\.address.name).sorted() == Self.controlPlane)
            #expect(!plan.steps.contains { $0.action.name == .createMachine })
            let url = "https://api.demo.example.com:6443"
            #expect(try await AdminAccess(bench.context).kubeconfig("demo", ttl: .seconds(3600)).url == url)
            #expect(try await Inspect(bench.context).cluster("demo").api == url)
            #expect(try await bench.update().plan.isEmpty)
            #expect(try await bench.validate() == [:])
            spec.spec.cloud.aws?.hostedZone = "Z1"
            let moved = await #expect(throws: SlipwayError.self) { try await bench.update(spec) }
            #expect(moved?.code == .refused && moved?.cause.contains("spec.cloud.aws.hostedZone cannot be changed") == true)
        }
    }

    // MARK: Addresses that change

    @Test func externallyRestartedMachineIsReachedAtNewAddress() async throws {
        try await withCluster { bench in
            let identity = try await bench.state().identity
            for name in [Bench.worker, Bench.controlPlaneNode] {
                let before = try #require(try await bench.state().machines[name]?.accessAddress)
                try await bench.world.stopMachine(identity, name: name)
                let now = try #require(try await bench.world.startMachine(identity, name: name).accessAddress)
                #expect(now != before)
                #expect(try await bench.validate() == [:])
                #expect(try await bench.update().plan.isEmpty, "a new address alone needs no change")
                let shown = try await Inspect(bench.context).machines("demo").first { $0.name == name }
                #expect(shown?.accessAddress == "\(now)")
                #expect(try await AdminAccess(bench.context).login("demo", machine: name).last?.endpoint.address == now)
                #expect(try await bench.state().machines[name]?.accessAddress == before, "nothing was done, and nothing is written")
                // The next run that has work to do records and uses the new address.
                bench.world.machine(name) { $0.services[.kubelet] = "inactive" }
                #expect(!(try await bench.update().plan.isEmpty))
                #expect(try await bench.state().machines[name]?.accessAddress == now)
                #expect(try await bench.validate() == [:])
            }
        }
    }

    @Test func stopAndStartChangeOnlyExternalAddresses() async throws {
        try await withCluster { bench in
            let before = try await bench.state()
            bench.world.changes.clear()
            _ = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            #expect(bench.world.changes.all("leaveEndpoint").isEmpty, "no node takes over, and deregistering takes minutes")
            _ = try await StartCluster(bench.context)("demo", yes: true) { _ in }
            #expect(try await endpoint(bench) == Self.controlPlane)
            #expect(try await bench.validate() == [:])
            let after = try await bench.state()
            for (name, entry) in after.machines {
                #expect(entry.accessAddress != before.machines[name]?.accessAddress && entry.address == before.machines[name]?.address)
                #expect(entry.hostKey == before.machines[name]?.hostKey)
            }
        }
    }

    // MARK: The endpoint

    /// No other node could take the traffic, and deregistering takes minutes.
    @Test func onlyControlPlaneNodeStaysInEndpointDuringResize() async throws {
        try await withCluster { bench in
            var spec = Self.spec(controlPlane: 1)
            _ = try await bench.update(spec)
            bench.world.changes.clear()
            spec.spec.controlPlane.instanceType = "local.medium"
            spec.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
            _ = try await RollCluster(bench.context)("demo", spec: spec, yes: true) { _ in }
            #expect(bench.world.changes.all("resizeMachine").count == 1 && bench.world.changes.all("leaveEndpoint").isEmpty)
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func deregisteredControlPlaneNodesRejoinEndpoint() async throws {
        try await withCluster { bench in
            let uid = try await bench.uid
            bench.world.network(uid) { $0.endpointMachines = [Self.controlPlane[0]] }
            let problems = try await bench.validate()
            #expect(
                problems["services"]
                    == Self.controlPlane.dropFirst().map {
                        "service/\($0)/slipway-api-address: the API endpoint does not route to it"
                    })
            bench.world.changes.clear()
            let plan = try await bench.update().plan
            #expect(
                plan.steps.filter { $0.action.name == .startServices }.map(\.action) == [
                    .machine(.startServices(services: [.apiAddress])), .machine(.startServices(services: [.apiAddress])),
                ])
            #expect(Set(bench.world.changes.all("joinEndpoint")) == Set(Self.controlPlane.dropFirst().map { "joinEndpoint \($0)" }))
            #expect(try await endpoint(bench) == Self.controlPlane)
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func emptyEndpointMakesAPIUnreachable() async throws {
        try await withCluster { bench in
            bench.world.network(try await bench.uid) { $0.endpointMachines = [] }
            #expect(try await bench.validate()["api"]?.first?.contains("the API is not reachable") == true)
            _ = try await bench.update()
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func controlPlaneNodeLeavesEndpointBeforeDeletion() async throws {
        try await withCluster { bench in
            bench.world.changes.clear()
            _ = try await bench.update(Self.spec(controlPlane: 1))
            #expect(try await endpoint(bench)?.count == 1)
            for name in Self.controlPlane where try await bench.state().machines[name] == nil {
                let changes = bench.world.changes.all
                let left = try #require(changes.firstIndex(of: "leaveEndpoint \(name)"))
                #expect(left < (try #require(changes.firstIndex(of: "deleteMachine \(name)"))))
            }
            #expect(try await bench.validate() == [:])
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
    private func turns(_ bench: Bench) -> [String] {
        bench.world.changes.all.compactMap { change -> String? in
            if change.contains("try-restart") { return String(change.prefix { $0 != ":" }) }
            return change.hasPrefix("leaveEndpoint") || change.hasPrefix("joinEndpoint") ? change : nil
        }
    }

    @Test func eachAPIServerRestartsOutsideOfTheEndpoint() async throws {
        try await withCluster { bench in
            bench.world.changes.clear()
            try await bench.update(Self.restarting())
            let expected: [String] = Self.controlPlane.flatMap { ["leaveEndpoint \($0)", "run on \($0)", "joinEndpoint \($0)"] }
            #expect(turns(bench) == expected)
        }
    }

    @Test func onlyAPIServerRestartsInsideEndpoint() async throws {
        try await withCluster { bench in
            try await bench.update(Self.spec(controlPlane: 1))
            bench.world.changes.clear()
            try await bench.update(Self.restarting(controlPlane: 1))
            let seen = turns(bench)
            #expect(seen.count == 1 && seen.first?.hasPrefix("run on") == true, "\(seen)")
        }
    }

    /// A failing join leaves the same state as a kill just before or after the restart.
    @Test(arguments: [["try-restart"], ["try-restart", "joinEndpoint"], ["joinEndpoint"]])
    func nextUpdateFinishesInterruptedRestart(_ failing: [String]) async throws {
        try await withCluster { bench in
            bench.world.fail { change, _ in
                guard failing.contains(where: { change.contains($0) }) else { return nil }
                return SlipwayError(.failed, doing: "testing", cause: "interrupted")
            }
            await #expect(throws: RunFailure.self) { try await bench.update(Self.restarting()) }
            let left: [String] = failing.contains("joinEndpoint") ? Array(Self.controlPlane.dropFirst()) : Self.controlPlane
            #expect(try await endpoint(bench) == left)
            bench.world.fail(nil)
            try await bench.update(Self.restarting())
            #expect(try await endpoint(bench) == Self.controlPlane)
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    @Test func failedRejoinKeepsOtherAPIServersInEndpoint() async throws {
        try await withCluster { bench in
            bench.world.fail { change, _ in
                guard change.contains("try-restart") || change.hasPrefix("joinEndpoint") else { return nil }
                return SlipwayError(.failed, doing: "testing", cause: "the connection is down", retry: .transient)
            }
            await #expect(throws: RunFailure.self) { try await bench.update(Self.restarting()) }
            let inside = try await endpoint(bench)
            #expect(inside == Array(Self.controlPlane.dropFirst()))
        }
    }

    // MARK: Lost state

    @Test func lostStateIsRebuiltAndHostKeysAreFetchedAtLogin() async throws {
        try await withCluster { bench in
            let before = try await bench.state()
            for file in ["state.json", "journal.jsonl"] { try FileManager.default.removeItem(atPath: "\(bench.store.root)/demo/\(file)") }
            var context = bench.context
            context.recovery = RecoveryRequest(places: [CloudPlace(.aws)])
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.isEmpty)
            let after = try await bench.state()
            #expect(after.network == before.network)
            for (name, entry) in before.machines {
                let rebuilt = try #require(after.machines[name])
                #expect(rebuilt.accessAddress == entry.accessAddress && rebuilt.hostKeyFingerprint == entry.hostKeyFingerprint)
                #expect(rebuilt.hostKey == nil, "the tag holds only the fingerprint")
                let login = try await AdminAccess(bench.context).login("demo", machine: name)
                #expect(login.last?.line == "\(try #require(entry.accessAddress)) \(try #require(entry.hostKey))")
            }
            #expect(try await bench.validate() == [:])
        }
    }

    /// Only a change to the spec's text counts. A pattern that later resolves to a newer image replaces no machine.
    @Test func imageChangeReplacesMachinesAndIsTagged() async throws {
        try await withCluster { bench in
            let before = try await bench.state().machines
            #expect(before.values.allSatisfy { $0.make == MachineMake(image: nil, volumeSize: SpecDefaults.volumeSize) })
            var cluster = try await bench.state().desired
            cluster.spec.cloud.aws?.image = AWSImage("136693071363/debian-12-amd64-*")
            cluster.spec.cloud.aws?.volumeSize = 40
            #expect(try await bench.update(cluster).plan.newMachines.isEmpty)
            _ = try await RollCluster(bench.context)("demo", yes: true) { _ in }
            let after = try await bench.state().machines
            #expect(after.count == before.count && Set(after.keys).isDisjoint(with: before.keys))
            let make = MachineMake(image: "136693071363/debian-12-amd64-*", volumeSize: 40)
            for (name, entry) in after {
                #expect(entry.make == make)
                #expect(bench.world.with { $0.machines[name]?.record.tags }?.filter { make.tags[$0.key] != nil } == make.tags)
            }
            #expect(try await bench.validate() == [:])
        }
    }

    /// A run that was killed between creating and recording a machine may have used a different spec.
    @Test func machineTemplateRoundTripsThroughTags() throws {
        let make = MachineMake(image: "ssm:/aws/service/debian", volumeSize: 30)
        #expect(MachineMake(tags: make.tags) == make)
        #expect(MachineMake(tags: MachineMake(image: nil, volumeSize: 8).tags) == MachineMake(image: nil, volumeSize: 8))
        #expect(MachineMake(tags: [:]) == nil)
    }

    @Test func lostSecretsAreRecoveredFromNodesWithOwnHostKeys() async throws {
        let key = SSHKeyPair()
        try await Bench.with(world: SimulatedWorld(provider: .aws, isIsolated: true)) { bench in
            var cluster = Self.spec(controlPlane: 1)
            cluster.spec.access.sshPublicKeys = [key.authorizedKey(comment: "ann")]
            _ = try await bench.create(cluster)
            let secrets = try await bench.store.readSecrets("demo")
            try FileManager.default.removeItem(atPath: bench.store.root)
            try FileManager.default.removeItem(atPath: bench.store.key.keyFile.path)
            var context = bench.context
            context.recovery = RecoveryRequest(sshKey: key.privateKeyFile, places: [CloudPlace(.aws)])
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.isEmpty)
            #expect(try await bench.store.readSecrets("demo") == secrets)
        }
    }
}
