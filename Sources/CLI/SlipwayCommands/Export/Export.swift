import ArgumentParser
import ClusterModel
import Operations
import PKI

struct Export: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Export credentials, and the IAM documents for pod roles.",
        subcommands: [ExportKubeconfig.self, ExportCredential.self, ExportTrustPolicy.self, ExportIssuer.self])
}

struct ExportKubeconfig: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig",
        abstract: "Add a cluster to your kubeconfig, with a fresh short-lived certificate.",
        usage: "slipway export kubeconfig <name> [--as <person> | --oidc] [options]",
        discussion: """
            Adds the cluster to the first file of $KUBECONFIG, or to ~/.kube/config, and sets it as the current context. Other entries \
            are kept. Run it again when the certificate has expired.

            With --as, the kubeconfig is for a user in spec.access.people, with the permissions of their role. To hand it over:

              slipway export kubeconfig demo --as ana --kubeconfig ana.yaml

            With --auth-plugin it does not expire: kubectl runs slipway for a fresh certificate. It works for anyone who has the state \
            store and its key.

            With --oidc it holds no secret and can be shared: users log in with their identity provider.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(help: ArgumentHelp("How long the client certificate is valid, for example 8h.", valueName: "duration"))
    var adminTTL: Seconds = Seconds(18 * 3600)
    @Option(name: .customLong("as"), help: ArgumentHelp("Export for a user in spec.access.people.", valueName: "person"))
    var person: String?
    @Flag(help: "Let kubectl run slipway for a fresh certificate when it needs one.") var authPlugin = false
    @Flag(help: "Log in through spec.access.oidc. Requires the kubectl plugin oidc-login.") var oidc = false
    @Option(help: ArgumentHelp("The file to add the cluster to, or - to print a kubeconfig.", valueName: "file"), completion: .file())
    var kubeconfig: String?
    @Flag(help: "Leave kubectl's current context as it is.") var keepContext = false
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    private static let longLifetime = Seconds(7 * 24 * 3600)

    mutating func validate() throws {
        if oidc, person != nil { throw ValidationError("--as and --oidc can't be used together") }
        if oidc, authPlugin { throw ValidationError("--auth-plugin can't be used with --oidc, where users log in at the issuer") }
    }

    func run() async throws {
        let console = Console.current
        let user: AdminAccess.User = oidc ? .issuer : person.map { .person($0) } ?? .administrator
        let plugin = authPlugin ? try ExportCredential.login(name, person: person, store: store) : nil
        if user == .administrator, !authPlugin, adminTTL.value > Self.longLifetime.value {
            console.say("warning: only a rotation of the cluster's CAs can revoke this certificate; --auth-plugin renews short ones")
        }
        try await CommandContext.with(store) { context in
            guard kubeconfig != "-" else {
                var entry = try await AdminAccess(context).kubeconfig(name, ttl: adminTTL.duration, for: user)
                if let plugin { entry.login = plugin }
                return console.printUnfiltered(try Kubeconfig.adding(entry, to: nil))
            }
            try await KubeconfigFile(path: kubeconfig ?? KubeconfigFile.current.path, keepsContext: keepContext).export(
                name, ttl: adminTTL.duration, for: user, plugin: plugin, context: context, console: console)
        }
    }
}
