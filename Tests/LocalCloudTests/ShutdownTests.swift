import ClusterModel
import Foundation
import Glibc
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

/// The end of a machine that others than Slipway bring about, and its end on a host that is full.
extension MachineTests {
    /// A host with systemd tells the launch script alone to end; here the test does.
    @Test func machinesPowerOffWithTheirHost() async throws {
        try await World.with { world in
            let cluster = world.cluster()
            _ = try await world.network(cluster)
            let machine = try await world.create(cluster, "a")
            try await world.ssh(cluster, machine, "systemctl is-system-running --wait || :")
            let processes = try world.processes(cluster, "a")
            func members() throws -> [ProcessFacts] {
                try processes.cgroups.members(processes.cgroup).compactMap { ProcessFacts.read("\($0)") }
            }
            let depth = ProcessFacts.read("self")?.namespacePIDs.count
            let launcher = try #require(try members().first { $0.command == "sh" && $0.namespacePIDs.count == depth })
            kill(launcher.pid, SIGTERM)
            let ended = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(300)) {
                try world.processes(cluster, "a").cgroups.members(processes.cgroup).isEmpty ? true : nil
            }
            #expect(ended == true)
            _ = try await world.cloud.startMachine(cluster, name: "a")
            #expect(try await world.ssh(cluster, machine, "journalctl --boot=-1 --quiet --grep='Journal stopped' | wc -l") == "1")
            #expect(try await world.ssh(cluster, machine, "journalctl --boot --quiet --grep=uncleanly | wc -l") == "0")
        }
    }

    /// The unit as a real systemd takes it: that of a machine, which here is the host of another one. That one is a stand-in.
    @Test func systemdEndsTheUnitInOrder() async throws {
        try await World.with { world in
            let cluster = world.cluster()
            _ = try await world.network(cluster)
            let host = try await world.create(cluster, "a")
            // On the host's file system: an overlay cannot lie on another one.
            let folder = "/var/lib/etcd/inner"
            let launch = MachineLaunch(
                name: "inner", folder: folder, imageRoot: "/usr", namespace: "slw-inner", volumes: folder, uplink: "slw-inner.uplink",
                devices: [], limits: MachineLimits(InstanceType.local[0], host: HostCapacity(cpus: 2, memory: 16 << 30)),
                systemReserved: "")
            let start = (["systemd-run"] + launch.unitArguments("inner") + [folder, "/usr", "\(folder)/space", folder]).shellWords
            try await world.ssh(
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
                try await world.ssh(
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
            // As a delete does it, which does not wait for the end.
            let killed = try await run(
                """
                systemctl stop --no-block inner
                until grep -q told \(launch.console); do sleep 0.01; done
                pkill -KILL -x systemd-nspawn || :
                """)
            #expect(killed.hasSuffix("in order"), "\(killed)")
            let uplink = Uplink(names: try LocalNames(uid: "inner"))
            let way = try await world.ssh(
                cluster, host,
                """
                \((["systemd-run"] + uplink.unitArguments + ["sleep", "600"]).shellWords)
                systemctl kill --signal=KILL slw-inner.uplink
                while systemctl is-active --quiet slw-inner.uplink; do sleep 0.05; done
                journalctl --sync
                journalctl --quiet --unit=slw-inner.uplink | grep -i fail || echo in order
                """)
            #expect(way == "in order")
            #expect(try await world.ssh(cluster, host, "\(start)\nsystemctl show --value -p TasksMax inner") == "16384")
        }
    }

    /// The disks of machines have no limit, and a delete is what makes room.
    /// - Parameter isMarked: the disk had just room for the mark of a delete.
    @Test(arguments: [false, true]) func aMachineOnAFullDiskIsDeleted(_ isMarked: Bool) async throws {
        let before = try await HostSnapshot.settled()
        try await World.with { world in
            let root = world.cloud.records.root
            try disk.createFolder(root)
            try await Tool.output("mount", ["-n", "-t", "tmpfs", "-o", "size=256m", "slipway-test", root], doing: "making a small disk")
            defer { umount2(root, Int32(MNT_DETACH)) }
            let cluster = world.cluster()
            _ = try await world.network(cluster)
            _ = try await world.create(cluster, "a")
            try await world.cloud.setRoute(cluster, podCIDR: try cidr("10.244.7.0/24"), machine: "a")
            var file = try #require(try world.cloud.records.machine(cluster.uid, named: "a"))
            file.isTerminated = isMarked
            try world.cloud.records.write(file, of: cluster.uid)
            // The machine runs, and may give something back.
            let isFull = try await RunContext.live.poll(every: .milliseconds(50), for: .seconds(300)) {
                _ = try await Tool.attempt("dd", ["if=/dev/zero", "of=\(root)/full", "bs=4k", "oflag=append", "conv=notrunc"])
                return disk.freeBytes(root) == 0 ? true : nil
            }
            #expect(isFull == true)
            try await world.cloud.deleteMachine(cluster, name: "a")
            #expect(try await world.cloud.observe(cluster).machines == [])
            try await world.cloud.deleteNetwork(cluster)
            #expect(try disk.list(root) == ["full"])
        }
        try await expectHostUnchanged(since: before)
    }
}
