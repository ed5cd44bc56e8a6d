import Bootstrap
import ClusterModel
import Testing

@Suite struct RuntimeTests {
    @Test(arguments: ["1.20.2", "1.36.3"]) func runtimesFollowRunc(version: String) throws {
        var input = try Fixture.input(.worker, version: version)
        let plain = try NodeContent.render(input).text(at: NodePaths.containerdConfiguration)
        var nvidia = RuntimeSpec(name: "nvidia", binary: "/usr/bin/nvidia-container-runtime")
        nvidia.default = true
        input.settings.runtimes = [
            nvidia, RuntimeSpec(name: "gvisor", type: "io.containerd.runsc.v1", configPath: "/etc/runsc.toml"),
            RuntimeSpec(name: "kata", type: "io.containerd.kata.v2", binary: "/opt/kata/bin/containerd-shim-kata-v2"),
        ]
        let table = #"plugins."io.containerd.grpc.v1.cri".containerd.runtimes"#
        let added = """

                [\(table).nvidia]
                  runtime_type = "io.containerd.runc.v2"

                  [\(table).nvidia.options]
                    BinaryName = "/usr/bin/nvidia-container-runtime"
                    SystemdCgroup = true

                [\(table).gvisor]
                  runtime_type = "io.containerd.runsc.v1"

                  [\(table).gvisor.options]
                    TypeUrl = "io.containerd.runsc.v1.options"
                    ConfigPath = "/etc/runsc.toml"

                [\(table).kata]
                  runtime_type = "io.containerd.kata.v2"
                  runtime_path = "/opt/kata/bin/containerd-shim-kata-v2"
                  privileged_without_host_devices = true

            """
        let expected = plain.replacing(#"default_runtime_name = "runc""#, with: #"default_runtime_name = "nvidia""#) + added
        #expect(try NodeContent.render(input).text(at: NodePaths.containerdConfiguration) == expected)
    }

    @Test func checkNamesEachMissingFile() async throws {
        var input = try Fixture.input(.worker)
        #expect(try RuntimeCheck.script(for: input) == nil)
        input.settings.runtimes = [
            RuntimeSpec(name: "there", binary: "/bin/sh"), RuntimeSpec(name: "text", binary: "/etc/passwd"),
            RuntimeSpec(name: "folder", binary: "/usr"), RuntimeSpec(name: "shim", type: "io.containerd.none.v2", configPath: "/no.toml"),
        ]
        let script = try #require(try RuntimeCheck.script(for: input))
        let lines = try await Shell.run(script.text).output.split(separator: "\n")
        #expect(
            lines == [
                "runtime text lacks the program /etc/passwd", "runtime folder lacks the program /usr",
                "runtime shim lacks the program containerd-shim-none-v2", "runtime shim lacks the file /no.toml",
            ])
    }
}
