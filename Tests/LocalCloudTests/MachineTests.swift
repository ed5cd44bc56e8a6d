import ClusterModel
import Foundation
import Glibc
import HostFiles
import TestSupport
import TestTiers
import Testing

@testable import LocalCloud

/// Runs real machines on this host, which needs root. The tests are serialized because they compare the host before and after.
@Suite(.serialized, .needsMachines, .exclusiveHost, .timeLimit(.minutes(30))) struct MachineTests {
    @Test func twoMachinesRunAndLeaveNoTrace() async throws {
        let before = try await HostSnapshot.settled()
        _ = try await LocalImage.ensure(cacheRoot: LocalCloud().cacheRoot, progress: { print($0) })
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            let network = try await harness.network(cluster)
            #expect(network.gateway == network.cidr.address(at: 1))
            let (a, b) = try await withChildTasks { tasks in
                let creatingA = tasks.start { try await harness.create(cluster, "demo-nodes-a-1", zone: "local-a") }
                let creatingB = tasks.start { try await harness.create(cluster, "demo-nodes-b-1", zone: "local-b") }
                return try await (creatingA.value, creatingB.value)
            }
            #expect(Set([a.address, b.address]) == Set([11, 12].compactMap { network.cidr.address(at: $0) }))
            #expect(a.providerID != b.providerID)

            let observed = try await harness.cloud.observe(cluster)
            #expect(observed.network?.isUp == true)
            #expect(observed.network?.record == network)
            #expect(observed.machines == [a, b])
            #expect(observed.machines.map(\.zone) == ["local-a", "local-b"])
            #expect(observed.machines.map(\.status) == [.running, .running])
            #expect(
                try await harness.cloud.clusters() == [
                    ClusterFootprint(identity: cluster, store: "file:///test", machines: [a.name, b.name])
                ])

            #expect(try await harness.ssh(cluster, a, "hostname") == a.name)
            #expect(try await harness.ssh(cluster, b, "hostname") == b.name)
            try await harness.ssh(cluster, a, "ping -c 1 -w 60 \(b.address); ping -c 1 -w 60 \(network.gateway)")
            #expect(
                try await harness.ssh(cluster, a, "cat /etc/machine-id") != harness.ssh(cluster, b, "cat /etc/machine-id"))
            #expect(try await !harness.cloud.consoleTail(cluster, name: a.name, lines: 5).isEmpty)

            // Repeating the requests re-creates nothing.
            let leader = try harness.processes(cluster, a.name).leader?.pid
            #expect(try await harness.create(cluster, a.name) == a)
            #expect(try harness.processes(cluster, a.name).leader?.pid == leader)
            #expect(try await harness.network(cluster) == network)
            let foreign = try await harness.request(cluster, a.name, token: "another")
            let taken = await #expect(throws: SlipwayError.self) { try await harness.cloud.createMachine(foreign) }
            #expect(taken?.code == .refused)
            #expect(taken?.address == Address(.machine, a.name))

            let busy = await #expect(throws: SlipwayError.self) { try await harness.cloud.deleteNetwork(cluster) }
            #expect(busy?.code == .refused)
            for machine in [a, b] { try await harness.cloud.deleteMachine(cluster, name: machine.name) }
            #expect(try await harness.cloud.observe(cluster).machines == [])
            try await harness.cloud.deleteNetwork(cluster)
            #expect(try await harness.cloud.observe(cluster) == CloudObservation())
            #expect(!disk.exists(harness.cloud.records.root))
            try await harness.cloud.deleteMachine(cluster, name: a.name)
            try await harness.cloud.deleteNetwork(cluster)
        }
        try await expectHostUnchanged(since: before)
    }

    @Test func machineCanRunPodsWithoutTouchingTheHost() async throws {
        let before = try await HostSnapshot.settled()
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let machine = try await harness.create(cluster, "demo-nodes-a-1")
            let facts = try await harness.ssh(cluster, machine, "cat /run/slipway/machine.env")
            #expect(facts.contains("CGROUP_ROOT=/"))
            let (type, host) = (InstanceType.local[0], try HostCapacity.current())
            #expect(facts.contains("\nSYSTEM_RESERVED=\(host.beyond(type))"), "\(facts)")
            try await expectLimit(harness, cluster, machine, type)
            #expect(try await harness.ssh(cluster, machine, "systemctl is-system-running --wait || systemctl --failed") == "running")
            #expect(
                try await harness.ssh(cluster, machine, "systemctl is-active containerd etcd keepalived || true")
                    == "inactive\ninactive\ninactive")
            #expect(
                try await harness.ssh(
                    cluster, machine,
                    """
                    for name in kernel/panic kernel/panic_on_oops vm/overcommit_memory; do echo 10 >/proc/sys/$name; done
                    cat /proc/sys/kernel/panic /proc/sys/kernel/panic_on_oops /proc/sys/vm/overcommit_memory
                    echo 1 >/proc/sys/net/ipv4/ip_forward
                    cat /proc/sys/net/ipv4/ip_forward
                    """) == "10\n10\n10\n1")
            if facts.contains("CGROUP_DRIVER=cgroupfs") {
                try await harness.ssh(
                    cluster, machine,
                    """
                    for folder in /sys/fs/cgroup/*; do
                        mkdir "$folder/kubepods-test"
                        rmdir "$folder/kubepods-test"
                    done
                    """)
            }
            // Run a pod with containerd and runc, using the machine's own programs and a memory limit.
            let pod = try await harness.ssh(
                cluster, machine,
                """
                systemctl start containerd
                for file in /usr/bin/sleep /usr/bin/cat $(ldd /usr/bin/sleep | grep -o '/[^ ]*'); do
                    mkdir -p "/var/lib/kubelet/pod${file%/*}"
                    cp "$file" "/var/lib/kubelet/pod$file"
                done
                ctr run --detach --memory-limit 104857600 --cgroup /kubepods/pod1/test --rootfs /var/lib/kubelet/pod test \
                    /usr/bin/sleep 600
                ctr task exec --exec-id one test /usr/bin/cat /proc/self/cgroup
                """)
            #expect(pod.contains("/kubepods/pod1/test"))
            // Deleting the machine kills the pod and removes what it wrote outside the overlay.
            try await harness.cloud.deleteMachine(cluster, name: machine.name)
            #expect(try disk.list(harness.cloud.records.machines(cluster.uid)) == [])
        }
        try await expectHostUnchanged(since: before)
    }

    /// Checks that the machine has its type's memory limit, and that exceeding it kills only the offending process.
    private func expectLimit(_ harness: LocalHarness, _ cluster: ClusterIdentity, _ machine: MachineRecord, _ type: InstanceType)
        async throws
    {
        let limit = try await harness.ssh(
            cluster, machine, "cat /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null || cat /sys/fs/cgroup/memory.max")
        #expect(limit == "\(type.resources.memory)")
        let services = "systemctl show --property=MainPID,NRestarts ssh systemd-journald dbus"
        let before = try await harness.ssh(cluster, machine, services)
        // This command allocates memory until it is killed.
        let greedy = try await harness.ssh(cluster, machine, "tail /dev/zero >/dev/null 2>&1 && echo ended || echo $?")
        #expect(greedy == "137", "killed")
        #expect(try await harness.ssh(cluster, machine, services) == before)
    }

    @Test func podRoutesReachMachines() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let (a, b) = try await withChildTasks { tasks in
                let creatingA = tasks.start { try await harness.create(cluster, "a") }
                let creatingB = tasks.start { try await harness.create(cluster, "b") }
                return try await (creatingA.value, creatingB.value)
            }
            let range = try cidr("10.244.7.0/24")
            try await harness.ssh(
                cluster, b,
                "ip link add pods type bridge; ip addr add 10.244.7.1/24 dev pods; ip link set pods up; sysctl -qw net.ipv4.ip_forward=1")
            await #expect(throws: SlipwayError.self) { try await harness.ssh(cluster, a, "ping -c 1 -W 1 10.244.7.1") }
            try await harness.cloud.setRoute(cluster, podCIDR: range, machine: "b")
            try await harness.cloud.setRoute(cluster, podCIDR: range, machine: "b")
            #expect(try await harness.cloud.observe(cluster).routes == ["10.244.7.0/24": "b"])
            try await harness.ssh(cluster, a, "ping -c 1 -w 60 10.244.7.1")
            try await harness.cloud.setRoute(cluster, podCIDR: range, machine: "a")
            #expect(try await harness.cloud.observe(cluster).routes == ["10.244.7.0/24": "a"])
            try await harness.cloud.deleteRoute(cluster, podCIDR: range)
            try await harness.cloud.deleteRoute(cluster, podCIDR: range)
            #expect(try await harness.cloud.observe(cluster).routes == [:])
            let missing = await #expect(throws: SlipwayError.self) {
                try await harness.cloud.setRoute(cluster, podCIDR: range, machine: "c")
            }
            #expect(missing?.code == .notFound)
            // Another machine may get this address next, so no route to it may remain.
            try await harness.cloud.setRoute(cluster, podCIDR: range, machine: "b")
            try await harness.cloud.deleteMachine(cluster, name: "b")
            #expect(try await harness.cloud.observe(cluster).routes == [:])
        }
    }

    @Test func stoppedMachineRestartsWithItsData() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let machine = try await harness.create(cluster, "a")
            let first = try await harness.ssh(
                cluster, machine,
                """
                for folder in /root /var/lib/containerd /var/lib/kubelet /var/lib/etcd; do echo kept >$folder/mark; done
                ip link add leftover type bridge
                sync
                cat /proc/sys/kernel/random/boot_id
                """)
            try await harness.cloud.stopMachine(cluster, name: "a")
            #expect(try await harness.status(cluster, "a") == .stopped)
            #expect(try harness.processes(cluster, "a").cgroups.members(try LocalNames(uid: cluster.uid).machine("a")) == [])
            try await harness.cloud.stopMachine(cluster, name: "a")
            #expect(try await harness.cloud.startMachine(cluster, name: "a") == machine)
            let second = try await harness.ssh(
                cluster, machine,
                """
                cat /root/mark /var/lib/containerd/mark /var/lib/kubelet/mark /var/lib/etcd/mark
                ! ip link show leftover 2>/dev/null
                cat /proc/sys/kernel/random/boot_id
                """)
            #expect(second.hasPrefix("kept\nkept\nkept\nkept\n"))
            #expect(!second.contains(first))
        }
    }

    @Test func rebootedMachineComesBack() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let machine = try await harness.create(cluster, "a")
            let boot = "cat /proc/sys/kernel/random/boot_id /proc/1/stat | cut -d ' ' -f 1,22"
            let first = try await harness.ssh(cluster, machine, "systemctl is-system-running --wait >/dev/null || :; \(boot)")
            // The reboot may cut off this login, which is then retried.
            try await harness.ssh(cluster, machine, "[ -e /root/told ] || { touch /root/told; systemctl reboot || :; }")
            let again = try await RunContext.live.poll(every: .milliseconds(200), for: .seconds(300)) {
                let now = try? await harness.ssh(cluster, machine, boot)
                return now.flatMap { $0.isEmpty || first.contains($0) ? nil : true }
            }
            #expect(again == true)
            #expect(try await harness.status(cluster, "a") == .running)
        }
    }

    @Test func killedMachineIsStoppedAndStartsAgain() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let machine = try await harness.create(cluster, "a")
            let leader = try #require(try harness.processes(cluster, "a").leader)
            Glibc.kill(leader.pid, SIGKILL)
            let status = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(300)) {
                try await harness.status(cluster, "a") == .stopped ? true : nil
            }
            #expect(status == true)
            _ = try await harness.cloud.startMachine(cluster, name: "a")
            #expect(try await harness.ssh(cluster, machine, "hostname") == "a")
        }
    }

    /// Killing only systemd-nspawn leaves the machine running. It must still be observed and deletable.
    @Test func machineWithoutSupervisorIsObservedAndDeleted() async throws {
        let before = try await HostSnapshot.settled()
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let machine = try await harness.create(cluster, "a")
            let processes = try harness.processes(cluster, "a")
            let supervisor = try #require(
                try processes.cgroups.members(processes.cgroup).first { ProcessStatus.read("\($0)")?.command == "systemd-nspawn" })
            Glibc.kill(supervisor, SIGKILL)
            #expect(try await harness.ssh(cluster, machine, "hostname") == "a")
            #expect(try await harness.status(cluster, "a") == .running)
            try await harness.cloud.deleteMachine(cluster, name: "a")
        }
        try await expectHostUnchanged(since: before)
    }

    @Test func frozenMachineIsObservedAndDeleted() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            _ = try await harness.create(cluster, "a")
            let processes = try harness.processes(cluster, "a")
            let leader = try #require(try processes.leader)
            let folders: [String] = processes.cgroups.folders(processes.cgroup)
            var frozen: [String] = []
            defer {
                for state in frozen { try? disk.set(state, to: "THAWED") }
            }
            if let freezer = folders.first(where: { disk.exists("\($0)/freezer.state") }) {
                // Simulate a container that was paused before its machine was frozen.
                try disk.createFolder("\(freezer)/pod", mode: 0o755)
                try disk.set("\(freezer)/pod/cgroup.procs", to: "\(leader.pid)")
                frozen = ["\(freezer)/pod/freezer.state", "\(freezer)/freezer.state"]
                for state in frozen { try disk.set(state, to: "FROZEN") }
            } else {
                for folder in folders where disk.exists("\(folder)/cgroup.freeze") { try disk.set("\(folder)/cgroup.freeze", to: "1") }
            }
            #expect(try await harness.status(cluster, "a") == .running)
            try await harness.cloud.deleteMachine(cluster, name: "a")
            let left: [String] = folders.filter { disk.exists($0) }
            #expect(left.isEmpty)
        }
    }

    @Test func machineIsDetachedFromParentProcess() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            _ = try await harness.create(cluster, "a")
            let processes = try harness.processes(cluster, "a")
            let supervisors = try processes.cgroups.members(processes.cgroup).filter {
                ProcessStatus.read("\($0)")?.command == "systemd-nspawn"
            }
            #expect(!supervisors.isEmpty, "there is no process to check")
            for pid in supervisors {
                #expect(getsid(pid) != getsid(0))
                #expect(getpgid(pid) != getpgid(0))
                #expect(try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/cwd") == "/")
                #expect(try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/fd/0") == "/dev/null")
                #expect(try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/fd/2").hasSuffix("/console.log"))
                let shared = Self.pipes(of: pid).intersection(Self.pipes(of: getpid()))
                #expect(shared == [], "it holds pipes of this process")
                let environment = try #require(try disk.text("/proc/\(pid)/environ"))
                #expect(!environment.contains("HOME="))
                // The supervisor has been reparented, so it is not a child of this process.
                #expect(try disk.text("/proc/\(pid)/status")?.contains("PPid:\t\(getpid())\n") == false)
            }
            // No lock is still held.
            _ = try await harness.cloud.withMachineLock(cluster, "a") { true }
            _ = try await harness.cloud.withClusterLock(cluster) { true }
        }
    }

    private static func pipes(of pid: Int32) -> Set<String> {
        let files = (try? disk.list("/proc/\(pid)/fd")) ?? []
        let targets = files.compactMap { try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/fd/\($0)") }
        return Set(targets.filter { $0.hasPrefix("pipe:") || $0.hasPrefix("socket:") })
    }

    @Test func machinesComeBackAfterHostReboot() async throws {
        let before = try await HostSnapshot.settled()
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            let network = try await harness.network(cluster)
            let a = try await harness.create(cluster, "a")
            let range = try cidr("10.244.3.0/24")
            try await harness.cloud.setRoute(cluster, podCIDR: range, machine: "a")
            try await harness.ssh(cluster, a, "echo kept >/root/mark; sync")
            let names = try LocalNames(uid: cluster.uid)

            // Remove everything that a host reboot would: processes, cgroups, namespaces and links.
            try await harness.processes(cluster, "a").kill()
            try await LocalNetwork.removeNamespace(names.machine("a"))
            try await LocalNetwork.takeDown(names)

            let observed = try await harness.cloud.observe(cluster)
            #expect(observed.network?.isUp == false)
            #expect(observed.machines.map(\.status) == [.stopped])
            #expect(observed.routes == ["10.244.3.0/24": "a"])
            let early = await #expect(throws: SlipwayError.self) { try await harness.cloud.startMachine(cluster, name: "a") }
            #expect(early?.cause.contains("network is down") == true)

            #expect(try await harness.network(cluster) == network)
            #expect(try await harness.cloud.observe(cluster).network?.isUp == true)
            #expect(try await harness.cloud.observe(cluster).routes == ["10.244.3.0/24": "a"])
            #expect(try await harness.cloud.startMachine(cluster, name: "a") == a)
            #expect(try await harness.ssh(cluster, a, "cat /root/mark") == "kept")
        }
        try await expectHostUnchanged(since: before)
    }

    @Test func networkIsRepairedWhileMachinesRun() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            let network = try await harness.network(cluster)
            let a = try await harness.create(cluster, "a")
            let names = try LocalNames(uid: cluster.uid)
            let leader = try harness.processes(cluster, "a").leader
            try await LocalNetwork.removeNamespace(names.machine("a"))
            try await LocalNetwork.takeDown(names)
            #expect(try await harness.cloud.observe(cluster).network?.isUp == false)
            #expect(try await harness.network(cluster) == network)
            #expect(try await harness.ssh(cluster, a, "ping -c 1 -w 60 \(network.gateway) >/dev/null; hostname") == "a")
            #expect(try harness.processes(cluster, "a").leader == leader)
        }
    }
}
