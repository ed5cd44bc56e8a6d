import ArgumentParser
import ClusterModel
import Operations
import StateStore

struct Login: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login",
        abstract: "Store credentials for a registry or for the backups' bucket.", subcommands: [LoginRegistry.self, LoginBackups.self])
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
        let login = try username.map { try Login.credentials(of: $0, secret: "password", in: passwordFile, isNeeded: run.yes) }
        try await CommandContext.building(name, store, run: run) { context in
            let result = try await StoreLogin(context)(name, registry: registry, login: login, yes: run.yes) { preview.show($0) }
            try preview.finish(result)
        }
    }
}

struct LoginBackups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backups",
        abstract: "Let the control plane send etcd snapshots to an S3-compatible server.",
        usage: "slipway login backups <name> --access-key-id <id> [options]",
        discussion: """
            The spec names the bucket and the server in backups.store and backups.endpoint. Slipway prompts for the secret key without \
            echoing it, or reads it from a file. It is stored with the cluster's secrets, and on the control plane, where only root can \
            read it. The key must be allowed to list, read, write and delete objects in the bucket.

            Examples:
              slipway login backups demo --access-key-id slipway --yes
              slipway login backups demo --remove --yes
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(help: ArgumentHelp("The id of the access key.", valueName: "id")) var accessKeyId: String?
    @Option(help: ArgumentHelp("A file with the secret key on one line.", valueName: "file"), completion: .file()) var secretFile: String?
    @Flag(help: "Remove the access key.") var remove = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        guard remove == (accessKeyId == nil) else {
            throw ValidationError("Specify either --access-key-id, or --remove to remove the key.")
        }
        if remove, secretFile != nil { throw ValidationError("--remove needs no secret key.") }
        if accessKeyId?.contains(where: { $0 == ":" || $0.isWhitespace }) == true {
            throw ValidationError("The id must not contain a colon or a space.")
        }
    }

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        let login = try accessKeyId.map { try Login.credentials(of: $0, secret: "secret", in: secretFile, isNeeded: run.yes) }
        try await CommandContext.building(name, store, run: run) { context in
            try preview.finish(try await StoreLogin(context).forBackups(of: name, login: login, yes: run.yes) { preview.show($0) })
        }
    }
}

extension Login {
    /// Returns `USER:SECRET`, with the secret from a file or a prompt.
    /// - Parameters:
    ///   - kind: the secret's name in the prompt and in its option, `--KIND-file`.
    ///   - isNeeded: false for a preview, which needs no secret.
    fileprivate static func credentials(of user: String, secret kind: String, in file: String?, isNeeded: Bool) throws -> Secret {
        let prefix = Array("\(user):".utf8)
        guard isNeeded else { return Secret(prefix) }
        if let file { return Secret(prefix + Console.current.filter.adding(try PrivateFile.password(at: file)).reveal()) }
        guard let typed = try CommandEnvironment.current.promptSecret("\(kind.prefix(1).uppercased())\(kind.dropFirst()): "), !typed.isEmpty
        else {
            throw SlipwayError(
                .usage, doing: "asking for the \(kind)", cause: "no \(kind) was entered, or there is no terminal to prompt on",
                hint: "pass it with --\(kind)-file FILE, or run this on a terminal")
        }
        return Secret(prefix + Secret(typed).reveal())
    }
}
