public import ClusterModel
import Synchronization

/// A passphrase used instead of a key file. It is read once, on first use.
public final class Passphrase: Sendable {
    /// A description of the source, for example `the file /run/passphrase`.
    public let origin: String
    private let read: @Sendable (_ isNew: Bool) throws -> Secret
    private let rounds: Int
    private let known = Mutex(Known())

    private struct Known {
        var passphrase: Secret?
        var keys: [Derivation: StoreKey] = [:]
        /// The parameters that this process generated for new secrets.
        var fresh: Derivation?
    }

    public static let minimumLength = 12

    /// - Parameter read: Returns the passphrase, possibly by prompting. It is called at most once. `isNew` is true if the passphrase will
    ///   seal something for the first time.
    public convenience init(from origin: String, read: @escaping @Sendable (_ isNew: Bool) throws -> Secret) {
        self.init(from: origin, rounds: Derivation.standardRounds, read: read)
    }

    init(from origin: String, rounds: Int, read: @escaping @Sendable (_ isNew: Bool) throws -> Secret) {
        self.origin = origin
        self.rounds = rounds
        self.read = read
    }

    /// Returns whether the key for these parameters has already been derived.
    func hasCached(_ derivation: Derivation) -> Bool { known.withLock { $0.keys[derivation] != nil } }

    /// Derives the key for these parameters. Blocks.
    func key(_ derivation: Derivation) throws -> StoreKey { try key(derivation, isNew: false) }

    /// Returns new parameters and their key, for secrets that are sealed for the first time. Blocks.
    func fresh() throws -> (derivation: Derivation, key: StoreKey) {
        let derivation = known.withLock { known in
            let derivation = known.fresh ?? Derivation(rounds: rounds)
            known.fresh = derivation
            return derivation
        }
        return (derivation, try key(derivation, isNew: true))
    }

    private func key(_ derivation: Derivation, isNew: Bool) throws -> StoreKey {
        try known.withLock { known in
            if let key = known.keys[derivation] { return key }
            let passphrase: Secret
            if let asked = known.passphrase { passphrase = asked } else { passphrase = try read(isNew) }
            known.passphrase = passphrase
            if isNew, passphrase.revealText().count < Self.minimumLength {
                throw SlipwayError(
                    .usage, doing: "taking the passphrase from \(origin)",
                    cause: "the passphrase has fewer than \(Self.minimumLength) characters",
                    hint: "anyone with the store can make unlimited guesses: use several unrelated words")
            }
            guard let key = derivation.key(from: passphrase) else {
                throw SlipwayError(
                    .refused, doing: "deriving a key from the passphrase", cause: "this version does not support the derivation parameters",
                    hint: "use the version of Slipway that wrote the secrets, or a newer one")
            }
            known.keys[derivation] = key
            return key
        }
    }
}
