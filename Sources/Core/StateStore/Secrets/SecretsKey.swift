public import ClusterModel
import HostFiles

/// The keys that open and seal a store's secrets: a key file, a passphrase or a KMS key, plus a successor during rotation.
public struct SecretsKey: Sendable {
    public var keyFile: KeyFile
    /// A passphrase that is supplied, or prompted for on demand. Nil if neither is possible.
    public var passphrase: Passphrase?
    /// The KMS key, if the user specified one.
    public var kms: KMSKey?
    /// The kind of key that seals the secrets of new clusters.
    public var preferred: Kind
    /// The new key during a rotation. It seals everything, regardless of which key opened it.
    public var successor: Successor?
    /// Receives all secrets that are opened or saved, and the name of their cluster.
    public var observer: @Sendable (_ secrets: [String: Secret], _ cluster: String) -> Void = { _, _ in }

    public enum Kind: Sendable {
        case keyFile
        case passphrase
        case kms
    }

    public enum Successor: Sendable {
        /// The key file's first key, for secrets that one of its other keys sealed.
        case sameKeyFile
        case keyFile(KeyFile)
        case passphrase(Passphrase)
        /// A new data key under this KMS key.
        case kms(KMSKey)
    }

    public init(
        keyFile: KeyFile, passphrase: Passphrase? = nil, kms: KMSKey? = nil, preferred: Kind = .keyFile, successor: Successor? = nil
    ) {
        self.keyFile = keyFile
        self.passphrase = passphrase
        self.kms = kms
        self.preferred = preferred
        self.successor = successor
    }

    /// The key and metadata used to seal a secrets document.
    struct Seal: Sendable {
        var key: StoreKey
        /// The derivation parameters, if the key comes from a passphrase.
        var derivation: Derivation?
        /// The encrypted data key, if the key comes from KMS.
        var envelope: Envelope?
        var use: KeyInfo
    }

    /// Opens the secrets of a cluster. Blocks.
    func open(_ document: SecretsDocument, cluster: String, _ files: FileSystem = .store) throws -> [String: Secret] {
        let (key, place) = try opener(of: document, cluster: cluster, files)
        let secrets = try document.open(with: key, at: place, cluster: cluster)
        observer(secrets, cluster)
        return secrets
    }

    /// Opens a document, and seals its secrets again for the same lineage. Blocks.
    func reseal(_ bytes: [UInt8], cluster: String, _ files: FileSystem = .store) throws -> (sealed: [UInt8], key: KeyInfo) {
        let document = try SecretsDocument(bytes, cluster: cluster)
        let secrets = try open(document, cluster: cluster, files)
        let seal = try seal(replacing: document, cluster: cluster, neededElsewhere: { nil }, files)
        return (try SecretsDocument(sealing: secrets, lineage: document.lineage, with: seal).bytes(), seal.use)
    }

    /// Returns the key that seals a cluster's secrets. Blocks.
    /// - Parameters:
    ///   - own: The cluster's current secrets, if any. A caller that can't open them must not replace them.
    ///   - neededElsewhere: Returns the ID of a key file's key that other clusters need. If there is one, no key is created.
    func seal(
        replacing own: SecretsDocument?, cluster: String, neededElsewhere: () throws -> String?, _ files: FileSystem = .store
    ) throws -> Seal {
        if let own {
            let (key, place) = try opener(of: own, cluster: cluster, files)
            if case .sameKeyFile = successor, !own.usesKeyFile {
                throw SlipwayError(
                    .usage, at: Address(.secrets, cluster), doing: "re-encrypting the secrets",
                    cause: own.envelope == nil ? "a passphrase encrypts them" : "a KMS key encrypts them",
                    hint: "specify the new key with --new-passphrase-file, --new-kms-key or --new-key-file")
            }
            if successor == nil {
                if own.usesKeyFile { return try seal(with: keyFile, neededID: own.keyID, files) }
                let use = KeyInfo(id: key.id, path: place, created: false)
                return Seal(key: key, derivation: own.derivation, envelope: own.envelope, use: use)
            }
        }
        switch successor {
        case .sameKeyFile: return try seal(with: keyFile, neededID: own?.keyID, files)
        case .keyFile(let file): return try seal(with: file, neededID: nil, files)
        case .passphrase(let passphrase): return try seal(with: passphrase)
        case .kms(let key): return try seal(with: key, cluster: cluster)
        case nil: break
        }
        if preferred == .passphrase, let passphrase { return try seal(with: passphrase) }
        if preferred == .kms, let kms { return try seal(with: kms, cluster: cluster) }
        return try seal(with: keyFile, neededID: try neededElsewhere(), files)
    }

    /// Checks the key for a new cluster's secrets without creating it, and describes it. Blocks.
    public func check(cluster: String) throws -> String {
        if preferred == .passphrase, let passphrase { return try seal(with: passphrase).use.path }
        if preferred == .kms, let kms { return try seal(with: kms, cluster: cluster).use.path }
        return try keyFile.load() == nil ? "the first cluster will create \(keyFile.path)" : keyFile.path
    }

    private func seal(with file: KeyFile, neededID: String?, _ files: FileSystem) throws -> Seal {
        let (key, created) = try file.loadOrCreate(neededID: neededID, files)
        return Seal(key: key, derivation: nil, use: KeyInfo(id: key.id, path: file.path, created: created))
    }

    private func seal(with passphrase: Passphrase) throws -> Seal {
        let (derivation, key) = try passphrase.fresh()
        return Seal(key: key, derivation: derivation, use: KeyInfo(id: key.id, path: passphrase.origin, created: false))
    }

    private func seal(with kms: KMSKey, cluster: String) throws -> Seal {
        let (envelope, key) = try kms.fresh(cluster: cluster)
        return Seal(key: key, envelope: envelope, use: KeyInfo(id: key.id, path: kms.place, created: false))
    }

    /// Returns the key that sealed a document, and where it was found.
    private func opener(of document: SecretsDocument, cluster: String, _ files: FileSystem) throws -> (key: StoreKey, place: String) {
        if let derivation = document.derivation { return try opener(of: document, derivation, cluster: cluster) }
        if let envelope = document.envelope { return try opener(of: envelope, cluster: cluster) }
        var found = try keyFile.loadAll(files).map { (key: $0, place: keyFile.path) }
        // An interrupted rotation may have sealed some secrets with the successor.
        if case .keyFile(let next) = successor {
            try OutputPath.check(next.path)
            found += try next.loadAll(files).map { (key: $0, place: next.path) }
        }
        if let key = found.first(where: { $0.key.id == document.keyID }) { return key }
        guard let other = found.first else { throw keyFile.missing(document.keyID).at(Address(.secrets, cluster)) }
        throw document.wrongKey(other.key, at: other.place, cluster: cluster)
    }

    private func opener(of document: SecretsDocument, _ derivation: Derivation, cluster: String) throws -> (key: StoreKey, place: String) {
        var candidates = [passphrase].compactMap { $0 }
        if case .passphrase(let next) = successor { candidates.append(next) }
        // Try already derived keys first, to avoid an unnecessary prompt.
        candidates = candidates.filter { $0.hasCached(derivation) } + candidates.filter { !$0.hasCached(derivation) }
        var unanswered: (any Error)?
        for candidate in candidates {
            do {
                let key = try candidate.key(derivation)
                if key.id == document.keyID { return (key, candidate.origin) }
            } catch let error as SlipwayError where error.code == .notFound {
                unanswered = unanswered ?? error
            }
        }
        if let unanswered { throw unanswered }
        guard let given = candidates.first else {
            throw SlipwayError(
                .notFound, at: Address(.secrets, cluster), doing: "opening the secrets",
                cause: "a passphrase encrypted them, and none is given",
                hint: "pass it with --passphrase-file FILE or $SLIPWAY_PASSPHRASE, or run this on a terminal to be prompted")
        }
        throw SlipwayError(
            .refused, at: Address(.secrets, cluster), doing: "opening the secrets", cause: "\(given.origin) does not open them",
            hint: "this is not the passphrase that encrypted them")
    }

    private func opener(of envelope: Envelope, cluster: String) throws -> (key: StoreKey, place: String) {
        var candidates = [kms].compactMap { $0 }
        if case .kms(let next) = successor { candidates.append(next) }
        guard !candidates.isEmpty else {
            throw SlipwayError(
                .notFound, at: Address(.secrets, cluster), doing: "opening the secrets",
                cause: "the KMS key \(envelope.kmsKey) encrypted them, and none is specified",
                hint: "if you trust that key, specify it with --kms-key or $SLIPWAY_KMS_KEY; the permission kms:Decrypt on it is needed")
        }
        // An interrupted rotation may have sealed some secrets with the successor. Try cached data keys first, to avoid a KMS call.
        candidates = candidates.filter { $0.hasCached(envelope) } + candidates.filter { !$0.hasCached(envelope) }
        var refusal: (any Error)?
        for candidate in candidates {
            do {
                return (try candidate.key(envelope, cluster: cluster), candidate.place)
            } catch {
                refusal = refusal ?? error
            }
        }
        throw refusal ?? SecretsDocument.damaged(cluster)
    }
}
