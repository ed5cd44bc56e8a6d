import Assets
import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@testable import SlipwayCommands

/// Checks the first commands that new users and contributors type. EndToEndTests runs the same commands on real machines.
@Suite struct ReadmeTests {
    @Test(arguments: ["README.md", "docs/start/local.md", "docs/start/tutorial.md"]) func gettingStartedCommandsRun(_ page: String)
        async throws
    {
        let image = ImageArchive(name: "shop:1", files: [.init(path: "/shop", content: .bytes([1]))])
        try await Shell.with { shell in
            var shell = shell
            // Block downloads from upstreams.
            shell.environment["HTTPS_PROXY"] = "http://127.0.0.1:9"
            let archive = "\(shell.folder)/image.tar"
            try Data(image.archive()).write(to: URL(filePath: archive))
            let commands = try Manual.commandLines(Manual(page).examples("sh").joined())
            #expect(commands.count > 2)
            for var words in commands {
                // Docker isn't available to build the image, so pass an archive.
                if words.starts(with: ["load", "image"]) { words[3] = archive }
                // All tests share one working folder.
                if words == ["init"] { words += ["--out", "cluster.yaml"] }
                words.replace(["cluster.yaml"], with: ["\(shell.folder)/cluster.yaml"])
                let run = await shell.run(words)
                #expect(run.code == 0 || Manual.reachedDownload(run.messages), "\(words): \(run.messages)")
            }
        }
    }

    @Test func readmePlanMatchesRealOutput() async throws {
        let printed = try #require(try Manual("README.md").examples("text", under: "Create a cluster").first)
        let run = try await Shell.with { await $0.run("create", "cluster", "demo") }
        // The plan is the same for every Kubernetes release.
        let lines = [printed, run.output].map { text in
            text.replacing(/Kubernetes [0-9.]+/, with: "Kubernetes").split(separator: "\n").map(String.init)
        }
        #expect(lines[0].count > 5)
        #expect(lines[1].starts(with: lines[0]), "\(run.output)\(run.messages)")
    }

    /// `make pictures` records a real resize of the README's spec.
    @Test func readmeResizeMatchesTheRecording() async throws {
        let (readme, heading) = (try Manual("README.md"), "Resize without downtime")
        let spec = try #require(readme.examples("yaml", under: heading).first)
        try await Shell.with { await $0.expectSuccess("validate", "spec", "-f", try $0.write(spec, to: "cluster.yaml")) }
        let recording = try Manual("docs/images/demo.svg").text.replacing(/<[^>]*>/, with: "").replacing("&gt;", with: ">")
        let lines = try #require(readme.examples("text", under: heading).first).split(separator: "\n")
        #expect(lines.count > 1 && Set(lines).isSubset(of: recording.split(separator: "\n")))
    }

    /// Checks the make targets, scripts, folders and tests that the contributor docs mention.
    @Test func contributingGuideReferencesExist() throws {
        let (page, files) = (try Manual("CONTRIBUTING.md"), FileManager.default)
        let targets = try String(contentsOf: Manual.root.appending(path: "Makefile"), encoding: .utf8)
            .matches(of: /\n([a-z-]+):.*##/).map { String($0.1) }
        let wanted = try [page, Manual("README.md"), Manual("docs/start/install.md")].flatMap { page in
            page.text.matches(of: /(?:\n|`|\$\()make ([a-z-]+)/).map { String($0.1) }
        }
        #expect(wanted.count > 10)
        for target in wanted { #expect(targets.contains(target), "make \(target)") }

        let paths = page.text.matches(of: /(?:scripts|Sources|templates|Tests)(?:\/[A-Za-z\/-]+)?/).map { String($0.0) }
        #expect(paths.count > 10)
        for path in paths { #expect(files.fileExists(atPath: Manual.root.appending(path: path).path), "\(path)") }

        let suites = page.text.matches(of: /test-one ([A-Za-z]+)\.([A-Za-z]+)/)
        #expect(suites.count > 1)
        for suite in suites {
            let folder = Manual.root.appending(path: "Tests/\(suite.1)").path
            #expect(files.subpaths(atPath: folder)?.contains { $0.hasSuffix("\(suite.2).swift") } == true, "\(suite.0)")
        }
    }

    @Test func everyExampleIsValidBash() async throws {
        try await Program.with { program in
            for page in try Manual.all {
                let file = "\(program.folder)/\(page.page.replacing("/", with: "-"))"
                for (index, example) in page.examples("sh").enumerated() {
                    try Data(example.utf8).write(to: URL(filePath: "\(file)-\(index)"))
                }
            }
            let run = try await program.run("ls | wc -l; for file in *; do bash -n \"$file\"; done")
            #expect(run.messages.isEmpty, "\(run.messages)")
            #expect(Int(run.output.trimmingCharacters(in: .whitespacesAndNewlines)) ?? 0 > 20)
        }
    }
}
