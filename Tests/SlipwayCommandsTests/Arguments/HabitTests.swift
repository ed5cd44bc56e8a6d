import ClusterModel
import Foundation
import SimulatedCloud
import Testing

/// Command lines as kops users type them.
@Suite struct HabitTests {
    private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

    @Test(arguments: [
        ("update cluster --name demo -y", "update cluster demo --yes"), ("--name=demo validate cluster", "validate cluster demo"),
        ("update demo --yes", "update cluster demo --yes"), ("validate", "validate cluster demo"), ("delete demo", "delete cluster demo"),
        ("create x --version 1.34.3 --dry-run", "create cluster x --kubernetes-version 1.34.3 --dry-run"),
        ("get ig --name demo", "get pools demo"), ("get instancegroups", "get pools demo"), ("get instances", "get machines demo"),
        ("get clusters demo", "get cluster demo"), ("validate cluster", "validate cluster demo"), ("plan cluster", "plan cluster demo"),
        ("rolling-update cluster demo --instance-group nodes", "rolling-update cluster demo --pool nodes"),
        ("rolling-update cluster demo --force", "rolling-update cluster demo --all"),
        ("rolling-update cluster demo --instance-group-roles=Node --force", "rolling-update cluster demo --role worker --force"),
        ("delete instance demo-nodes-a-1 --name demo", "rolling-update cluster demo --machine demo-nodes-a-1"),
        ("delete ig nodes --name demo", "delete pool demo nodes"), ("create ig more --name demo", "create pool demo more"),
        ("export kubecfg demo --admin", "export kubeconfig demo"),
        ("export kubecfg demo --admin=2h", "export kubeconfig demo --admin-ttl 2h"),
        (
            "create cluster --name x --master-size local.medium --master-count 3 --dry-run",
            "create cluster x --control-plane-size local.medium --control-plane-count 3 --dry-run"
        ),
    ])
    func synonymsWork(typed: String, meant: String) async throws {
        try await Shell.withCluster { shell in
            let (run, expected) = (await shell.run(words(typed)), await shell.run(words(meant)))
            #expect(run.code == 0 && run.output == expected.output && run.messages == expected.messages, "\(run)")
        }
    }

    @Test(arguments: [
        ("rolling-update cluster demo --cloudonly", "--force-drain"),
        ("edit cluster demo --set a=b", "slipway set cluster"), ("edit ig nodes", "slipway edit cluster"),
        ("get ig nodes --name demo", "slipway get pools demo"),
        ("get all demo -o yaml", "slipway get spec"), ("toolbox dump", "slipway report"), ("promote keypair all", "slipway rotate"),
        ("update cluster demo --target=terraform", "slipway plan cluster"), ("create cluster x --ssh-public-key k", "access.sshPublicKeys"),
        ("udpate cluster demo", "slipway update cluster demo"), ("update clustr demo", "slipway update cluster demo"),
        ("create clustr --yes", "slipway create cluster"), ("delete pol demo nodes --yes", "slipway delete pool demo nodes"),
        ("list", "slipway get clusters"), ("log demo", "slipway get runs"), ("diff", "slipway apply -f"), ("reset", "slipway delete"),
        ("kubeconfig", "slipway export kubeconfig"), ("get kubeconfig", "slipway export kubeconfig"), ("get demo", "use one of: clusters"),
        ("cluster create x", "slipway create cluster x"), ("cluster list", "slipway get clusters"), ("create x --config a", "with -f"),
        ("create x --provider aws", "use --cloud"), ("delete demo --auto-approve", "use --yes"), ("update demo --dry-run", "without --yes"),
        ("create nodegroup --yes", "slipway create pool"),
        ("get machnies demo", "slipway get machines demo"), ("frobnicate", "slipway --help"), ("delete cluster --yes", "$SLIPWAY_CLUSTER"),
    ])
    func otherHabitsGetTheEquivalent(typed: String, advice: String) async throws {
        try await Shell.withCluster { shell in
            shell.simulator.changes.clear()
            let run = await shell.run(words(typed))
            #expect(run.code == 64 && run.messages.replacing(/\s+/, with: " ").contains(advice), "\(run)")
            #expect(shell.simulator.changes.all.isEmpty)
        }
    }

    @Test func variableNamesTheClusterUnlessTheCommandLineDoes() async throws {
        try await Shell.withCluster { shell in
            var shell = shell
            shell.environment["SLIPWAY_CLUSTER"] = "demo"
            for line in ["set cluster pools.nodes.count=2", "set cluster pools.nodes.count=2 deletionProtection=true", "update cluster -y"]
            {
                let run = await shell.run(words(line))
                #expect(run.code == 0, "\(line): \(run)")
            }
            #expect(shell.machines(.worker).count == 2)
            #expect(await shell.run("get", "machines", "other").code == 66)
        }
    }

    @Test func readingCommandsDoNotChooseAmongSeveralClusters() async throws {
        try await Shell.withCluster { shell in
            try await shell.createSecondCluster("second")
            let run = await shell.run("get", "machines")
            #expect(run.code == 64 && run.messages.contains(/demo,\s+second/), "\(run)")
        }
    }

    @Test func poolNameIsRecognizedAmongSeveralClusters() async throws {
        try await Shell.with { shell in
            for name in ["demo", "second"] { await shell.run("create", "cluster", name, "--assets", "/mirror") }
            let run = await shell.run("get", "ig", "nodes")
            let messages = run.messages.replacing(/\s+/, with: " ")
            #expect(run.code == 66 && messages.contains("slipway get pools demo") && !messages.contains("--recover"), "\(run)")
        }
    }

    @Test func awsZonesWithoutTheCloudGetAWarning() async throws {
        try await Shell.with { shell in
            let run = await shell.run(words("create cluster x --zones us-east-1a --dry-run"))
            #expect(run.code == 0 && run.messages.contains("--cloud aws"), "\(run)")
        }
    }

    @Test func planNamesItsCloud() async throws {
        for (provider, place) in [(CloudProvider.local, "this machine"), (.hosts, "your own hosts"), (.aws, "us-east-1")] {
            try await MatrixCluster(provider: provider, controlPlaneCount: 1).withCopy { shell in
                for verb in ["stop", "delete"] {
                    #expect(await shell.run(verb, "cluster", "demo").output.prefix { $0 != "\n" }.hasSuffix(place))
                }
            }
        }
    }

    @Test func kubeconfigCanBePrintedOrLeaveTheContextAlone() async throws {
        try await Shell.withCluster { shell in
            let printed = await shell.run(words("export kubeconfig demo --kubeconfig -"))
            #expect(printed.output.contains("client-key-data") && printed.output.contains("current-context: demo"), "\(printed.messages)")
            let path = try shell.write("apiVersion: v1\nkind: Config\ncurrent-context: old\n", to: "other")
            #expect(await shell.run(words("export kubeconfig demo --keep-context --kubeconfig") + [path]).code == 0)
            let text = try String(contentsOfFile: path, encoding: .utf8)
            #expect(text.contains("current-context: old") && text.contains("name: demo"))
        }
    }

    @Test func repeatedCreateKeepsAPluginLogin() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run(words("export kubeconfig demo --auth-plugin")).code == 0)
            #expect(await shell.run(LifecycleTests.create + ["--yes"]).messages.contains(/login\s+that\s+it\s+had/))
            let kubeconfig = try String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8)
            #expect(kubeconfig.contains("exec:"))
        }
    }
}
