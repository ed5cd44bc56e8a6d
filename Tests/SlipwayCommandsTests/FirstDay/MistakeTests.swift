import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@testable import SlipwayCommands

/// The ordinary mistakes of a first day, each with the advice that helps.
@Suite struct MistakeTests {
    @Test(arguments: [
        ("apply -f cluster.yaml --wait 5m", "--timeout"), ("apply -f cluster.yaml --timout 5m", "did you mean --timeout?"),
        ("apply -f cluster.yaml --name demo", "metadata.name"), ("apply -f cluster.yaml --colour always", "has no option --colour"),
        ("restart demo", "slipway validate"), ("top", "slipway status"), ("validate cluster.yaml", "not its file"),
        ("validate dmeo", "did you mean demo?"), ("delete dmeo --yes", "did you mean demo?"), ("apply demo", "slipway apply -f FILE"),
        ("init --cloud aws --region eu-wset-1", "--zones"), ("status production", "the store has: demo"),
        ("logs demo-nodes-a-1", "slipway logs demo --machine demo-nodes-a-1"), ("logs demo --tail 5", "--since"),
        ("ssh demo nodes-a-1", "demo-nodes-a-1"), ("explain instanceType", "pools.instanceType"),
    ])
    func adviceFitsTheMistake(_ line: String, _ advice: String) async throws {
        try await Shell.withCluster { shell in
            var shell = shell
            shell.width = 200
            let run = await shell.run(line.split(separator: " ").map(String.init))
            #expect(run.code != 0 && run.messages.contains(advice) && !run.messages.contains("--recover"), "\(run)")
        }
    }

    @Test func noTypoLeadsToADisruptiveVerb() {
        let verbs = CommandPath([]).subcommands
        #expect(CommandLineAdvice.disruptiveVerbs.isSubset(of: verbs))
        for verb in verbs {
            let typos = verb.indices.map { "\(verb[..<$0])\(verb[verb.index(after: $0)...])" } + ["\(verb)x"]
            for typo in typos where !verbs.contains(typo) {
                let suggested = CommandLineAdvice.error(for: [typo, "demo"])?.hint?.commands.compactMap { $0.words.dropFirst().first }
                #expect(CommandLineAdvice.disruptiveVerbs.isDisjoint(with: suggested ?? []), "\(typo)")
            }
        }
    }

    @Test func lostStateStillGetsTheAdviceToRecover() async throws {
        try await Shell.withCluster { shell in
            try await shell.createSecondCluster("demo2")
            await shell.expectSuccess("get", "cluster", "demo")
            try shell.remove("state/demo")
            #expect(await shell.run("status", "demo").messages.contains("--recover"))
        }
    }

    @Test func validationAfterAForgottenYesHasOneProblem() async throws {
        try await Shell.with { shell in
            await shell.expectSuccess("apply", "-f", try shell.write(UsageTests.spec, to: "cluster.yaml"))
            let run = await shell.run("validate", "demo")
            #expect(run.code == 2 && run.output.ranges(of: "has not been built yet").count == 1, "\(run)")
            #expect(!run.output.contains("network/"), "\(run)")
        }
    }

    @Test(arguments: [("local", false), ("hetzner", true)]) func singleZoneIsOnlyAWarningInACloud(_ cloud: String, warns: Bool) async throws
    {
        try await Shell.with { shell in
            // The simulator can't finish a cluster on Hetzner, but it creates the machines.
            await shell.run(
                "create", "cluster", "demo", "--cloud", cloud, "--zones", "fsn1", "--access", "203.0.113.7/32", "--assets", "/mirror",
                "--yes")
            #expect(await shell.run("validate", "demo", "-o", "json").output.contains("single-zone") == warns)
        }
    }

    @Test func editedDNSIsNamedByAPlanWithoutChanges() async throws {
        try await Shell.with(simulator: Simulator(isIsolated: false)) { shell in
            let file = try shell.write(UsageTests.spec, to: "cluster.yaml")
            await shell.expectSuccess("apply", "-f", file, "--yes")
            shell.simulator.network(try shell.uid) { network in
                var deployment = network.objects["Deployment/kube-system/coredns"]?.members ?? [:]
                var spec = deployment["spec"]?.members ?? [:]
                spec["replicas"] = 0
                deployment["spec"] = .object(spec)
                network.objects["Deployment/kube-system/coredns"] = .object(deployment)
            }
            let preview = await shell.run("apply", "-f", file, "--detailed-exit-code")
            #expect(preview.code == 2 && preview.output.contains("slipway apply -f \(file) --reset-addon dns"), "\(preview)")
            await shell.expectSuccess("apply", "-f", file, "--reset-addon", "dns", "--yes")
            await shell.expectSuccess("apply", "-f", file, "--detailed-exit-code")
        }
    }

    @Test func deletingTheCurrentClusterNamesAnotherContext() async throws {
        try await Shell.withCluster { shell in
            try await shell.createSecondCluster("other")
            #expect(await shell.run("delete", "cluster", "other", "--yes").messages.contains("kubectl config use-context demo"))
        }
    }

    @Test(arguments: [
        "", "--zones a,b", "--zones a,b,c,d", "--cloud aws --access 0.0.0.0/0",
        "--cloud aws --access 203.0.113.7/32 --region ap-northeast-1",
        "--cloud aws --access 203.0.113.7/32 --zones eu-west-1a,eu-west-1b", "--cloud hetzner --access 203.0.113.7/32 --zones hel1",
        "--cloud hosts --hosts 10.0.0.11 --access 203.0.113.7/32", "--cloud hosts --hosts 10.0.0.11,10.0.0.12",
        "--cloud hosts --hosts 10.0.0.11,10.0.0.11,10.0.0.12", "--cloud hosts --hosts 10.0.0.11,,10.0.0.12", "--zones a,a,b", "--zones A",
        "--cloud aws --access 203.0.113.7/32 --zones eu-west-1a,us-east-1a,us-east-1b", "--cloud aws --region nowhere",
    ])
    func suggestedCommandAcceptsWhatInitWrites(_ options: String) async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.width = 200
            let written = await shell.run(
                ["init", "--out", "\(shell.folder)/cluster.yaml"] + options.split(separator: " ").map(String.init))
            guard written.code == 0 else { return #expect([64, 65].contains(written.code) && !shell.exists("cluster.yaml"), "\(written)") }
            let next = try #require(written.messages.firstMatch(of: /next: slipway (.*)/)).1.split(separator: " ").map(String.init)
            let preview = await shell.run(next)
            #expect(![64, 65].contains(preview.code), "\(preview)")
        }
    }

    @Test func initTakesTheUsersRegion() async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["AWS_REGION"] = "ca-central-1"
            let text = await shell.run("init", "--cloud", "aws", "--out", "-").output
            #expect(text.contains("zones: [ca-central-1a, ca-central-1b, ca-central-1d]"))
        }
    }
}
