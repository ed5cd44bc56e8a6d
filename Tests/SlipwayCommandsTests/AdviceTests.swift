import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

/// Advice never destroys: each command that a message names and that could is typed where the message is printed. It helps, and nothing is
/// lost that something milder would keep.
@Suite struct AdviceTests {
    @Test(arguments: situations) func whatIsAdvisedHelps(_ situation: Situation) async throws {
        guard let world = situation.world else { return try await Shell.withCluster { try await $0.follow(situation) } }
        try await Shell.with(world: world()) { try await $0.follow(situation) }
    }

    private static let worker = "demo-nodes-a-1"
    private static let controlPlane = "demo-control-plane-a-1"

    private static let situations: [Situation] = [
        // MARK: A control plane that is lost
        Situation(
            testDescription: "the only control plane machine is gone",
            sources: [#"let restore = "slipway restore cluster"#, "or restore a backup: "], commands: ["restore cluster demo"]
        ) { shell in
            await shell.expectDone("backup", "cluster", "demo")
            shell.world.with { $0.machines[controlPlane] = nil }
            return ["update", "cluster", "demo", "--yes"]
        },
        Situation(testDescription: "etcd's only data is gone", sources: [], commands: ["restore cluster demo"]) { shell in
            await shell.expectDone("backup", "cluster", "demo")
            shell.world.machine(controlPlane) { machine in
                machine.hasEtcdData = false
                machine.services[.etcd] = "failed"
            }
            return ["validate", "cluster", "demo"]
        },
        Situation(
            testDescription: "one of three has lost its data, and the others only stand still", sources: [],
            commands: ["update cluster demo --yes"], world: { SimulatedWorld() }
        ) { shell in
            await shell.expectDone("create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--control-plane-count", "3", "--yes")
            let members = shell.world.with { $0.machines.keys.filter { $0.contains("control-plane") }.sorted() }
            for name in members { shell.world.machine(name) { $0.services[.etcd] = "inactive" } }
            shell.world.machine(members[0]) { $0.hasEtcdData = false }
            return ["validate", "cluster", "demo"]
        },
        Situation(testDescription: "a restore was cut short", sources: [], commands: ["restore cluster demo --yes"]) { shell in
            await shell.expectDone("backup", "cluster", "demo")
            shell.world.with { $0.machines[controlPlane] = nil }
            await shell.cut(at: "put a copy of etcd's data in place", "restore", "cluster", "demo", "--yes")
            return ["update", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "a copy was cut short before it had any data", sources: [], commands: ["restore cluster copy --yes"],
            end: .healthy(["demo", "copy"])
        ) { shell in
            // This clock counts from the beginning, and would give the first cluster's uid once more.
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            await shell.expectDone("backup", "cluster", "demo")
            await shell.cut(at: "createMachine", "restore", "cluster", "copy", "--from", "demo", "--yes")
            return ["update", "cluster", "copy", "--yes"]
        },
        Situation(
            testDescription: "an upgrade has made a backup", sources: ["has everything as it was: slipway restore cluster"],
            commands: ["restore cluster demo --backup"],
            world: { SimulatedWorld(versions: SupportedVersions.tested.suffix(2).map(\.version)) }
        ) { shell in
            let old = SupportedVersions.tested.suffix(2).map(\.version)[0]
            await shell.expectDone(
                "create", "cluster", "demo", "--cloud", "local", "--assets", "/m", "--kubernetes-version", "\(old)", "--yes")
            return ["upgrade", "cluster", "demo", "--yes"]
        },

        // MARK: Deletes
        Situation(
            testDescription: "a delete was cut short", sources: ["finish it with: slipway delete cluster"],
            commands: ["delete cluster demo --yes"], end: .gone
        ) { shell in
            await shell.cut(at: "deleteNetwork", "delete", "cluster", "demo", "--yes")
            return ["update", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "a cluster was deleted that has a backup", sources: ["re-creates the cluster"],
            commands: ["restore cluster demo"]
        ) { shell in
            await shell.expectDone("backup", "cluster", "demo")
            return ["delete", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "the state is lost, on a cloud that has to be named", sources: [#"return "slipway delete cluster"#],
            commands: ["delete cluster demo --cloud simulated --uid"], end: .gone, world: { SimulatedWorld() }
        ) { shell in
            await shell.expectDone("create", "cluster", "demo", "--cloud", "simulated", "--zones", "anywhere", "--yes")
            try shell.remove("state/demo")
            return ["delete", "cluster", "demo", "--cloud", "simulated", "--yes"]
        },
        Situation(
            testDescription: "one is to be created beside one whose state is lost", sources: [], commands: ["update cluster demo --recover"]
        ) { shell in
            // The secrets that are kept with it open the machines.
            await shell.expectDone("backup", "cluster", "demo")
            try shell.remove("state/demo")
            return LifeTests.create + ["--yes"]
        },
        Situation(
            testDescription: "one was planned beside one whose state is lost", sources: ["first forget the one that was only planned: "],
            commands: ["delete cluster demo --yes", "update cluster demo --recover"]
        ) { shell in
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            await shell.expectDone("backup", "cluster", "demo")
            try shell.remove("state/demo")
            let there = shell.world.with { $0 }
            shell.world.with { $0 = SimulatedWorld.Contents() }
            await shell.expectDone("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror")
            shell.world.with { $0 = there }
            return LifeTests.create + ["--yes"]
        },
        Situation(
            testDescription: "the whole store is lost, and no key is here", sources: [],
            commands: ["delete cluster demo --yes", "delete cluster demo --uid"],
            end: .gone
        ) { shell in
            let (uid, store) = (try shell.uid, "file://\(shell.folder)/state")
            shell.world.network(uid) { $0.tags[Tag.store] = store }
            try shell.remove("state")
            try shell.remove("key")
            return ["update", "cluster", "demo", "--recover"]
        },
        Situation(
            testDescription: "a protected cluster's state is lost", sources: [],
            commands: ["update cluster demo --recover", "set cluster demo spec.deletionProtection=false"]
        ) { shell in
            await shell.expectDone("set", "cluster", "demo", "deletionProtection=true")
            await shell.expectDone("update", "cluster", "demo", "--yes")
            await shell.expectDone("backup", "cluster", "demo")
            try shell.remove("state/demo")
            return ["delete", "cluster", "demo", "--uid", try shell.uid, "--yes"]
        },
        Situation(
            testDescription: "machines were made elsewhere and are gone there, too", sources: ["if nothing of it is left anywhere: "],
            commands: ["delete cluster demo --yes --forget-machines"], end: .gone
        ) { shell in
            shell.world.with { $0 = SimulatedWorld.Contents() }
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            try await store.withLock("demo", as: .current(operation: "test", version: "0")) { try await $0.record(.account("another")) }
            return ["delete", "cluster", "demo", "--yes"]
        },

        Situation(
            testDescription: "the store is from before a delete and another create", sources: [#"--uid \(state.uid) --yes; then: "#],
            commands: ["delete cluster demo --uid", "update cluster demo --recover"]
        ) { shell in
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            let copy = try FolderCopy(of: "\(shell.folder)/state/demo")
            await shell.expectDone("delete", "cluster", "demo", "--yes")
            await shell.expectDone("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror", "--yes")
            await shell.expectDone("backup", "cluster", "demo")
            try shell.remove("state/demo")
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/state/demo", withIntermediateDirectories: false)
            try copy.write(to: "\(shell.folder)/state/demo")
            return ["update", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "the only backup is of an earlier cluster of the name", sources: ["restore it beside this one: "],
            commands: ["restore cluster demo-old --from demo --backup"], end: .healthy(["demo", "demo-old"])
        ) { shell in
            while shell.clock.context.randomHex(8) != (try shell.uid) {}
            await shell.expectDone("backup", "cluster", "demo")
            await shell.expectDone("delete", "cluster", "demo", "--yes")
            await shell.expectDone("create", "cluster", "demo", "--cloud", "local", "--assets", "/mirror", "--yes")
            return ["restore", "cluster", "demo", "--yes"]
        },
        // MARK: Keys and authorities
        Situation(
            testDescription: "the authorities have ended",
            sources: [#""slipway rotate cluster \(cluster) --authorities --yes""#], commands: ["rotate cluster demo --authorities --yes"],
            end: .healthy(without: [worker])
        ) { shell in
            try await shell.clock.context.sleep(.seconds(3700 * 86_400))
            return ["validate", "cluster", "demo"]
        },
        Situation(
            testDescription: "another key is asked for once they have", sources: ["rotate them first: slipway rotate cluster"],
            commands: ["rotate cluster demo --authorities --yes"],
            end: .healthy(without: [worker])
        ) { shell in
            try await shell.clock.context.sleep(.seconds(3700 * 86_400))
            return ["rotate", "cluster", "demo", "--encryption-key", "--yes"]
        },
        Situation(
            testDescription: "another key is asked for while one is exchanged", sources: ["end it first: slipway rotate cluster"],
            commands: ["rotate cluster demo --yes"]
        ) { shell in
            await shell.cut(at: ": deliver", "rotate", "cluster", "demo", "--encryption-key", "--yes")
            return ["rotate", "cluster", "demo", "--authorities", "--yes"]
        },
        Situation(
            testDescription: "the state was lost while a key was exchanged", sources: ["a key rotation was under way: "],
            commands: ["rotate cluster demo --yes"]
        ) { shell in
            await shell.cut(at: ": deliver", "rotate", "cluster", "demo", "--encryption-key", "--yes")
            try shell.remove("state/demo/state.json")
            return ["update", "cluster", "demo", "--recover"]
        },

        // MARK: Machines, and what is on them
        Situation(
            testDescription: "a machine does not answer", sources: ["let roll = \"slipway rolling-update"],
            commands: ["rolling-update cluster demo --machine \(worker) --yes"], end: .healthy(without: [worker])
        ) { shell in
            shell.world.machine(worker) { $0.hangs = true }
            return ["update", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "a machine's pod range leads to another one", sources: ["hint: \"replace it: slipway rolling-update cluster"],
            commands: ["rolling-update cluster demo --machine \(worker) --yes"], end: .healthy(without: [worker])
        ) { shell in
            shell.world.network(try shell.uid) { $0.routes["10.244.1.0/24"] = controlPlane }
            return ["update", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "pods would lose their data", sources: [#"flag: "--delete-emptydir-data""#],
            commands: ["--delete-emptydir-data"], end: .healthy(without: [worker])
        ) { shell in
            shell.world.network(try shell.uid) { $0.deploy("cache", replicas: 2, usesEmptyDir: true) }
            await shell.expectDone("validate", "cluster", "demo")
            return ["rolling-update", "cluster", "demo", "--machine", worker, "--yes"]
        },
        Situation(
            testDescription: "pods would lose their data in the end of a restore", sources: [],
            commands: ["update cluster demo --yes --delete-emptydir-data"], end: .healthy(without: ["demo-nodes-a-2"])
        ) { shell in
            await shell.withCacheOnAMachineToGo()
            await shell.expectDone("backup", "cluster", "demo")
            return ["restore", "cluster", "demo", "--yes"]
        },
        Situation(
            testDescription: "pods would lose their data before keys are exchanged", sources: [], commands: ["--delete-emptydir-data"],
            end: .healthy(without: ["demo-nodes-a-2"])
        ) { shell in
            await shell.withCacheOnAMachineToGo()
            return ["rotate", "cluster", "demo", "--encryption-key", "--yes"]
        },
        Situation(
            testDescription: "a volume is on the machine's own disk", sources: [#"["--delete-volumes"]"#], commands: ["--delete-volumes"],
            end: .healthy(without: [worker])
        ) { shell in
            let volume = BoundVolume(namespace: "default", claim: "data-db-0", nodes: [worker], isOfMachine: true)
            shell.world.network(try shell.uid) { $0.boundVolumes = [volume] }
            return ["rolling-update", "cluster", "demo", "--machine", worker, "--yes"]
        },
    ]

    // MARK: All of them

    /// Lines that advise to delete, restore or replace something, and that no situation above is for.
    private static let others: [String: [String]] = [
        "it is said what would be lost, and whoever wants that says so": [
            "unless you say --delete-custom-objects: ", "unless you say --delete-volumes: ", "too; --replace lets go of other tags",
            #"flag: "--delete-unmanaged-pods""#, "risk with --break-clients",
            "or allow its loss: --delete-volumes",
        ],
        "no command of Slipway does it, and what is milder comes first": [
            "or remove something", "or remove the record, if nobody uses that name any more", "fix or remove what the API names there",
            "remove what nobody needs any more", "save what it holds, delete it by kubectl", "delete objects that nobody needs",
            "if it never answers, remove it there", "remove it by hand", "if nothing works on the cluster, remove that object",
            "remove one of them", "remove what is not Slipway's", "remove the foreign node", "delete them first",
            "remove it with its data, or use another host", "remove it from that cluster first",

        ],
        "it needs real hosts, and HostsLongTests follows it": [
            "remove its line from the spec", "clean it with: slipway delete cluster",
        ],
        "it needs machines with clocks, and ClockTests follows it": [#"? "slipway rotate cluster \(state.name) --authorities --yes""#],
        "it brings back what a copy has": [
            "restore both from one backup", "restore both from the same copy", "restore it from a copy", "restore the image, or replace",
        ],
        "it is printed where a step breaks off": [
            "its machines go first: slipway delete cluster", "for good: slipway restore cluster",
            "if it is right: slipway rotate cluster NAME",
        ],
    ]

    /// A new one is tried first: it gets a situation.
    @Test func noAdviceIsUntried() throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../Sources").standardized
        let known = Self.situations.flatMap(\.sources) + Self.others.values.flatMap(\.self)
        let commands = /slipway (restore|delete|rotate) [^<]|--machine \\|--(delete-[a-z]+|forget-machines|break-clients|replace)\b/
        let words = /("|[;:,] | or | then | else | first )(remove|delete|restore) (?!cluster)[a-z]/
        let files = try #require(FileManager.default.enumerator(atPath: root.path)).compactMap { $0 as? String }.filter { path in
            // Its own words in help texts; what only tests have; generated ones.
            path.hasSuffix(".swift")
                && !["SlipwayCommands", "SpecFormat", "SimulatedCloud", "AWSRequests", "Addons"].contains { path.contains("/\($0)/") }
        }
        var used: Set<String> = []
        for file in files {
            let text = try String(contentsOf: root.appendingPathComponent(file), encoding: .utf8)
            guard ["slipway ", "--", "remove ", "delete ", "restore "].contains(where: text.contains) else { continue }
            for line in text.split(separator: "\n") where line.contains("\"") && !line.drop(while: { $0 == " " }).hasPrefix("//") {
                guard line.contains(commands) || line.contains(words) else { continue }
                let tried = known.filter { line.contains($0) }
                #expect(!tried.isEmpty, "\(file): \(line)")
                used.formUnion(tried)
            }
        }
        #expect(Set(known).subtracting(used) == [], "nothing says this any more")
    }
}

extension Shell {
    /// A second worker, with a pod that keeps files there, is to go by the spec.
    fileprivate func withCacheOnAMachineToGo() async {
        await expectDone("set", "cluster", "demo", "pools.nodes.count=2")
        await expectDone("update", "cluster", "demo", "--yes")
        if let uid = try? uid { world.network(uid) { $0.deploy("cache", replicas: 4, usesEmptyDir: true) } }
        await expectDone("validate", "cluster", "demo")
        await expectDone("set", "cluster", "demo", "pools.nodes.count=1")
    }
}
