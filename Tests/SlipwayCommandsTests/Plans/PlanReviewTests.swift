import ClusterModel
import Foundation
import SimulatedCloud
import SpecFormat
import Testing

@testable import Operations
@testable import SlipwayCommands

/// What a reviewer or a policy check learns from a plan and from the tables.
@Suite struct PlanReviewTests {
    private static let note = "(hidden text may include commands: review these lines in Git)"

    private func spec(_ poolFields: String) throws -> Cluster {
        let text = UsageTests.spec.replacing("count: 3,", with: "count: 3, \(poolFields),")
        return try SpecDecoder.decode(text, file: "demo.yaml").get().cluster
    }

    private func json(_ text: String) throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
    }

    @Test func onlyChangedLinesAreShown() throws {
        let changes = try SpecChange.all(from: spec(#"setupScript: "a\nb\nc\nd\n""#), to: spec(#"setupScript: "a\nB\nc\nd\ne\n""#))
        #expect(changes.map(\.field) == ["spec.pools[nodes].setupScript"])
        #expect(changes.first?.lines == ["@@ line 2", "-b", "+B", "@@ line 5", "+e"])
    }

    @Test func keysAndTokensAreNotShown() throws {
        func file(_ secret: String) -> String {
            let key = #"-----BEGIN PRIVATE KEY-----\n\#(secret)\n-----END PRIVATE KEY-----\n"#
            return #"files: [{path: /etc/a, content: "\#(key)"}], setupScript: "API_TOKEN=\#(secret) enroll""#
        }
        let changes = try SpecChange.all(from: spec(file("Planted1")), to: spec(file("Planted2")))
        #expect(changes.count == 2 && !"\(changes)".contains("Planted"), "\(changes)")
        #expect(changes.first?.lines == ["@@ line 2 \(Self.note)", "-[redacted]", "+[redacted]"])
    }

    @Test func redactionDoesNotHideCommands() throws {
        let script = [
            #"TOKEN="$(touch /tmp/one; echo planted)""#, "PASSWORD=`reboot`", "# -----BEGIN RSA PRIVATE KEY-----", "touch /tmp/two",
            "halt", "# Planted1", "# -----END RSA PRIVATE KEY-----",
        ]
        let old = try spec("setupScript: a")
        var new = old
        new.spec.pools[0].setupScript = script.joined(separator: "\n")
        let lines = try SpecChange.all(from: old, to: new).first?.lines ?? []
        #expect(lines.first == "@@ line 1 \(Self.note)" && !lines.joined().lowercased().contains("planted"), "\(lines)")
        for line in [#"+TOKEN="$(touch /tmp/one; echo [redacted])""#, "+PASSWORD=`reboot`", "+touch /tmp/two", "+halt"] {
            #expect(lines.contains(line), "\(lines)")
        }
    }

    @Test func markdownKeepsHostileTextInsideItsLimits() {
        let hostile = ["+```", "+<img src=x> @everyone", "+" + String(repeating: "é", count: 70_000)]
        let change = SpecChange(field: "script", new: "`````", lines: hostile + (0..<9000).map { "+line \($0)" })
        let plan = Plan(intent: .update, cluster: ClusterIdentity(name: "demo", uid: "0000ffff"), steps: [], warnings: ["@team"])
        let text = PlanMarkdown(document: PlanDocument(plan: plan, store: "/s", specChanges: [change]), isVerbose: false).text
        #expect(text.utf8.count <= PlanMarkdown.limit && text.contains("lines left out") && text.contains("@everyone"))
        var fence: Int?
        var outside: [Substring] = []
        for line in text.split(separator: "\n") {
            let backticks = line.drop { $0 == " " }.prefix { $0 == "`" }.count
            if let open = fence {
                if backticks >= open { fence = nil }
            } else if backticks >= 3 {
                fence = backticks
            } else {
                outside.append(line)
            }
        }
        #expect(fence == nil && outside == ["### Plan for cluster `demo`", "#### Changes to the spec", "#### Changed lines"])
    }

    @Test func planShowsItsStoreAndPendingChanges() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("set", "cluster", "demo", "deletionProtection=true", "pools.nodes.setupScript=slipway get clusters")
            let store = "\(shell.folder)/state"
            let text = await shell.run("plan", "cluster", "demo", "--state", store)
            #expect(text.output.hasSuffix("Store: \(store)\n") && text.messages.contains("    +slipway get clusters\n"), "\(text)")
            let plan = try json(await shell.run("plan", "cluster", "demo", "-o", "json").output)
            let changes = try #require(plan["specChanges"] as? [[String: Any]])
            #expect(plan["store"] as? String == store && plan["steps"] != nil)
            #expect(changes.contains { $0["field"] as? String == "spec.deletionProtection" && $0["new"] as? String == "true" })
            let comment = await shell.run("plan", "cluster", "demo", "-o", "markdown").output
            #expect(comment.contains("add setupScript") && comment.contains("\n+slipway get clusters\n"), "\(comment)")
        }
    }

    @Test func pendingUpgradeIsNotShownAsRunning() async throws {
        let releases = SupportedVersions.tested.suffix(2).map(\.version)
        let (old, new) = (releases[0], releases[1])
        try await Shell.with(simulator: Simulator(versions: releases)) { shell in
            await shell.expectSuccess(
                "create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--kubernetes-version", "\(old)", "--yes")
            let set = await shell.run("set", "cluster", "demo", "kubernetesVersion=\(new)")
            #expect(set.messages.hasSuffix("next: slipway rolling-update cluster demo\n"), "\(set.messages)")
            #expect(await shell.run("get", "clusters").output.contains("\(old) (spec: \(new))"))
            #expect(await shell.run("status", "demo").output.contains("Kubernetes \(old) (spec: \(new))"))
            let summary = try json(await shell.run("get", "cluster", "demo", "-o", "json").output)
            #expect(summary["kubernetesVersion"] as? String == "\(old)")
            await shell.expectSuccess("rolling-update", "cluster", "demo", "--yes")
            let after = await shell.run("get", "clusters").output
            #expect(after.contains("\(new)") && !after.contains("\(old)"), "\(after)")
        }
    }

    @Test func specErrorsOfAPreviewAreJSON() async throws {
        try await Shell.with { shell in
            let file = try shell.write(UsageTests.spec.replacing("count: 3", with: "count: three"), to: "bad.yaml")
            let run = await shell.run("plan", "cluster", "-f", file, "-o", "json")
            let problems = try run.messages.split(separator: "\n").map { try json(String($0)) }
            #expect(run.code == 65 && problems.contains { $0["kind"] as? String == "error" && $0["line"] as? Int == 9 })
        }
    }

    @Test func rotationSaysWhatItReplaces() async throws {
        try await Shell.withCluster { shell in
            let plan = await shell.run("rotate", "cluster", "demo", "--authorities").output
            #expect(plan.hasPrefix("Plan to rotate the certificate authorities of cluster demo"), "\(plan)")
            #expect(plan.contains("the rotation replaces the certificate authorities"), "\(plan)")
        }
    }

    @Test func restoreKeepsAPluginLogin() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess("export", "kubeconfig", "demo", "--auth-plugin")
            await shell.expectSuccess("backup", "cluster", "demo")
            await shell.expectSuccess("restore", "cluster", "demo", "--yes")
            let text = try String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8)
            #expect(text.contains("exec:") && !text.contains("client-key-data"))
        }
    }
}
