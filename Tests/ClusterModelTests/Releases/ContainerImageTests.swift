import ClusterModel
import Testing

@Suite struct ContainerImageTests {
    /// Short names are expanded the way containerd expands them.
    @Test(arguments: [
        ("web", "docker.io/library/web:latest"), ("web:1", "docker.io/library/web:1"), ("shop/web:1", "docker.io/shop/web:1"),
        ("docker.io/web:1", "docker.io/library/web:1"), ("localhost/web:1", "localhost/web:1"),
        ("localhost:5000/web", "localhost:5000/web:latest"),
        ("registry.example.com/a/b/c:v1.2-rc_3", "registry.example.com/a/b/c:v1.2-rc_3"),
        ("quay.io/metallb/speaker:v0.16.1", "quay.io/metallb/speaker:v0.16.1"),
    ])
    func shortNamesAreExpanded(_ text: String, _ whole: String) {
        #expect(ContainerImage(text).map { "\($0)" } == whole)
        #expect(ContainerImage(whole).map { "\($0)" } == whole)
    }

    @Test(arguments: [
        "", ":", "web:", "a//b", "/web", "Web", "web:1:2", "web@sha256:00", "web 1", "web:1;reboot", "web:$(id)", "web:ä", "<none>:<none>",
    ])
    func invalidNamesAreRejected(_ text: String) { #expect(ContainerImage(text) == nil) }
}
