import ArgumentParser
import ClusterModel
import Operations
import PKI

struct Rotate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate",
        abstract: "Rotate a cluster's certificate authorities and keys.", subcommands: [RotateClusterCommand.self])
}

struct RotateClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Rotate a cluster's certificate authorities and keys, without downtime.",
        usage: "slipway rotate cluster <name> [--all] [--yes] [options]",
        discussion: """
            All machines first trust the new keys, then use them, and finally drop the old ones. For new certificate authorities or a new \
            service account key, every machine is replaced in between, as with rolling-update --all, because pods trust only what they \
            started with.

            Without --yes you see the first plan and the machines that are replaced later. If interrupted or killed, resume with \
            slipway rotate cluster <name> --yes. Afterwards, \
            older kubeconfigs stop working: export each one again. After a new login key, older copies of the store cannot log in to \
            machines Slipway created: copy the store again.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Flag(help: "The certificate authorities of Kubernetes, of etcd, and of aggregated APIs.") var authorities = false
    @Flag(help: "The key that signs service account tokens.") var serviceAccountKey = false
    @Flag(help: "The key that encrypts Secrets in etcd.") var encryptionKey = false
    @Flag(help: "The SSH key that Slipway uses to log in to machines.") var loginKey = false
    @Flag(help: "All of them.") var all = false
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    private var kinds: Set<KeyRotation.Kind> {
        let given: [(KeyRotation.Kind, Bool)] = [
            (.authorities, authorities), (.serviceAccountKey, serviceAccountKey), (.encryptionKey, encryptionKey),
            (.loginKey, loginKey),
        ]
        return Set(given.filter { all || $0.1 }.map(\.0))
    }

    func run() async throws {
        let console = Console.current
        var titled = Preview(console: console, options: run)
        titled.action = "Plan to rotate the \(kinds == [.authorities] ? "certificate authorities" : "keys") of cluster \(name)"
        let preview = titled
        try await CommandContext.with(store, run: run, interactive: interactive, check: check) { context in
            let results = try await RotateCluster(context)(name, kinds, consents: drain.consents, yes: run.yes) { preview.show($0) }
            try preview.finish(stages: results)
            guard run.yes else { return }
            try await KubeconfigFile.current.exportCreated(name, ttl: AdminCertificate.defaultLifetime, context: context, console: console)
        }
    }
}
