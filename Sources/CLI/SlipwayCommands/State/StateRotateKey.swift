import ArgumentParser
import ClusterModel
import Operations
import StateStore

struct StateRotateKey: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate-key", abstract: "Re-encrypt secrets with a new key.",
        usage: "slipway state rotate-key [<name> ...] [--new-key-file <file>] [options]",
        discussion: """
            Without a name, re-encrypts the secrets of every cluster in the store. Unless you name another file, a new key is added \
            before the old one in the key file. The first key encrypts and all of them decrypt, because other stores may still need the \
            old one; remove its line when none does. If interrupted, secrets open with either the old key or the new one: run the same \
            command again to resume.

            This only changes the key to the store. Anyone who has the old key and a copy of the store can still read its secrets.
            """)

    @Argument(help: "The clusters.", completion: NameCompletion.clusters) var names: [String] = []
    @Option(help: ArgumentHelp("Encrypt with the key in this file; created if missing.", valueName: "file"), completion: .file())
    var newKeyFile: String?
    @Option(
        help: ArgumentHelp("Encrypt with the passphrase in this file, or - to prompt.", valueName: "file"), completion: .file())
    var newPassphraseFile: String?
    @Option(
        help: ArgumentHelp(
            "Encrypt with a new data key from this AWS KMS key, which may be the current one.", valueName: "key"))
    var newKmsKey: String?
    @Option(name: .long, help: .lockTimeout) var lockTimeout = Seconds(0)
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        guard [newKeyFile, newPassphraseFile, newKmsKey].compactMap({ $0 }).count <= 1 else {
            throw ValidationError("specify only one of --new-key-file, --new-passphrase-file and --new-kms-key")
        }
    }

    func run() async throws {
        let console = Console.current
        let successor: SecretsKey.Successor
        if let newPassphraseFile {
            successor = .passphrase(StoreAccess.passphrase(in: newPassphraseFile, asking: "New passphrase"))
        } else if let newKmsKey {
            successor = .kms(try StoreAccess.kms(newKmsKey))
        } else {
            successor = try newKeyFile.map { .keyFile(try UserPaths.current.key($0)) } ?? .sameKeyFile
        }
        try await CommandContext.with(store, lockTimeout: lockTimeout, successor: successor) { context in
            try await RotateKey(context).check(names)
            if case .sameKeyFile = successor {
                let file = try store.access.key().keyFile
                let keys = try file.rotate()
                console.say("put the key \(keys.new) into \(file.path), before \(keys.old): back it up")
            }
            for (name, key) in try await RotateKey(context)(names) {
                console.say(key.map { "the secrets of \(name) are encrypted with the key \($0) now" } ?? "\(name) has no secrets yet")
            }
        }
    }
}
