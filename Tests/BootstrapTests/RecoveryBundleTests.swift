import Bootstrap
import ClusterModel
import Foundation
import Testing

@Suite struct RecoveryBundleTests {
    let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func bundle(serial: Int = 7, workers: Int = 1) -> RecoveryBundle {
        RecoveryBundle(
            cluster: Fixture.cluster, lineage: "lineage", serial: serial,
            desired: Cluster(name: "demo", spec: Fixture.spec(workers: workers)),
            secrets: ["ssh.key": Secret("a private key\n"), "seed": Secret([0, 255, 7])])
    }

    private func digest(_ bundle: RecoveryBundle, secretsVersion: String = "1") -> String {
        RecoveryBundle.digest(cluster: bundle.cluster, desired: bundle.desired, secretsVersion: secretsVersion)
    }

    /// Returns the script with Slipway's folder redirected to the temporary folder.
    private func local(_ script: String) -> String { script.replacing(NodePaths.slipway, with: folder.path) }

    private func store(_ bundle: RecoveryBundle, input: [UInt8]? = nil) async throws -> ProgramResult {
        // The checksum covers only the content, so redirecting the paths doesn't change it.
        try await Shell.run(local(bundle.storeScript(digest: digest(bundle)).text), input: input ?? bundle.bytes.reveal())
    }

    @Test func encodingRoundTrips() throws {
        defer { folder.remove() }
        #expect(try RecoveryBundle(bundle().bytes) == bundle())
        #expect(bundle().bytes == bundle().bytes, "encoding is deterministic")
    }

    @Test func digestCoversSpecAndSecretsButNotSerial() {
        defer { folder.remove() }
        #expect(digest(bundle(serial: 8)) == digest(bundle()))
        #expect(digest(bundle(workers: 2)) != digest(bundle()))
        #expect(digest(bundle(), secretsVersion: "2") != digest(bundle()))
    }

    @Test func damagedOrNewerBundleIsRejectedWithoutLeakingContent() throws {
        defer { folder.remove() }
        for (text, cause) in [
            ("a private key", "the recovery bundle is damaged"), ("{\"formatVersion\":1}", "the recovery bundle is damaged"),
            (
                bundle().bytes.revealText().replacing("\"formatVersion\":1", with: "\"formatVersion\":2"),
                "its format version is 2, this version of Slipway reads up to 1"
            ),
        ] {
            do {
                _ = try RecoveryBundle(Secret(text))
                Issue.record("the bundle was accepted")
            } catch let error as SlipwayError {
                #expect(error.cause == cause && error.doing == RecoveryBundle.reading)
            }
        }
    }

    // MARK: On a machine

    @Test func storedBundleIsRootOnlyAndItsDigestIsObserved() async throws {
        defer { folder.remove() }
        #expect(try await Shell.run(local(RecoveryBundle.readScript.text)).status == 3)
        #expect(try await Shell.run(local(RecoveryBundle.digestScript.text)).output == "")
        #expect(try await store(bundle()).status == 0)
        #expect(folder.mode("recovery.json") == 0o600 && folder.mode("recovery.sha256") == 0o600)
        #expect(try await Shell.run(local(RecoveryBundle.digestScript.text)).output == digest(bundle()) + "\n")
        let read = try await Shell.run(local(RecoveryBundle.readScript.text))
        #expect(try RecoveryBundle(Secret(read.output)) == bundle())
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["recovery.json", "recovery.sha256"])
        let observed = try await Shell.run(local(ObservationScript.text))
        #expect(try ObservationScript.facts(from: observed.output).recoveryDigest == digest(bundle()))
    }

    @Test func truncatedBundleIsNotStored() async throws {
        defer { folder.remove() }
        #expect(try await store(bundle()).status == 0)
        let newer = bundle(workers: 3)
        #expect(try await store(newer, input: Array(newer.bytes.reveal().dropLast(9))).status != 0)
        #expect(try await Shell.run(local(RecoveryBundle.digestScript.text)).output == digest(bundle()) + "\n", "the old bundle is intact")
    }

    @Test func damagedBundleIsObservedAsMissing() async throws {
        defer { folder.remove() }
        #expect(try await store(bundle()).status == 0)
        try folder.write("{}", to: "recovery.json")
        #expect(try await Shell.run(local(RecoveryBundle.readScript.text)).status == 4)
        #expect(try await Shell.run(local(RecoveryBundle.digestScript.text)).output == "")
        let observed = try await Shell.run(local(ObservationScript.text))
        #expect(try ObservationScript.facts(from: observed.output).recoveryDigest == nil)
        #expect(try await store(bundle()).status == 0)
        #expect(try await Shell.run(local(RecoveryBundle.readScript.text)).status == 0)
    }
}
