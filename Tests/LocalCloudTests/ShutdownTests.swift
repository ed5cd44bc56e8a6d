import ClusterModel
import Foundation
import Glibc
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

/// Tests shutdowns that Slipway does not initiate, and deleting a machine when the host's disk is full.
extension MachineTests {
    /// On shutdown, systemd signals only the launch script. Here the test sends that signal.
    @Test func machinesPowerOffWithTheirHost() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let machine = try await harness.create(cluster, "a")
            try await harness.ssh(cluster, machine, "systemctl is-system-running --wait || :")
            let processes = try harness.processes(cluster, "a")
            func members() throws -> [ProcessStatus] {
                try processes.cgroups.members(processes.cgroup).compactMap { ProcessStatus.read("\($0)") }
            }
            let depth = ProcessStatus.read("self")?.namespacePIDs.count
            let launcher = try #require(try members().first { $0.command == "sh" && $0.namespacePIDs.count == depth })
            kill(launcher.pid, SIGTERM)
            let ended = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(300)) {
                try harness.processes(cluster, "a").cgroups.members(processes.cgroup).isEmpty ? true : nil
            }
            #expect(ended == true)
            _ = try await harness.cloud.startMachine(cluster, name: "a")
            #expect(try await harness.ssh(cluster, machine, "journalctl --boot=-1 --quiet --grep='Journal stopped' | wc -l") == "1")
            #expect(try await harness.ssh(cluster, machine, "journalctl --boot --quiet --grep=uncleanly | wc -l") == "0")
        }
    }

    /// Tests the unit under a real systemd: that of a machine, which acts as the host of a stub machine.
    @Test func systemdStopsUnitCleanly() async throws {
        try await LocalHarness.with { harness in
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            let host = try await harness.create(cluster, "a")
            // This folder is on the host's file system, because an overlay can't be stacked on another overlay.
            let folder = "/var/lib/etcd/inner"
            let launch = MachineLaunch(
                name: "inner", folder: folder, imageRoot: "/usr", namespace: "slw-inner", volumes: folder, uplink: "slw-inner.uplink",
                devices: [], limits: MachineLimits(InstanceType.local[0], host: HostCapacity(cpus: 2, memory: 16 << 30)),
                systemReserved: "")
            let start = (["systemd-run"] + launch.unitArguments("inner") + [folder, "/usr", "\(folder)/space", folder]).shellWords
            try await harness.ssh(
                cluster, host,
                """
                mkdir -p \(folder)/root/upper \(folder)/root/work \(folder)/containerd \(folder)/etcd \(folder)/kubelet
                touch \(folder)/netns \(folder)/space
                cat >/usr/local/sbin/systemd-nspawn <<'END'
                #!/bin/sh
                trap 'echo told; sleep 0.5; echo off; exit 0' TERM
                echo up
                while :; do sleep 0.05; done
                END
                chmod 755 /usr/local/sbin/systemd-nspawn
                """)
            func run(_ end: String) async throws -> String {
                try await harness.ssh(
                    cluster, host,
                    """
                    rm -f \(launch.console)
                    \(start)
                    until grep -q up \(launch.console); do sleep 0.05; done
                    \(end)
                    while systemctl is-active --quiet inner; do sleep 0.05; done
                    tr '\\n' ' ' <\(launch.console)
                    journalctl --sync
                    journalctl --quiet --unit=inner | grep -i fail || echo in order
                    """)
            }
            #expect(try await run("systemctl stop inner") == "up told off in order")
            // Stop the unit the way a delete does, without waiting for the shutdown.
            let killed = try await run(
                """
                systemctl stop --no-block inner
                until grep -q told \(launch.console); do sleep 0.01; done
                pkill -KILL -x systemd-nspawn || :
                """)
            #expect(killed.hasSuffix("in order"), "\(killed)")
            let uplink = Uplink(names: try LocalNames(uid: "inner"))
            let way = try await harness.ssh(
                cluster, host,
                """
                \((["systemd-run"] + uplink.unitArguments + ["sleep", "600"]).shellWords)
                systemctl kill --signal=KILL slw-inner.uplink
                while systemctl is-active --quiet slw-inner.uplink; do sleep 0.05; done
                journalctl --sync
                journalctl --quiet --unit=slw-inner.uplink | grep -i fail || echo in order
                """)
            #expect(way == "in order")
            #expect(try await harness.ssh(cluster, host, "\(start)\nsystemctl show --value -p TasksMax inner") == "16384")
        }
    }

    /// Machine disks have no size limit, and deleting a machine is how space is freed.
    /// - Parameter isMarked: Whether the disk had just enough space left to mark the machine as terminated.
    @Test(arguments: [false, true]) func machineOnFullDiskIsDeleted(_ isMarked: Bool) async throws {
        let before = try await HostSnapshot.settled()
        try await LocalHarness.with { harness in
            let root = harness.cloud.records.root
            try disk.createFolder(root)
            try await Tool.output("mount", ["-n", "-t", "tmpfs", "-o", "size=256m", "slipway-test", root], doing: "creating a small disk")
            defer { umount2(root, Int32(MNT_DETACH)) }
            let cluster = harness.cluster()
            _ = try await harness.network(cluster)
            _ = try await harness.create(cluster, "a")
            try await harness.cloud.setRoute(cluster, podCIDR: try cidr("10.244.7.0/24"), machine: "a")
            var file = try #require(try harness.cloud.records.machine(cluster.uid, named: "a"))
            file.isTerminated = isMarked
            try harness.cloud.records.write(file, of: cluster.uid)
            // The machine is running and may free some space.
            let isFull = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(300)) {
                _ = try await Tool.attempt("dd", ["if=/dev/zero", "of=\(root)/full", "bs=4k", "oflag=append", "conv=notrunc"])
                return disk.freeBytes(root) == 0 ? true : nil
            }
            #expect(isFull == true)
            try await harness.cloud.deleteMachine(cluster, name: "a")
            #expect(try await harness.cloud.observe(cluster).machines == [])
            try await harness.cloud.deleteNetwork(cluster)
            #expect(try disk.list(root) == ["full"])
        }
        try await expectHostUnchanged(since: before)
    }
}
