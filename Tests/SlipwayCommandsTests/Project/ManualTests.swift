import ArgumentParser
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// Checks that the commands in the manual are valid.
@Suite struct ManualTests {
    private static let clouds = [
        UsageTests.spec,
        """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          kubernetesVersion: 1.36.3
          cloud: {provider: aws}
          access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}
          controlPlane: {zones: [us-east-1a]}
          pools: [{name: nodes}]
          assets: {source: /mirror}

        """,
        """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          kubernetesVersion: 1.36.3
          cloud: {provider: local}
          controlPlane: {zones: [local-a, local-b, local-c]}
          assets: {source: /mirror}

        """,
        """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          kubernetesVersion: 1.36.3
          cloud: {provider: hetzner}
          access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}
          pools: [{name: nodes}]
          assets: {source: /mirror}

        """,
    ]

    private static let initOptions: KeyValuePairs<String, [String]> = [
        "local": [],
        "aws": ["--access", "10.0.0.0/8", "--zones", "us-east-1a,us-east-1b,us-east-1c"],
        "hetzner": ["--access", "10.0.0.0/8"],
        "hosts": ["--hosts", "10.0.0.11,10.0.0.12,10.0.0.13"],
    ]

    @Test func everyCommandParses() throws {
        var count = 0
        for page in try Manual.all {
            // Include inline commands, unless they have an ellipsis or alternatives.
            let named = page.text.matches(of: /`(slipway [^`\n]+)`/).map { String($0.1) }
                .filter { !$0.contains("...") && !$0.contains("|") && !$0.contains(/--help|--version/) }
            for (examples, areWhole) in [(page.examples("sh") + page.examples("console"), true), (named, false)] {
                for words in Manual.commandLines(examples.joined(separator: "\n")) {
                    count += 1
                    do {
                        _ = try Slipway.parseAsRoot(RepeatedOptions.joined(ImpliedSubcommand.inserted(in: words)))
                    } catch {
                        let message = Slipway.message(for: error)
                        // A sentence may name a command without its arguments.
                        guard areWhole || !message.contains("Missing expected argument") else { continue }
                        Issue.record("\(page.page): slipway \(words.joined(separator: " ")): \(message)")
                    }
                }
            }
        }
        #expect(count > 100)
    }

    @Test func everySetExampleIsAccepted() async throws {
        let changes = try Manual.all.flatMap {
            $0.text.replacing("\\\n", with: "").matches(of: /slipway set cluster \w+ ([^`#\n]+)/).map { String($0.1) }
        }
        #expect(!changes.isEmpty)
        var stores: [FolderCopy] = []
        for spec in Self.clouds {
            let store = try await Self.withOfflineShell { shell in
                #expect(await shell.run("create", "cluster", "demo", "-f", "-", input: spec).code == 0)
                return try FolderCopy(of: shell.folder)
            }
            stores.append(store)
        }
        for change in changes {
            let text = change.replacing("NEW/32", with: "203.0.113.7/32").replacing("BUCKET/PREFIX", with: "clusters/demo")
            let assignments = text.matches(of: /'([^']+)'|([^'\s]+)/).map { String($0.1 ?? $0.2 ?? "") }
            // The fields must exist for at least one of the clouds.
            var messages: [String] = []
            for store in stores where !messages.contains("") {
                let run = try await Self.withOfflineShell { shell in
                    try store.write(to: shell.folder)
                    let file = try shell.write("true\n", to: "value")
                    let resolved: [String] = assignments.map { assignment in
                        assignment.replacing(/=@[^\/].*/, with: "=@\(file)")
                    }
                    return await shell.run(["set", "cluster", "demo"] + resolved)
                }
                messages.append(run.code == 0 || Manual.reachedDownload(run.messages) ? "" : run.messages)
            }
            #expect(messages.contains(""), "\(change): \(messages)")
        }
    }

    /// The manual shows a change as the part of the spec to add to `cluster.yaml`.
    @Test func everySpecFragmentIsValidForOneOfTheClouds() async throws {
        try await Self.withOfflineShell { shell in
            var bases: [String] = []
            for (cloud, options) in Self.initOptions {
                let file = "\(shell.folder)/\(cloud).yaml"
                let run = await shell.run(["init", "demo", "--cloud", cloud, "--out", file] + options)
                try #require(run.code == 0, "\(run.messages)")
                bases.append(file)
            }
            var count = 0
            for page in try Manual.all {
                for fragment in page.examples("yaml") where fragment.hasPrefix("spec:\n") {
                    count += 1
                    let examples = Manual.root.appending(path: "examples").path
                    let file = try shell.write(fragment.replacing("[examples/", with: "[\(examples)/"), to: "fragment.yaml")
                    var messages: [String] = []
                    for base in bases where !messages.contains("") {
                        let run = await shell.run("validate", "spec", "-f", base, "-f", file)
                        messages.append(run.code == 0 || Manual.reachedDownload(run.messages) ? "" : run.messages)
                    }
                    #expect(messages.contains(""), "\(page.page): \(fragment)\(messages)")
                }
            }
            #expect(count > 20)
        }
    }

    /// The next `apply -f` undoes a change to the stored spec, so only the page for users of kops shows those commands.
    @Test func guidesTeachOnlyTheFile() throws {
        let storedSpecVerbs: Set = ["set", "edit", "replace", "update", "reconcile", "upgrade"]
        let pages = try Manual.all.filter { $0.page.contains(/^docs\/(start|guides)\//) && $0.page != "docs/start/from-kops.md" }
        #expect(pages.count > 10)
        for page in pages {
            let verbs = Manual.commandLines(page.examples("sh").joined()).compactMap(\.first)
            #expect(storedSpecVerbs.isDisjoint(with: verbs), "\(page.page)")
        }
    }

    /// Runs `body` in a shell that can't download from upstreams.
    private static func withOfflineShell<Result>(_ body: (Shell) async throws -> Result) async throws -> Result {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["HTTPS_PROXY"] = "http://127.0.0.1:9"
            return try await body(shell)
        }
    }
}
