import Bootstrap
import ClusterModel
import Testing

@Suite struct KubeletStartTests {
    private func script(_ message: String, minor: Int) -> HostScript? {
        let node = NodeObservation(name: "demo-nodes-a-1", conditions: [.init(type: "Ready", status: "False", message: message)])
        return KubeletStart.waitScript(for: node, version: KubernetesVersion(major: 1, minor: minor, patch: 0))
    }

    @Test func waitsOnlyForOldKubeletThatIsStillStarting() {
        let starting = "PLEG is not healthy: pleg has yet to be successful"
        #expect(script(starting, minor: 20) != nil)
        #expect(script(starting, minor: 33) == nil)
        #expect(script("CSINode is not yet initialized", minor: 20) == nil)
    }
}
