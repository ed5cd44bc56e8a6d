import ClusterModel
import SimulatedCloud
import Testing

@Suite struct ReleaseChoiceTests {
    @Test(arguments: ["--to", "--kubernetes-version", "--version"]) func upgradeTakesAMinorRelease(_ option: String) async throws {
        let next = MatrixCluster.releases[1]
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            let preview = await shell.run("upgrade", "demo", option, "1.\(next.minor)")
            #expect(preview.code == 0 && preview.messages.contains("-> \(next)"), "\(preview)")
            guard option == "--version" else { return }
            await shell.expectSuccess("upgrade", "demo", option, "1.\(next.minor)", "--yes")
            let releases = shell.simulator.with { Set($0.machines.values.compactMap(\.kubeletRelease)) }
            #expect(releases == ["\(next)"])
            let again = await shell.run("upgrade", "demo", option, "1.\(next.minor)")
            #expect(again.messages == "no changes: cluster demo already runs Kubernetes \(next)\n")
        }
    }

    @Test func createTakesAMinorReleaseThatTheSourceHas() async throws {
        let release = MatrixCluster.releases[0]
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            let run = await shell.run("create", "second", "--kubernetes-version", "1.\(release.minor)", "--dry-run")
            #expect(run.output.contains("\(release)"), "\(run)")
            let missing = await shell.run("create", "second", "--kubernetes-version", "1.99")
            #expect(missing.code == 69 && missing.messages.contains("1.99"), "\(missing)")
        }
    }
}
