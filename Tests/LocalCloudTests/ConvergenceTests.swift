import ClusterModel
import Glibc
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

extension MachineTests {
    /// Simulates Slipway being killed between two steps, and checks that repeating the request gives the normal result.
    @Suite struct Convergence {
        @Test func killedCreateIsCompleted() async throws {
            let before = try await HostSnapshot.settled()
            try await LocalHarness.with { harness in
                let cluster = harness.cluster()
                let names = try LocalNames(uid: cluster.uid)
                let cloud = harness.cloud

                // Killed after writing the network's record but before creating the network, and then with half of the network created.
                let request = try harness.networkRequest(cluster)
                try disk.createFolder(cloud.records.cluster(cluster.uid))
                let file = NetworkFile(
                    identity: cluster, cidr: try cidr("100.97.77.0/24"), podCIDR: request.podCIDR,
                    serviceCIDR: request.serviceCIDR, tags: request.tags)
                try cloud.records.write(file)
                #expect(try await cloud.observe(cluster).network?.isUp == false)
                _ = try await cloud.ensureNetwork(request)
                try await Tool.output("ip", ["-n", names.namespace, "link", "del", names.bridge], doing: "breaking the network")
                #expect(try await cloud.observe(cluster).network?.isUp == false)
                let network = try await cloud.ensureNetwork(request)
                #expect(try await cloud.observe(cluster).network?.isUp == true)

                // Killed while the disk was being prepared.
                let machineRequest = try await harness.request(cluster, "a")
                try disk.createFolder("\(cloud.records.machines(cluster.uid))/.new-a/root/upper/etc")
                #expect(try await cloud.observe(cluster).machines == [])

                // Killed after recording the machine, before starting it.
                let image = try await LocalImage.ensure(cacheRoot: cloud.cacheRoot, progress: { _ in })
                let wanted = try await PreinstalledFiles([:], cacheRoot: cloud.cacheRoot)
                let published = try await cloud.withClusterLock(cluster) {
                    try await cloud.publishMachine(machineRequest, image: image, wanted: wanted)
                }
                #expect(try disk.list(cloud.records.machines(cluster.uid)) == ["a"])
                #expect(try await harness.status(cluster, "a") == .stopped)
                #expect(published.address == network.cidr.address(at: 11))

                // Killed after creating the namespace's file but not the namespace, with a stray process in the cgroup.
                try disk.create("\(LocalNetwork.namespaces)/\(names.machine("a"))", [])
                let cgroups = try Cgroups.current()
                try cgroups.make(names.machine("a"))
                try await Tool.output(
                    "sh",
                    [
                        "-c", "for file; do echo 0 >$file; done; exec setsid --fork sleep 600 </dev/null >/dev/null 2>&1", "sh",
                    ] + cgroups.procsFiles(names.machine("a")), doing: "leaving a process")
                #expect(try await harness.status(cluster, "a") == .stopped)

                let machine = try await cloud.createMachine(machineRequest)
                #expect(machine.address == published.address)
                #expect(try await harness.ssh(cluster, machine, "hostname") == "a")
                let sleepers = try cgroups.members(names.machine("a")).filter { ProcessStatus.read("\($0)")?.command == "sleep" }
                #expect(sleepers == [])
            }
            try await expectHostUnchanged(since: before)
        }

        @Test func killedDeleteIsCompleted() async throws {
            let before = try await HostSnapshot.settled()
            try await LocalHarness.with { harness in
                let cluster = harness.cluster()
                let cloud = harness.cloud
                _ = try await harness.network(cluster)
                _ = try await harness.create(cluster, "a")
                let b = try await harness.create(cluster, "b")

                // Killed after marking the machine as terminated.
                var file = try #require(try cloud.records.machine(cluster.uid, named: "a"))
                file.isTerminated = true
                try cloud.records.write(file, of: cluster.uid)
                #expect(try await harness.status(cluster, "a") == .terminated)
                let request = try await harness.request(cluster, "a")
                let refused = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(request) }
                #expect(refused?.code == .refused)
                try await cloud.deleteMachine(cluster, name: "a")
                #expect(try await harness.status(cluster, "a") == nil)

                // The records are removed manually while a machine runs. They are moved because rm(1) fails on a folder that the machine
                // writes to.
                try await harness.ssh(cluster, b, "true")
                try disk.rename(cloud.records.root, "\(harness.folder)/taken-away")
                #expect(try await cloud.observe(cluster) == CloudObservation())
                #expect(try harness.processes(cluster, "b").leader != nil)
                try await cloud.deleteNetwork(cluster)
                #expect(try harness.processes(cluster, "b").leader == nil)

                // Killed after the machine's folder was moved aside. Deleting the network cleans it up.
                _ = try await harness.network(cluster)
                try disk.createFolder("\(cloud.records.machines(cluster.uid))/.gone-c/root/upper")
                try await cloud.deleteNetwork(cluster)
                #expect(!disk.exists(cloud.records.cluster(cluster.uid)))
            }
            try await expectHostUnchanged(since: before)
        }

        @Test func failedStartIncludesConsoleOutput() async throws {
            try await LocalHarness.with { harness in
                let cluster = harness.cluster()
                let cloud = harness.cloud
                _ = try await harness.network(cluster)
                let request = try await harness.request(cluster, "a")
                let image = try await LocalImage.ensure(cacheRoot: cloud.cacheRoot, progress: { _ in })
                let wanted = try await PreinstalledFiles([:], cacheRoot: cloud.cacheRoot)
                _ = try await cloud.withClusterLock(cluster) {
                    try await cloud.publishMachine(request, image: image, wanted: wanted)
                }
                // A disk without a system to boot.
                let work = "\(cloud.records.machine(cluster.uid, "a"))/root/work"
                try await Tool.remove(work)
                let error = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(request) }
                #expect(error?.address == Address(.machine, "a"))
                #expect(error?.log.contains { $0.contains("mount") } == true, "\(String(describing: error?.log))")
                #expect(try await harness.status(cluster, "a") == .stopped)
                try disk.createFolder(work)
                #expect(try await cloud.createMachine(request).status == .running)
            }
        }

        @Test func clustersWithSameNameAreIsolated() async throws {
            let before = try await HostSnapshot.settled()
            try await LocalHarness.with { harness in
                try await LocalHarness.with { other in
                    let (one, two) = (harness.cluster("demo"), other.cluster("demo"))
                    let (first, second) = try await withChildTasks { tasks in
                        let makingOne = tasks.start { try await harness.network(one) }
                        let makingTwo = tasks.start { try await other.network(two) }
                        return try await (makingOne.value, makingTwo.value)
                    }
                    #expect(!first.cidr.overlaps(second.cidr))
                    let (mine, theirs) = try await withChildTasks { tasks in
                        let creatingOne = tasks.start { try await harness.create(one, "demo-nodes-a-1") }
                        let creatingTwo = tasks.start { try await other.create(two, "demo-nodes-a-1") }
                        return try await (creatingOne.value, creatingTwo.value)
                    }
                    #expect(mine.providerID != theirs.providerID)
                    try await harness.cloud.deleteMachine(one, name: mine.name)
                    try await harness.cloud.deleteNetwork(one)
                    #expect(try await other.cloud.observe(two).network?.isUp == true)
                    #expect(try await other.ssh(two, theirs, "hostname") == theirs.name)
                }
            }
            try await expectHostUnchanged(since: before)
        }

        @Test func rangeInUseIsRefused() async throws {
            try await LocalHarness.with { harness in
                let one = harness.cluster("one")
                _ = try await harness.network(one, cidr: "100.97.1.0/24")
                let two = harness.cluster("two")
                let taken = await #expect(throws: SlipwayError.self) { try await harness.network(two, cidr: "100.97.0.0/16") }
                #expect(taken?.code == .refused)
                #expect(taken?.cause.contains("cluster one") == true)
                // Preflight finds the conflict before anything is stored. A cluster's own range does not block its next run.
                for (name, range, isFree) in [("two", "100.97.0.0/16", false), ("one", "100.97.1.0/24", true)] {
                    let wanted = try spec(name, cidr: range)
                    if isFree {
                        try await harness.cloud.preflight(wanted)
                    } else {
                        let early = await #expect(throws: SlipwayError.self) { try await harness.cloud.preflight(wanted) }
                        #expect(early?.code == .refused && early?.cause.contains("cluster one") == true)
                    }
                }
                // The range is used by a link on the host, which here belongs to a cluster under another root.
                try await LocalHarness.with { other in
                    let three = other.cluster("three")
                    let taken = await #expect(throws: SlipwayError.self) { try await other.network(three, cidr: "100.97.1.0/25") }
                    #expect(taken?.cause.contains("slw\(one.uid)") == true)
                }
                // The range is taken while the cluster is down.
                let names = try LocalNames(uid: one.uid)
                try await LocalNetwork.takeDown(names)
                try await LocalHarness.with { other in
                    _ = try await other.network(other.cluster("four"), cidr: "100.97.1.128/25")
                    let lost = await #expect(throws: SlipwayError.self) { try await harness.network(one) }
                    #expect(lost?.cause.contains("100.97.1.128/25") == true)
                }
                _ = try await harness.network(one)
                let changed = await #expect(throws: SlipwayError.self) { try await harness.network(one, cidr: "100.97.2.0/24") }
                #expect(changed?.code == .refused)
                let small = await #expect(throws: SlipwayError.self) { try await harness.network(two, cidr: "100.97.3.0/28") }
                #expect(small?.code == .refused)
                #expect(try await harness.cloud.observe(two) == CloudObservation())
            }
        }

        private func spec(_ name: String, cidr range: String? = nil, type: String = "local.small") throws -> Cluster {
            Cluster(
                name: name,
                spec: ClusterSpec(
                    kubernetesVersion: nil, cloud: CloudSpec(provider: .local, local: LocalCloudSpec(cidr: try range.map { try cidr($0) })),
                    access: AccessSpec(), controlPlane: ControlPlaneSpec(count: 1, zones: ["local-a"], instanceType: type), pools: [],
                    network: NetworkSpec(podCIDR: try cidr("10.244.0.0/16"), serviceCIDR: try cidr("10.96.0.0/16")),
                    assets: AssetsSpec(source: "official"), deletionProtection: false))
        }

        @Test func preflightNamesWhatIsMissing() async throws {
            let spec = try spec("demo", type: "local.huge")
            let missing = await #expect(throws: SlipwayError.self) {
                try await LocalCloud(root: "/run/slipway data", cacheRoot: "relative").preflight(spec)
            }
            #expect(missing?.code == .refused)
            for part in ["/run/slipway data", "relative", "outlives a reboot"] { #expect(missing?.cause.contains(part) == true) }
            let type = await #expect(throws: SlipwayError.self) { try await LocalCloud(root: "/var/tmp/x").preflight(spec) }
            #expect(type?.cause.contains("local.huge") == true)
            #expect(type?.hint?.contains("local.small") == true)
            // A type that is too large for this host is refused before anything is created, including the image.
            var small = LocalCloud(root: "/var/tmp/x", cacheRoot: "/var/tmp/slipway-no-cache")
            small.host = { HostCapacity(cpus: 2, memory: 3 << 30) }
            var medium = spec
            medium.spec.controlPlane.instanceType = "local.medium"
            let (host, large) = (small, medium)
            let refused = await #expect(throws: SlipwayError.self) { try await host.preflight(large) }
            #expect(refused?.code == .refused && refused?.cause.contains("too little for local.medium") == true)
            #expect(!disk.exists("/var/tmp/slipway-no-cache") && !disk.exists("/var/tmp/x"))
        }
    }
}
