import Bootstrap
import ClusterModel
import SimulatedCloud
import Testing

@Suite struct DamageRepairTests {
    @Test func updateImportsMissingPauseImage() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.hasPauseImage = false }
            #expect("\(try await harness.validate())".contains(NodeImages.pause))
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func updateUploadsMissingBinaryAndRestartsItsService() async throws {
        try await Harness.withCluster { harness in
            let path = "\(NodePaths.binaries)/kubelet"
            harness.simulator.machine(Harness.worker) { machine in
                machine.files[path] = nil
                machine.damagedFiles = [DamagedItem(.binary, path).description]
            }
            #expect("\(try await harness.validate())".contains(path))
            harness.simulator.changes.clear()
            _ = try await harness.update()
            let changes = harness.simulator.changes.all
            #expect(changes.contains("upload to \(Harness.worker): \(path)"))
            #expect(changes.contains { $0.hasSuffix("try-restart kubelet.service") })
            #expect(try await harness.validate() == [:])
        }
    }
}
