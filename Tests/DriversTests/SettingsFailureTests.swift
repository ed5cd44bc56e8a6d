import Testing

@testable import Drivers

@Suite struct SettingsFailureTests {
    @Test func excerptEndsAtTheLastCrash() {
        let start = (1...40).map { "I1229 starting \($0)" }
        let crash = ["E1229 Failed to start ContainerManager", "kubelet.service: Main process exited, code=exited, status=1/FAILURE"]
        #expect(MachineDriver.excerpt(of: start + crash + start) == start.suffix(13) + crash)
        #expect(MachineDriver.excerpt(of: start) == start.suffix(15))
    }
}
