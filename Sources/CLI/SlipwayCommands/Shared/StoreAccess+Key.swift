import ClusterModel
import StateStore

/// Resolves the key that encrypts secrets. A passphrase is never passed as an argument, because other users can read those.
extension StoreAccess {
    /// - Throws: `.usage` if the KMS key's name is invalid.
    func key() throws -> SecretsKey {
        let commandEnvironment = CommandEnvironment.current
        let file = try UserPaths.current.key(keyFile)
        let given = givenPassphrase(commandEnvironment)
        let kms = try (kmsKey ?? commandEnvironment.variable("SLIPWAY_KMS_KEY")).map { try Self.kms($0) }
        // Existing secrets record which kind of key they need, so this applies only to new ones. Flags override the environment.
        let preferred: SecretsKey.Kind =
            if kmsKey == nil, passphraseFile != nil { .passphrase } else if kms != nil { .kms } else if given != nil { .passphrase } else {
                .keyFile
            }
        // Existing secrets may need a passphrase even if none was given, so fall back to a prompt.
        return SecretsKey(
            keyFile: file, passphrase: given ?? Self.prompted("Passphrase", commandEnvironment), kms: kms, preferred: preferred)
    }

    private func givenPassphrase(_ commandEnvironment: CommandEnvironment) -> Passphrase? {
        if let path = passphraseFile ?? commandEnvironment.variable("SLIPWAY_PASSPHRASE_FILE") {
            return Self.passphrase(in: path, asking: "Passphrase")
        }
        return commandEnvironment.variable(CommandEnvironment.passphraseVariable).map { text in
            Passphrase(from: "$\(CommandEnvironment.passphraseVariable)") { _ in Secret(text) }
        }
    }

    static func kms(_ name: String) throws -> KMSKey { try KMSKey(name, environment: CommandEnvironment.current.environment) }

    /// Returns a passphrase that is read from a file, or prompted for if the file is `-`.
    static func passphrase(in file: String, asking question: String) -> Passphrase {
        guard file != "-" else { return prompted(question, CommandEnvironment.current) }
        return Passphrase(from: "the file \(file)") { [filter = Console.current.filter] isNew in
            filter.adding(try PrivateFile.passphrase(at: file, isNew: isNew))
        }
    }

    private static func prompted(_ question: String, _ commandEnvironment: CommandEnvironment) -> Passphrase {
        Passphrase(from: "the passphrase that was typed") { isNew in
            guard let typed = try commandEnvironment.promptSecret("\(question): ") else {
                throw SlipwayError(
                    .notFound, doing: "asking for the passphrase",
                    cause: "the secrets need a passphrase, and there is no terminal to prompt on",
                    hint: "pass it with --passphrase-file FILE or $SLIPWAY_PASSPHRASE, or run this on a terminal")
            }
            if isNew, try commandEnvironment.promptSecret("Confirm passphrase: ") != typed {
                throw SlipwayError(
                    .usage, doing: "asking for the passphrase", cause: "the passphrases don't match", hint: "run the same command again")
            }
            return Secret(typed)
        }
    }
}
