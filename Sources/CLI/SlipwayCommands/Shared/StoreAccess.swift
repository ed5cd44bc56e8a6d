import AWSAPI
import ArgumentParser
import ClusterModel
import Operations
import StateStore

/// Options that select the state store and the key that encrypts its secrets.
struct StoreAccess: ParsableArguments {
    @Option(name: .long, help: Help.state) var state: String?
    @Option(name: .long, help: Help.keyFile) var keyFile: String?
    @Option(name: .long, help: Help.passphraseFile) var passphraseFile: String?
    @Option(name: .long, help: Help.kmsKey) var kmsKey: String?

    enum Help {
        static var state: ArgumentHelp {
            ArgumentHelp("The state store: a folder, or s3://BUCKET/PREFIX (or $SLIPWAY_STATE). Default: ./state", valueName: "url")
        }
        static var keyFile: ArgumentHelp {
            ArgumentHelp(
                "The key that encrypts secrets (or $SLIPWAY_KEY_FILE). Default: ~/.config/slipway/key", valueName: "file")
        }
        static var passphraseFile: ArgumentHelp {
            ArgumentHelp(
                "Encrypt secrets with the passphrase in this file, or - to prompt (or $SLIPWAY_PASSPHRASE_FILE, or the passphrase in $SLIPWAY_PASSPHRASE).",
                valueName: "file")
        }
        static var kmsKey: ArgumentHelp {
            ArgumentHelp(
                "Encrypt secrets with this AWS KMS key: an ARN, an ID or alias/NAME (or $SLIPWAY_KMS_KEY).", valueName: "key")
        }
    }

    /// Opens the selected store.
    /// - Parameter successor: The key that encrypts secrets from now on.
    func store(successor: SecretsKey.Successor? = nil) throws -> any StateStore {
        try store(at: state, successor: successor)
    }

    /// Opens the store at another location, with the same key.
    func store(at location: String?, successor: SecretsKey.Successor? = nil) throws -> any StateStore {
        var key = try key()
        key.successor = successor
        key.observer = { [filter = Console.current.filter] secrets, cluster in
            // A chart's values often repeat the cluster's name.
            filter.addPublicNames(from: "name of \(cluster)") { [cluster] }
            filter.add(parts: secrets)
        }
        return try UserPaths.current.store(location).open(key: key, environment: CommandEnvironment.current.environment)
    }

    /// The user's other stores on this computer.
    var otherStores: OtherStores {
        let paths = UserPaths.current
        let index = ClusterIndex(folder: paths.clusterIndex) { try store(at: $0) }
        return OtherStores(index: index, isStoreChosen: paths.chosenStore(state) != nil)
    }

    /// Returns arguments that select the same store and key regardless of working directory and environment. They contain no secrets.
    func portableArguments() throws -> [String] {
        let places = UserPaths.current
        let commandEnvironment = CommandEnvironment.current
        var options = ["--state", try places.store(state).url, "--key-file", try places.key(keyFile).path]
        if let path = passphraseFile ?? commandEnvironment.variable("SLIPWAY_PASSPHRASE_FILE"), path != "-" {
            options += ["--passphrase-file", UserFile.absolute(path)]
        }
        if let key = kmsKey ?? commandEnvironment.variable("SLIPWAY_KMS_KEY") { options += ["--kms-key", key] }
        return options
    }
}

extension StoreAccess {
    init(state: String?, keyFile: String?, passphraseFile: String?, kmsKey: String?) {
        self.init()
        self.state = state
        self.keyFile = keyFile
        self.passphraseFile = passphraseFile
        self.kmsKey = kmsKey
    }
}
