import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// The workers are on hosts 11 and 12, and each has one volume that is named after its host.
@Suite struct HostVolumeTests {
    private static let otherWorker = "demo-nodes-a-2"
    private static let unmoved = [Harness.worker, otherWorker]

    private static func host(_ number: Int, key: String? = nil) -> HostSpec {
        HostSpec(address: Fixtures.address("192.0.2.\(number)"), hostKey: "SHA256:\(key ?? "\(number)")", zone: "local-a")
    }

    private static func cluster(_ pools: KeyValuePairs<String, [HostSpec]>) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.controlPlane.hosts = [host(1)]
        cluster.spec.pools = pools.map { name, hosts in
            var pool = PoolSpec(name: name, zones: ["local-a"], count: hosts.count, instanceType: "local.small")
            pool.hosts = hosts
            return pool
        }
        cluster.spec.addons = []
        return cluster
    }

    private static let hosts = CreatedCluster(cluster(["nodes": [host(11), host(12)]]), provider: .simulatedHosts)
    private static let moved = cluster(["nodes": [host(11)], "other": [host(12)]])

    private static func volume(_ name: String, on node: String) -> JSONValue {
        let expression: JSONValue = ["key": "kubernetes.io/hostname", "operator": "In", "values": [.string(node)]]
        return [
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": ["name": .string(name), "uid": .string("uid-\(name)"), "finalizers": ["kubernetes.io/pv-protection"]],
            "spec": [
                "hostPath": ["path": .string("/data/\(name)")], "claimRef": ["name": .string(name), "uid": "claim"],
                "nodeAffinity": ["required": ["nodeSelectorTerms": [["matchExpressions": [expression]]]]],
            ],
        ]
    }

    private func withVolumes(followsHost: Bool? = true, _ body: (Harness) async throws -> Void) async throws {
        try await Self.hosts.copy { harness in
            var bound = BoundVolume(namespace: "default", claim: "12", nodes: [Self.otherWorker], isOfMachine: true)
            bound.followsHost = followsHost
            harness.simulator.network(try await harness.uid) { [bound] network in
                network.boundVolumes = [bound]
                network.volumeData = [Harness.worker: ["/data/11"], Self.otherWorker: ["/data/12"], "demo-other-a-1": ["/data/12"]]
                for (name, node) in zip(["11", "12"], Self.unmoved) {
                    network.objects["PersistentVolume/\(name)"] = Self.volume(name, on: node)
                }
            }
            try await body(harness)
        }
    }

    /// Checks that the volumes are on these nodes, and otherwise unchanged.
    private func expectVolumes(on nodes: [String], _ harness: Harness) {
        let objects: [String: JSONValue] = harness.simulator.with { $0.networks.values.first?.objects ?? [:] }
        for (name, node) in zip(["11", "12"], nodes) {
            #expect(objects["PersistentVolume/\(name)"]?["spec"] == Self.volume(name, on: node)["spec"])
        }
    }

    private func remove12(_ harness: Harness) async throws {
        let consents = Consents(deletesVolumes: true)
        _ = try await UpdateCluster(harness.context)("demo", spec: Self.cluster(["nodes": [Self.host(11)]]), yes: true, consents: consents)
        { _ in
        }
    }

    /// The second call is the one after which only Slipway's record has the volume.
    @Test(arguments: ["api remove finalizers", "api apply PersistentVolume"])
    func hostKeepsVolumesInAnotherPoolDespiteInterruption(at prefix: String) async throws {
        try await withVolumes { harness in
            harness.simulator.fail { call, isAfter in
                call.hasPrefix(prefix) && !isAfter ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { _ = try await harness.update(Self.moved) }
            harness.simulator.fail(nil)
            _ = try await harness.update(Self.moved)
            expectVolumes(on: [Harness.worker, "demo-other-a-1"], harness)
            let network: Simulator.Network? = harness.simulator.with { $0.networks.values.first }
            #expect(network?.objects.keys.contains { $0.contains("slipway-volumes") } == false)
            #expect(network?.nodes.first { $0.name == "demo-other-a-1" }?.labels["slipway.dev/host"] == "192.0.2.12")
        }
    }

    @Test func volumesFollowTheirDataToAnotherAddress() async throws {
        try await withVolumes { harness in
            try await remove12(harness)
            let stranger = Self.host(12, key: "stranger")
            harness.simulator.network(try await harness.uid) { $0.volumeData = ["demo-nodes-a-4": ["/data/12"]] }
            _ = try await harness.update(Self.cluster(["nodes": [Self.host(11), stranger]]))
            expectVolumes(on: Self.unmoved, harness)
            _ = try await harness.update(Self.cluster(["nodes": [Self.host(11), stranger, Self.host(13, key: "12")]]))
            expectVolumes(on: [Harness.worker, "demo-nodes-a-4"], harness)
        }
    }

    enum Repair: CaseIterable { case copyBack, accept }

    /// The manual's way: the host keeps its place in the spec, and gets a new key there.
    @Test(arguments: Repair.allCases, ["12", "new"]) func volumeOfAReinstalledHostWaitsForItsOwner(repair: Repair, key: String) async throws
    {
        try await withVolumes { harness in
            let uid = try await harness.uid
            harness.simulator.with { $0.machines[Self.otherWorker] = nil }
            let spec = Self.cluster(["nodes": [Self.host(11), Self.host(12, key: key)]])
            _ = try await harness.update(spec)
            expectVolumes(on: Self.unmoved, harness)
            let plan = try await harness.update(spec).plan
            let warnings = try await ValidateCluster(harness.context)("demo").warnings.filter { $0.name == .strandedVolume }
            #expect(plan.isEmpty)
            for text in [plan.warnings.map(\.text).joined(), warnings.map { "\($0.cause) \($0.remedy.text)" }.joined()] {
                #expect(text.contains("no data in /data/12 on 192.0.2.12") && text.contains("annotate pv 12 slipway.dev/accept-empty=true"))
            }

            harness.simulator.network(uid) { network in
                let consent: JSONValue = ["metadata": ["annotations": [HostVolume.consentAnnotation: "true"]]]
                switch repair {
                case .copyBack: network.volumeData?["demo-nodes-a-3"] = ["/data/12"]
                case .accept: network.objects["PersistentVolume/12"] = network.objects["PersistentVolume/12"]?.merging(consent)
                }
            }
            _ = try await harness.update(spec)
            expectVolumes(on: [Harness.worker, "demo-nodes-a-3"], harness)
            let volume: JSONValue? = harness.simulator.with { $0.networks[uid]?.objects["PersistentVolume/12"] }
            #expect(volume?["metadata"]?["annotations"]?[HostVolume.consentAnnotation] == nil)
            let last = try await harness.update(spec).plan
            #expect(last.isEmpty && last.warnings.isEmpty)
        }
    }

    private func label12(as address: JSONValue, _ harness: Harness) async throws {
        harness.simulator.network(try await harness.uid) { network in
            let label: JSONValue = ["metadata": ["labels": [HostVolume.destinationLabel: address]]]
            network.objects["PersistentVolume/12"] = network.objects["PersistentVolume/12"]?.merging(label)
        }
    }

    @Test func copyFromBeforeTheRemovalIsNeverUsed() async throws {
        try await withVolumes { harness in
            harness.simulator.network(try await harness.uid) { $0.volumeData?[Harness.worker] = ["/data/11", "/data/12"] }
            try await label12(as: "192.0.2.11", harness)
            #expect(try await harness.update(Self.cluster(["nodes": [Self.host(11), Self.host(12)]])).plan.isEmpty)
            try await remove12(harness)
            #expect(try await harness.update(Self.cluster(["nodes": [Self.host(11)]])).plan.isEmpty)
            expectVolumes(on: Self.unmoved, harness)
        }
    }

    @Test func hostThatIsListedAgainGetsItsVolumeDespiteALabel() async throws {
        try await withVolumes { harness in
            try await remove12(harness)
            harness.simulator.network(try await harness.uid) { $0.volumeData?[Harness.worker] = ["/data/11", "/data/12"] }
            try await label12(as: "192.0.2.11", harness)
            _ = try await harness.update(Self.moved)
            expectVolumes(on: [Harness.worker, "demo-other-a-1"], harness)
        }
    }

    @Test func adviceCoversEveryVolumeAndAWrongLabelIsNamed() async throws {
        try await Self.hosts.copy { harness in
            let state = try await harness.state()
            var folders = ["a", "b"].map { HostVolume.Folder(volume: $0, claim: nil, path: "/data/\($0)", node: "gone") }
            let advice = state.adviceToCopy(folders, to: nil).text
            #expect(advice.contains("/data/a, /data/b") && advice.contains("label pv a b "))
            folders[0].destination = "192.0.2.99"
            folders[1].destination = "192.0.2.11"
            #expect(folders.map { state.mistake(inLabelOf: $0)?.contains("names 192.0.2.99") } == [true, nil])
        }
    }

    /// The last call is the one after which only Slipway's record has the volume.
    @Test(arguments: [nil, "api remove finalizers", "api apply PersistentVolume"])
    func ownerNamesTheHostThatHasACopy(interruptedAt prefix: String?) async throws {
        try await withVolumes { harness in
            let (uid, spec) = (try await harness.uid, Self.cluster(["nodes": [Self.host(11)]]))
            try await remove12(harness)
            try await label12(as: "192.0.2.11", harness)
            let waiting = try await harness.update(spec).plan
            #expect(waiting.isEmpty && waiting.warnings.contains { $0.text.contains("no data in /data/12 on 192.0.2.11") })
            expectVolumes(on: Self.unmoved, harness)

            harness.simulator.network(uid) { $0.volumeData?[Harness.worker] = ["/data/11", "/data/12"] }
            if let prefix {
                harness.simulator.fail { call, isAfter in
                    call.hasPrefix(prefix) && !isAfter ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                await #expect(throws: RunFailure.self) { _ = try await harness.update(spec) }
                harness.simulator.fail(nil)
            }
            _ = try await harness.update(spec)
            expectVolumes(on: [Harness.worker, Harness.worker], harness)
            #expect(harness.simulator.with { $0.networks[uid]?.objects["PersistentVolume/12"]?["metadata"]?["labels"] } == nil)
            #expect(try await harness.update(spec).plan.isEmpty)
        }
    }

    @Test func planNamesTheHostThatTakesAnothersPlace() async throws {
        try await Self.hosts.copy { harness in
            let plan = try await harness.update(Self.cluster(["nodes": [Self.host(11), Self.host(13)]])).plan
            #expect(plan.turns?.map { [$0.machine, $0.successor] } == [[Self.otherWorker, "demo-nodes-a-3"]])
        }
    }

    @Test(arguments: [true, false]) func silentHostNeedsAnUpdateOnlyIfHostsJoin(isJoining: Bool) async throws {
        try await Self.hosts.copy { harness in
            harness.simulator.machine(Self.otherWorker) { ($0.hangs, $0.record.isSilent) = (true, true) }
            let spec = Self.cluster(["nodes": [Self.host(11), Self.host(12)] + (isJoining ? [Self.host(13)] : [])])
            let plan = try await UpdateCluster(harness.context)("demo", spec: spec, yes: false) { _ in }.plan
            let warning = try #require(plan.warnings.first { $0.text.hasPrefix("\(Self.otherWorker) does not answer") })
            #expect(warning.text.hasSuffix("only after: slipway update cluster demo --yes") == isJoining)
        }
    }

    @Test func volumeThatWasEmptyMovesWithItsHost() async throws {
        try await withVolumes { harness in
            harness.simulator.network(try await harness.uid) { $0.volumeData = nil }
            _ = try await harness.update(Self.moved)
            expectVolumes(on: [Harness.worker, "demo-other-a-1"], harness)
        }
    }

    @Test(arguments: [true, false]) func validateWarnsOfAwaitedVolumeWithoutNode(isStranded: Bool) async throws {
        try await withVolumes { harness in
            var pod = PodObservation(
                namespace: "default", name: "db", uid: "db", node: nil, phase: "Pending", isReady: false, podIP: nil, labels: [:],
                claims: ["12"])
            // The simulated scheduler ignores volumes.
            pod.traits = PodObservation.Traits(placement: PodPlacement(nodeSelector: ["disk": "gone"]))
            pod.details = PodObservation.Details(unschedulable: "no node matches the volume's node affinity")
            harness.simulator.network(try await harness.uid) { [pod] network in
                network.pods.append(pod)
                if isStranded { network.boundVolumes?[0].nodes = [] }
            }
            let report = try await ValidateCluster(harness.context)("demo")
            let warnings: [String] = report.warnings.filter { $0.name == .strandedVolume }.map { "\($0.cause): \($0.remedy.text)" }
            #expect(warnings.count == (isStranded ? 1 : 0))
            #expect(warnings.allSatisfy { $0.contains("claim default/12") && $0.contains("list its host in the spec again") })
        }
    }

    @Test func moveNeedsConsentIfASpareMayTakeTheHostsPlace() async throws {
        try await withVolumes { harness in
            var spec = Self.moved
            spec.spec.pools[1].hosts = [Self.host(13), Self.host(12)]
            let error = await #expect(throws: SlipwayError.self) { _ = try await harness.update(spec) }
            #expect(error?.hint?.contains("--delete-volumes") == true)
        }
    }

    @Test func moveNeedsConsentForVolumesOfOtherDrivers() async throws {
        try await withVolumes(followsHost: nil) { harness in
            let error = await #expect(throws: SlipwayError.self) { _ = try await harness.update(Self.moved) }
            #expect(error?.hint?.contains("--delete-volumes") == true)
        }
    }
}
