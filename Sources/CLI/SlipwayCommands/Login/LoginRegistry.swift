import ArgumentParser
import ClusterModel
import Operations
import StateStore

struct Login: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Store registry credentials for a cluster.", subcommands: [LoginRegistry.self])
}

struct LoginRegistry: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "registry",
        abstract: "Let all machines pull images from a registry that requires a password.",
        usage: "slipway login registry <name> <registry> --username <user> [options]",
        discussion: """
            Slipway prompts for the password without echoing it, or reads it from a file. It is stored with the cluster's secrets, and on \
            the machines, where only root can read it. Every pod may then run the images that this user may pull. To limit access to one \
            namespace, use an imagePullSecret.

            Examples:
              slipway login registry demo registry.example.com --username deploy --yes
              pass show registry | head -n 1 | slipway login registry demo docker.io \\
                --username deploy --password-file /dev/stdin --yes
              slipway login registry demo docker.io --remove --yes
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The registry as it appears in image names, for example docker.io or registry.example.com:5000.") var registry: String
    @Option(name: .shortAndLong, help: ArgumentHelp("The user name.", valueName: "user")) var username: String?
    @Option(help: ArgumentHelp("A file with the password on one line.", valueName: "file"), completion: .file()) var passwordFile: String?
    @Flag(help: "Remove the login.") var remove = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        guard remove == (username == nil) else { throw ValidationError("Specify either --username, or --remove to remove the login.") }
        if remove, passwordFile != nil { throw ValidationError("--remove needs no password.") }
        if username?.contains(":") == true { throw ValidationError("The user name must not contain a colon.") }
    }

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        // A preview needs no password.
        let login = try username.map { user in Secret(Array("\(user):".utf8) + (run.yes ? try password().reveal() : [])) }
        try await CommandContext.with(store, run: run) { context in
            let result = try await LoginToRegistry(context)(name, registry: registry, login: login, yes: run.yes) { preview.show($0) }
            try preview.finish(result)
        }
    }

    private func password() throws -> Secret {
        if let passwordFile { return try PrivateFile.password(at: passwordFile) }
        guard let typed = try CommandEnvironment.current.promptSecret("Password: "), !typed.isEmpty else {
            throw SlipwayError(
                .usage, doing: "asking for the password", cause: "no password was entered, or there is no terminal to prompt on",
                hint: "pass it with --password-file FILE, or run this on a terminal")
        }
        return Secret(typed)
    }
}
