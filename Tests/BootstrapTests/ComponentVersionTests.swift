import ClusterModel
import Foundation
import Testing

@testable import Bootstrap

/// Files are rendered for the actual version of each component.
@Suite struct ComponentVersionTests {
    private func input(_ change: (inout ComponentVersions) -> Void = { _ in }) throws -> NodeContentInput {
        var input = try Fixture.input(.controlPlane, version: "1.34.3")
        var companions = try #require(input.companions)
        change(&companions)
        input.companions = companions
        return input
    }

    @Test(arguments: [(5, "--experimental-initial-corrupt-check=true"), (6, "--feature-gates=InitialCorruptCheck=true")])
    func etcdFlagsMatchEtcdVersion(minor: Int, flag: String) throws {
        let content = try NodeContent.render(input { $0.etcd = ComponentVersion(major: 3, minor: minor, patch: 30) })
        let unit = content.text(at: "\(NodePaths.units)/etcd.service")
        #expect(unit.contains("/opt/slipway/etcd/3.\(minor).30/etcd") && unit.contains(flag))
        let known = try String(contentsOf: Facts.url("etcd-3.\(minor).txt"), encoding: .utf8).split(separator: "\n").map(String.init)
        #expect(Facts.unknownFlags(in: unit, known: Set(known)) == [])
    }

    @Test(arguments: [("1.7.34", "bin_dir =", true), ("2.0.7", "bin_dir =", false), ("2.1.9", "bin_dirs =", false)])
    func containerdVersionDeterminesConfigAndKubeletFlag(version: String, setting: String, needsDriverFlag: Bool) throws {
        let containerd = try #require(ComponentVersion(version))
        let content = try NodeContent.render(input { $0.containerd = containerd })
        #expect(content.text(at: "/etc/containerd/config.toml").contains(setting))
        #expect(content.text(at: "\(NodePaths.units)/kubelet.service").contains("--cgroup-driver") == needsDriverFlag)
    }

    @Test func crictlIsOptional() throws {
        let input = try input { $0.crictl = nil }
        #expect(try NodeContent.render(input).file(at: "/usr/local/bin/crictl") == nil)
        #expect(!NodeBinaries(for: .worker, input.version, companions: input.companions, ecr: false).versionFileText.contains("crictl"))
    }

    /// The binaries are stubs that log their arguments. The `failing` one prints a usage text and rejects a flag.
    @Test(arguments: [nil, "kube-apiserver", "kubelet", "etcd", "runc"]) func binaryCheckRunsEachBinaryWithItsFlags(failing: String?)
        async throws
    {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        let input = try input()
        let binaries = NodeBinaries(for: .controlPlane, input.version, companions: input.companions, ecr: false).all
        for binary in binaries {
            let failure = binary.name == failing ? "echo Usage; echo 'Error: unknown flag: --old' >&2; exit 1" : ""
            try folder.write(
                "#!/bin/sh\necho \(binary.name) \"$@\" >>\(folder.path)/calls\n\(failure)\n", to: binary.stagedPath, mode: 0o755)
        }
        let script = try BinaryCheck.script(for: input, staged: binaries.filter { $0.upstream == .kubernetes }).text
        // The programs are called through sh, because a file that another test's child still holds open can't be executed.
        let result = try await Shell.run(
            script.replacing("/opt/slipway", with: "\(folder.path)/opt/slipway").replacing(#"$("$@""#, with: #"$(sh "$@""#))
        #expect(FileManager.default.fileExists(atPath: "\(folder.path)/opt/slipway/bin/kubelet.next") == (failing == nil))
        let calls = try String(contentsOfFile: "\(folder.path)/calls", encoding: .utf8).split(separator: "\n")
        #expect(calls.count == 8)
        if let failing {
            #expect(result.status == BinaryCheck.rejected && result.output == "\(failing)\nError: unknown flag: --old\n")
            return
        }
        #expect(result.status == 0 && calls.allSatisfy { $0.hasSuffix(" --version") })
        #expect(calls.contains { $0.hasPrefix("kubelet ") && $0.contains("--config-dir=") })
        #expect(calls.contains { $0.hasPrefix("etcd --name=") })
    }
}
