import Bootstrap
import ClusterModel
import Testing

@Suite struct MirrorPathTests {
    @Test(arguments: [
        ("/v2/project", true), ("/v2/project/", true), ("/api/docker/v2/project", true), ("//v2//project", true), ("", false),
        ("/v2", false), ("/v2/", false), ("/repository/docker", false), ("/v2x/project", false),
    ])
    func containerdAddsNoSecondAPIRoot(path: String, isComplete: Bool) throws {
        var input = try Fixture.input(.worker)
        input.registries = [RegistrySpec(name: "docker.io", mirrors: ["https://mirror.example\(path)"])]
        let text = try NodeContent.render(input).text(at: "/etc/containerd/certs.d/docker.io/hosts.toml")
        #expect(text.hasSuffix("\noverride_path = true\n") == isComplete)
    }
}
