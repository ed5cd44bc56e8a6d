import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

/// Runs each destructive command that a message suggests, in the situation that prints the message. The command must solve the problem, and
/// must not lose anything that a less drastic one would keep.
@Suite struct AdviceTests {
    @Test(arguments: situations) func suggestedCommandsSolveTheProblem(_ situation: AdviceCase) async throws {
        guard let simulator = situation.simulator else { return try await Shell.withCluster { try await $0.follow(situation) } }
        try await Shell.with(simulator: simulator()) { try await $0.follow(situation) }
    }

    private static let worker = "demo-nodes-a-1"
    private static let controlPlane = "demo-control-plane-a-1"

    private static let situations: [AdviceCase] = [
        // MARK: Lost control plane
        AdviceCase(
            testDescription: "the only control plane machine is gone",
            sources: [#"let restore: Advice = "slipway restore cluster"#, "or restore a backup: "], commands: ["restore cluster demo"]
        ) { shell in
            await shell.expectSuccess("backup", "cluster", "demo")
            shell.simulator.with { $0.machines[controlPlane] = nil }
            return ["update", "cluster", "demo", "--yes"]
        },
        AdviceCase(testDescription: "etcd's only data is gone", sources: [], commands: ["restore cluster demo"]) { shell in
            await shell.expectSuccess("backup", "cluster", "demo")
            shell.simulator.machine(controlPlane) { machine in
                machine.hasEtcdData = false
                machine.services[.etcd] = .failed
            }
            return ["validate", "cluster", "demo"]
        },
        AdviceCase(
            testDescription: "one of three has lost its data, and the others are only stopped", sources: [],
            commands: ["update cluster demo --yes"], simulator: { Simulator() }
        ) { shell in
            await shell.expectSuccess(
                "create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--control-plane-count", "3", "--yes")
            let members = shell.simulator.with { $0.machines.keys.filter { $0.contains("control-plane") }.sorted() }
            for name in members { shell.simulator.machine(name) { $0.services[.etcd] = .inactive } }
            shell.simulator.machine(members[0]) { $0.hasEtcdData = false }
            shell.clock.slowDown()
            return ["validate", "cluster", "demo"]
        },
        AdviceCase(
            testDescription: "the state was rebuilt after two of three members were lost",
            sources: ["were permanently lost, restore etcd: "], commands: ["restore cluster demo"],
            simulator: { Simulator() }
        ) { shell in
            try await shell.loseQuorumAndState()
            return ["update", "cluster", "demo", "--recover", "--yes"]
        },
        AdviceCase(
            testDescription: "a rebuilt state is validated after two of three members were lost", sources: [],
            commands: ["restore cluster demo"], simulator: { Simulator() }
        ) { shell in
            try await shell.loseQuorumAndState()
            return ["validate", "cluster", "demo", "--recover"]
        },
        AdviceCase(testDescription: "a restore was interrupted", sources: [], commands: ["restore cluster demo --yes"]) { shell in
            await shell.expectSuccess("backup", "cluster", "demo")
            shell.simulator.with { $0.machines[controlPlane] = nil }
            await shell.runFailing(at: "put a copy of etcd's data in place", "restore", "cluster", "demo", "--yes")
            return ["update", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "a copy was interrupted before it had any data", sources: [], commands: ["restore cluster copy --yes"],
            end: .healthy(["demo", "copy"])
        ) { shell in
            // The test clock's random numbers start over, and would repeat the first cluster's uid.
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            await shell.expectSuccess("backup", "cluster", "demo")
            await shell.runFailing(at: "createMachine", "restore", "cluster", "copy", "--from", "demo", "--yes")
            return ["update", "cluster", "copy", "--yes"]
        },
        AdviceCase(
            testDescription: "an upgrade has taken a backup", sources: ["has everything as it was: slipway restore cluster"],
            commands: ["restore cluster demo --backup"],
            simulator: { Simulator(versions: SupportedVersions.tested.suffix(2).map(\.version)) }
        ) { shell in
            let old = SupportedVersions.tested.suffix(2).map(\.version)[0]
            await shell.expectSuccess(
                "create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--kubernetes-version", "\(old)", "--yes")
            return ["upgrade", "cluster", "demo", "--yes"]
        },

        // MARK: Deletes
        AdviceCase(
            testDescription: "a delete was interrupted", sources: ["finish it with: slipway delete cluster"],
            commands: ["delete cluster demo --yes"], end: .gone
        ) { shell in
            await shell.runFailing(at: "deleteNetwork", "delete", "cluster", "demo", "--yes")
            return ["update", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "a cluster with a backup was deleted", sources: ["re-creates the cluster"],
            commands: ["restore cluster demo"]
        ) { shell in
            await shell.expectSuccess("backup", "cluster", "demo")
            return ["delete", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "the state is lost, and --cloud is needed", sources: [#"return "slipway delete cluster"#],
            commands: ["delete cluster demo --cloud simulated --uid"], end: .gone, simulator: { Simulator() }
        ) { shell in
            await shell.expectSuccess("create", "cluster", "demo", "--cloud", "simulated", "--zones", "anywhere", "--yes")
            try shell.remove("state/demo")
            return ["delete", "cluster", "demo", "--cloud", "simulated", "--yes"]
        },
        AdviceCase(
            testDescription: "create finds a cluster whose state is lost", sources: [], commands: ["update cluster demo --recover"]
        ) { shell in
            // The backup includes the secrets that are needed to log in to the machines.
            await shell.expectSuccess("backup", "cluster", "demo")
            try shell.remove("state/demo")
            return LifecycleTests.create + ["--yes"]
        },
        AdviceCase(
            testDescription: "a planned cluster hides one whose state is lost", sources: ["first forget the one that was only planned: "],
            commands: ["delete cluster demo --yes", "update cluster demo --recover"]
        ) { shell in
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            await shell.expectSuccess("backup", "cluster", "demo")
            try shell.remove("state/demo")
            let there = shell.simulator.with { $0 }
            shell.simulator.with { $0 = Simulator.Contents() }
            await shell.expectSuccess("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror")
            shell.simulator.with { $0 = there }
            return LifecycleTests.create + ["--yes"]
        },
        AdviceCase(
            testDescription: "the whole store is lost, and so is the key", sources: [],
            commands: ["delete cluster demo --yes", "delete cluster demo --uid"],
            end: .gone
        ) { shell in
            let (uid, store) = (try shell.uid, "file://\(shell.folder)/state")
            shell.simulator.network(uid) { $0.tags[Tag.store] = store }
            try shell.remove("state")
            try shell.remove("key")
            return ["update", "cluster", "demo", "--recover"]
        },
        AdviceCase(
            testDescription: "a protected cluster's state is lost", sources: [],
            commands: ["update cluster demo --recover", "set cluster demo spec.deletionProtection=false"]
        ) { shell in
            await shell.expectSuccess("set", "cluster", "demo", "deletionProtection=true")
            await shell.expectSuccess("update", "cluster", "demo", "--yes")
            await shell.expectSuccess("backup", "cluster", "demo")
            try shell.remove("state/demo")
            return ["delete", "cluster", "demo", "--uid", try shell.uid, "--yes"]
        },
        AdviceCase(
            testDescription: "another account's machines no longer exist", sources: ["if nothing of it is left anywhere: "],
            commands: ["delete cluster demo --yes --forget-machines"], end: .gone
        ) { shell in
            shell.simulator.with { $0 = Simulator.Contents() }
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            try await store.withLock("demo", as: .current(operation: "test", version: "0")) { try await $0.record(.account("another")) }
            return ["delete", "cluster", "demo", "--yes"]
        },

        AdviceCase(
            testDescription: "the store is from before a delete and another create", sources: [#"--uid \(state.uid) --yes"); then: "#],
            commands: ["delete cluster demo --uid", "update cluster demo --recover"]
        ) { shell in
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            let copy = try FolderCopy(of: "\(shell.folder)/state/demo")
            await shell.expectSuccess("delete", "cluster", "demo", "--yes")
            await shell.expectSuccess("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror", "--yes")
            await shell.expectSuccess("backup", "cluster", "demo")
            try shell.remove("state/demo")
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/state/demo", withIntermediateDirectories: false)
            try copy.write(to: "\(shell.folder)/state/demo")
            return ["update", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "the only backup is of an earlier cluster of the name", sources: ["restore it beside this one: "],
            commands: ["restore cluster demo-old --from demo --backup"], end: .healthy(["demo", "demo-old"])
        ) { shell in
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            await shell.expectSuccess("backup", "cluster", "demo")
            await shell.expectSuccess("delete", "cluster", "demo", "--yes")
            await shell.expectSuccess("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror", "--yes")
            return ["restore", "cluster", "demo", "--yes"]
        },
        // MARK: Keys and authorities
        AdviceCase(
            testDescription: "the authorities have expired",
            sources: [#""slipway rotate cluster \(cluster) --authorities --yes""#], commands: ["rotate cluster demo --authorities --yes"],
            end: .healthy(without: [worker])
        ) { shell in
            try await shell.clock.context.sleep(.seconds(3700 * 86_400))
            return ["validate", "cluster", "demo"]
        },
        AdviceCase(
            testDescription: "a key rotation with expired authorities", sources: ["rotate them first: slipway rotate cluster"],
            commands: ["rotate cluster demo --authorities --yes"],
            end: .healthy(without: [worker])
        ) { shell in
            try await shell.clock.context.sleep(.seconds(3700 * 86_400))
            return ["rotate", "cluster", "demo", "--encryption-key", "--yes"]
        },
        AdviceCase(
            testDescription: "a second rotation starts during the first", sources: ["finish it first: slipway rotate cluster"],
            commands: ["rotate cluster demo --yes"]
        ) { shell in
            await shell.runFailing(at: ": deliver", "rotate", "cluster", "demo", "--encryption-key", "--yes")
            return ["rotate", "cluster", "demo", "--authorities", "--yes"]
        },
        AdviceCase(
            testDescription: "the state was lost during a key rotation", sources: ["a key rotation may be unfinished: "],
            commands: ["rotate cluster demo --yes"]
        ) { shell in
            await shell.runFailing(at: ": deliver", "rotate", "cluster", "demo", "--encryption-key", "--yes")
            try shell.remove("state/demo/state.json")
            return ["update", "cluster", "demo", "--recover"]
        },

        // MARK: Machines and their data
        AdviceCase(
            testDescription: "a machine does not answer", sources: ["let roll: Advice = \"slipway rolling-update"],
            commands: ["rolling-update cluster demo --machine \(worker) --yes"], end: .healthy(without: [worker])
        ) { shell in
            shell.simulator.machine(worker) { $0.hangs = true }
            return ["update", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "a machine's pod range is routed to another", sources: ["hint: \"replace it: slipway rolling-update cluster"],
            commands: ["rolling-update cluster demo --machine \(worker) --yes"], end: .healthy(without: [worker])
        ) { shell in
            shell.simulator.network(try shell.uid) { $0.routes["10.244.1.0/24"] = controlPlane }
            return ["update", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "pods would lose their data", sources: [#"flag: "--delete-emptydir-data""#],
            commands: ["--delete-emptydir-data"], end: .healthy(without: [worker])
        ) { shell in
            shell.simulator.network(try shell.uid) { $0.deploy("cache", replicas: 2, usesEmptyDir: true) }
            await shell.expectSuccess("validate", "cluster", "demo")
            return ["rolling-update", "cluster", "demo", "--machine", worker, "--yes"]
        },
        AdviceCase(
            testDescription: "pods would lose their data at the end of a restore", sources: [],
            commands: ["update cluster demo --yes --delete-emptydir-data"], end: .healthy(without: ["demo-nodes-a-2"])
        ) { shell in
            await shell.prepareScaleDownWithEmptyDir()
            await shell.expectSuccess("backup", "cluster", "demo")
            return ["restore", "cluster", "demo", "--yes"]
        },
        AdviceCase(
            testDescription: "pods would lose their data before a key rotation", sources: [], commands: ["--delete-emptydir-data"],
            end: .healthy(without: [worker, "demo-nodes-a-2"])
        ) { shell in
            await shell.prepareScaleDownWithEmptyDir()
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.count=2")
            return ["rotate", "cluster", "demo", "--authorities", "--yes"]
        },
        AdviceCase(
            testDescription: "a volume is on the machine's own disk", sources: ["command(with: [.deleteVolumes])"],
            commands: ["--delete-volumes"],
            end: .healthy(without: [worker])
        ) { shell in
            let volume = BoundVolume(namespace: "default", claim: "data-db-0", nodes: [worker], isOfMachine: true)
            shell.simulator.network(try shell.uid) { $0.boundVolumes = [volume] }
            return ["rolling-update", "cluster", "demo", "--machine", worker, "--yes"]
        },
    ]

    // MARK: Completeness

    /// Source lines that suggest deleting, restoring or replacing something and have no situation above, grouped by the reason.
    private static let others: [String: [String]] = [
        "RollWithDownMachineTests follows it": ["if it stays down, replace it: "],
        "WrongFolderTests follows it": ["or forget the preview: "],
        "it only reads logs": [#""logs \(cluster) --machine "#],
        "LoadBalancerCheckTests follows it": ["and then remove the old zone"],
        "the message says what would be lost, and the user has to opt in": [
            "unless you pass --delete-custom-objects: ", "unless you pass --delete-volumes: ", "too; --replace drops other tags",
            #"flag: "--delete-unmanaged-pods""#, "risk with --break-clients",
            "or allow its loss: --delete-volumes",
        ],
        "it is an option for Helm, and no advice": [#"? "--replace" :"#],
        "it describes a flag that the user has passed": [
            #"= "--delete-"#, #"case .forceDrain: "delete"#, #"Data: "delete the data"#, #"Pods: "delete pods"#,
            #"Volumes: "delete persistent"#,
            #"Objects: "delete custom"#, #"Data: "delete the CRDs"#,
        ],
        "no Slipway command does it, and less drastic remedies come first": [
            "or remove something", "or remove the record, if the name is no longer in use", "fix or remove the object named in the error",
            "remove what you no longer need", "save its data, delete it with kubectl", "delete unneeded objects",
            "if it never answers, delete it there", "remove it by hand", "if no command is running on the cluster, remove that object",
            "remove one of them", "remove the resources that Slipway did not create", "remove the foreign node", "delete them first",
            "remove it with its data, or use another host", "remove it from that cluster first", #"): remove it""#,
            "remove some of your own", "remove the cluster's tags from it", "delete the machine with the cloud's own tools",
        ],
        "it needs real hosts, and HostsLongTests follows it": [
            "remove its line from the spec", #"? "slipway delete cluster \(cluster.name) -f FILE"#,
            "or delete the cluster with --forget-machines", "or leave them as they are: slipway delete cluster",
        ],
        "it needs real machines, and EvidenceTests follows it": ["then remove that object by its key"],
        "it is the last resort for a webhook, which EvidenceTests also deletes": ["or delete its configuration with kubectl"],
        "it needs a real API server, and the histories of RigTests follow it": ["remove its custom resources"],
        "AWSCommandTests follows it": [#"--machine \(notice.machine) --yes"#],
        "KeeperPolicyTests follows it": [#"manualCommand = "rolling-update cluster"#],
        "HetznerCommandTests follows it": ["--delete-volumes --yes"],
        "DeadHostTests follows it": [", so then restore it from", "your hands: slipway rotate cluster"],
        "it is a precaution, and DeadHostTests rotates the keys of such a cluster": [
            "rotate the cluster's keys: slipway rotate", #"+ "slipway rotate cluster \(fleet.name) --all")"#,
        ],
        "it names the command that the user probably meant": ["to replace a machine: slipway delete machine"],
        "it needs machines with clocks, and ClockTests follows it": [#""slipway rotate cluster \(state.name) --authorities --yes""#],
        "it only restores files from a copy": [
            "restore both from one backup", "restore both from the same copy", "restore it from a copy", "restore the image, or replace",
            "restore the file from a copy", "restore its state from a copy", "restore the key file", "restore it from your backup",
        ],
        "it suggests a spec change, whose effect is previewed": [
            "remove them first: set their pool's count to 0", "delete old machines before creating new ones",
        ],
        "the real controller deletes a Service's load balancer in AWSAddonTests": ["first delete the Ingresses or Services"],
        "validation of the spec refuses the file first (UserSettingsTests)": ["remove it from the spec's files"],
        "it removes only a taint or a label": ["taint nodes \\(node) ", "label nodes --selector"],
        "it is printed when a step fails partway": [
            "delete its machines first: slipway delete cluster", "for good: slipway restore cluster",
            "if it is right: slipway rotate cluster NAME", "delete the rest: ",
        ],
    ]

    /// New destructive advice needs a situation that tests it, or an entry in `others`.
    @Test func noAdviceIsUntried() throws {
        let root = Manual.root.appending(path: "Sources")
        let known = Self.situations.flatMap(\.sources) + Self.others.values.flatMap(\.self)
        let commands =
            /slipway (restore|delete|rotate) [^<]|--machine \\|--(delete-[a-z]+|forget-machines|break-clients|replace)\b|\[\.delete/
        let words = /("|[;:,] | or | then | else | first )(remove|delete|restore) (?!cluster)[a-z]/
        let files = try #require(FileManager.default.enumerator(atPath: root.path)).compactMap { $0 as? String }.filter { path in
            // Skips help texts, code that only tests use, and generated code.
            path.hasSuffix(".swift")
                && !["SlipwayCommands", "SpecFormat", "SimulatedCloud", "AWSRequests", "Addons"].contains { path.contains("/\($0)/") }
        }
        var used: Set<String> = []
        for file in files {
            let source = try String(contentsOf: root.appendingPathComponent(file), encoding: .utf8)
            let text = source.replacingOccurrences(of: #"\(slipway: ""#, with: "slipway ")
            guard ["slipway ", "--", "remove ", "delete ", "restore "].contains(where: text.contains) else { continue }
            for line in text.split(separator: "\n") where line.contains("\"") && !line.drop(while: { $0 == " " }).hasPrefix("//") {
                guard line.contains(commands) || line.contains(words) else { continue }
                let tried = known.filter { line.contains($0) }
                #expect(!tried.isEmpty, "\(file): \(line)")
                used.formUnion(tried)
            }
        }
        #expect(Set(known).subtracting(used) == [], "these fragments are no longer in the sources")
    }
}

extension Shell {
    fileprivate func loseQuorumAndState() async throws {
        await expectSuccess(
            "create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--control-plane-count", "3", "--yes")
        await expectSuccess("backup", "cluster", "demo")
        simulator.with { $0.machines = $0.machines.filter { $0.value.record.role != .controlPlane || $0.key == "demo-control-plane-a-1" } }
        try remove("state/demo/state.json")
    }

    /// Adds a second worker with a pod that uses an emptyDir volume, then lowers the pool's count so that it has to be removed.
    fileprivate func prepareScaleDownWithEmptyDir() async {
        await expectSuccess("set", "cluster", "demo", "pools.nodes.count=2")
        await expectSuccess("update", "cluster", "demo", "--yes")
        if let uid = try? uid { simulator.network(uid) { $0.deploy("cache", replicas: 4, usesEmptyDir: true) } }
        await expectSuccess("validate", "cluster", "demo")
        await expectSuccess("set", "cluster", "demo", "pools.nodes.count=1")
    }
}
