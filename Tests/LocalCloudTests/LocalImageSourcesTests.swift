import Foundation
import Subprocess
import TestSupport
import Testing

/// Tests which of the host's apt archives the machine image is built from.
@Suite struct LocalImageSourcesTests {
    /// Runs the image script on a host with these apt files, until the mmdebstrap stub fails.
    /// - Parameter release: The host's own Debian release.
    /// - Returns: The sources that mmdebstrap got on each attempt.
    private func attemptedSources(on release: String, _ files: [String: String]) async throws -> [String] {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-sources-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for name in ["bin", "parts", "work"] {
            try FileManager.default.createDirectory(atPath: "\(folder)/\(name)", withIntermediateDirectories: true)
        }
        let programs = [
            "bin/apt-config": "#!/bin/sh\necho \"list='\(folder)/sources.list'; parts='\(folder)/parts/'\"\n",
            // The package lists show who publishes each archive. The second archive's list was never fetched.
            "bin/apt-get": """
            #!/bin/sh
            case $* in
            *RELEASE*) echo \(release)-security ;;
            *) echo 'Debian|http://deb.example/debian/'; echo 'Other Company|https://apt.other.example/' ;;
            esac

            """,
            // The sources have been chosen by the time this runs.
            "bin/mmdebstrap": "#!/bin/sh\nfor word; do if [ -f \"$word\" ]; then cat \"$word\"; fi; done\nprintf '|'\nexit 7\n",
        ]
        for (name, text) in programs.merging(files, uniquingKeysWith: { $1 }) {
            try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder)/\(name)"))
            try ExecutableFile.finish("\(folder)/\(name)")
        }
        let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../templates/local/image.sh")
        let result = try await run(
            .name("sh"), arguments: [script.path, "\(folder)/work", "bookworm", "systemd"],
            environment: .custom(["PATH": "\(folder)/bin:/usr/bin:/bin"]), output: .string(limit: 1 << 16), error: .string(limit: 1 << 16))
        #expect(result.terminationStatus == .exited(7), "\(result.standardError)")
        return result.standardOutput.split(separator: "|", omittingEmptySubsequences: false).dropLast().map(String.init)
    }

    private static let expectedSources = """
        deb http://deb.example/debian bookworm main
        deb http://deb.example/debian bookworm-updates main
        Types: deb
        Suites: bookworm-security
        URIs: http://deb.example/debian
        Components: main


        """

    private static func files(of release: String) -> [String: String] {
        [
            "sources.list": """
            # a comment
            deb http://deb.example/debian \(release) main
            deb [signed-by=/k] https://apt.other.example \(release) main
            deb http://deb.example/debian \(release)-updates main
            deb-src http://deb.example/debian \(release) main
            deb http://deb.example/debian sid main

            """,
            "parts/other.sources": "Types: deb\nURIs: https://apt.other.example/\nSuites: \(release)\nComponents: main\n",
            "parts/own.sources": "Types: deb\nURIs: http://deb.example/debian\nSuites: \(release)-security sid\nComponents: main\n",
        ]
    }

    @Test func onlyDistributionArchivesAreUsed() async throws {
        #expect(try await attemptedSources(on: "bookworm", Self.files(of: "bookworm")) == [Self.expectedSources])
    }

    /// Without sources, mmdebstrap uses Debian's own servers, which this host may not be able to reach.
    @Test func hostOnAnotherReleaseTriesItsOwnMirrorFirst() async throws {
        #expect(try await attemptedSources(on: "trixie", Self.files(of: "trixie")) == [Self.expectedSources, ""])
    }
}
