import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

@Suite struct UnitTests {
    /// Runs `systemd-analyze verify` with stub binaries. It prints nothing for valid units.
    @Test(arguments: MachineRole.nodeRoles, ["1.20.2", "1.36.3"]) func unitsPassSystemdVerify(role: MachineRole, version: String)
        async throws
    {
        let root = try TemporaryFolder()
        defer { root.remove() }
        let content = try NodeContent.render(Fixture.input(role, version: version))
        for file in content.files {
            try root.write(content.text(at: file.path), to: file.path, mode: Int(file.mode))
        }
        var spec = Fixtures.cluster().spec
        spec.assets.source = AssetsSpec.official
        let binaries = try NodeBinaries(for: .controlPlane, #require(KubernetesVersion(version)), of: spec).all.map(
            \.path)
        for binary in binaries + ["/usr/bin/containerd", "/usr/bin/etcd", "/sbin/modprobe", "/bin/sh"] {
            try root.write("#!/bin/sh\n", to: binary, mode: 0o755)
        }
        for unit in ["basic.target", "sysinit.target", "shutdown.target", "network-online.target", "network.target", "multi-user.target"] {
            try root.write("[Unit]\n", to: "/usr/lib/systemd/system/\(unit)")
        }
        for unit in ["local-fs.target", "-.mount", "system.slice", "-.slice", "tmp.mount"] where unit.hasSuffix("target") {
            try root.write("[Unit]\n", to: "/usr/lib/systemd/system/\(unit)")
        }
        let units = content.files.map(\.path).filter { $0.hasPrefix(NodePaths.units) }.map { root.path + $0 }
        #expect(units.count >= content.services.count)
        let result = try await Shell.program("systemd-analyze", ["--root=\(root.path)", "--man=no", "verify"] + units)
        #expect(result.errors == "")
        #expect(result.output == "")
        #expect(result.status == 0)
    }

    @Test func controlPlaneIsSandboxed() throws {
        let content = try NodeContent.render(Fixture.input())
        for service in [NodeService.etcd, .apiserver, .controllerManager, .scheduler] {
            let unit = content.text(at: "\(NodePaths.units)/\(service.unit)")
            for option in ["NoNewPrivileges=yes", "ProtectSystem=strict", "PrivateTmp=yes", "CapabilityBoundingSet=\n"] {
                #expect(unit.contains("\n\(option)"), "\(service) \(option)")
            }
        }
        #expect(content.text(at: "\(NodePaths.units)/etcd.service").contains("StateDirectoryMode=0700"))
    }

    /// If a required unit fails twice in a row, systemd permanently gives up on the units that depend on it.
    @Test func unitsRestartAndHaveNoHardDependencies() throws {
        for role in MachineRole.nodeRoles {
            let content = try NodeContent.render(Fixture.input(role))
            for service in content.services {
                let unit = content.text(at: "\(NodePaths.units)/\(service.unit)")
                #expect(!unit.contains("\nRequires=") && !unit.contains("\nBindsTo="), "\(service)")
                #expect(unit.contains("\nRestart=") || service == .etcdBackup, "\(service)")
            }
        }
    }

    /// A backup keeps the machine's disk busy.
    @Test func backupTimersAreStaggered() throws {
        let timers = try ["a-1", "a-2", "a-3"].map { name in
            try NodeContent.render(Fixture.input(machine: "demo-control-plane-\(name)"))
                .text(at: "\(NodePaths.units)/\(NodeService.etcdBackup.unit)")
        }
        #expect(Set(timers).count == 3)
        #expect(timers.allSatisfy { $0.contains("\nOnUnitActiveSec=3600\n") })
    }

    @Test func noUnitStartsANewEtcd() throws {
        let content = try NodeContent.render(Fixture.input())
        for file in content.files {
            if case .text(let text) = file.content, file.path != "\(NodePaths.scripts)/slipway-etcd-start" {
                #expect(!text.contains("initial-cluster"), "\(file.path)")
            }
        }
    }
}
