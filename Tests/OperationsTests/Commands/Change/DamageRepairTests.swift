import Bootstrap
import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

@Suite struct DamageRepairTests {
    @Test func updateImportsMissingPauseImage() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.hasPauseImage = false }
            #expect("\(try await harness.validate())".contains(NodeImages.pause))
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func updateImportsMissingAddonImage() async throws {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        try await CreatedCluster(cluster).copy { harness in
            let image = try #require(harness.simulator.with { $0.machines[Harness.worker]?.images?.first })
            harness.simulator.machine(Harness.worker) { machine in
                machine.images = nil
                machine.damagedFiles = [DamagedItem(.addonImage, image).description]
            }
            #expect(try await harness.validate()["content"]?.first?.hasSuffix("are missing: \(image)") == true)
            _ = try await harness.update()
            #expect(harness.simulator.with { $0.machines[Harness.worker]?.images } == [image])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func moduleOfALocalMachineIsLoadedOnTheHost() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.damagedFiles = [DamagedItem(.module, "br_netfilter").description] }
            let remedies = try await ValidateCluster(harness.context)("demo").rootProblems.map(\.remedy.text)
            #expect(remedies == ["load it on this computer: sudo modprobe br_netfilter"])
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
