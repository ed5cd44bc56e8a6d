internal import ClusterModel

/// A key or certificate to offer to a host, and the source of its signatures.
struct LoginKey {
    enum Signer {
        case file(SSHIdentity)
        /// - Parameter key: The key as the agent lists it.
        case agent(SSHAgent, key: PublicKeyBlob)
    }

    /// The key's name in messages.
    var name: String
    var publicKey: PublicKeyBlob
    var signer: Signer
}

/// The hash of an RSA signature (RFC 8332).
enum RSAHash {
    case sha256, sha512

    /// Reads the algorithm that libssh2 has negotiated from the login request that is to be signed (RFC 4252, section 7).
    init(loginRequest: [UInt8]) {
        var fields = SSHFields(loginRequest)
        // The session ID, message type, user, service, method and a flag come first.
        _ = (fields.string(), fields.take(1), fields.string(), fields.string(), fields.string(), fields.take(1))
        self = fields.text()?.hasPrefix("rsa-sha2-256") == true ? .sha256 : .sha512
    }

    var agentFlag: Int { self == .sha256 ? 2 : 4 }
}

/// The user's keys in the order in which OpenSSH offers them: certificates, then the agent's keys, then key files.
struct KeyChoice {
    private(set) var keys: [LoginKey] = []
    /// The reasons why other keys aren't offered.
    private(set) var skipReasons: [String] = []

    private struct File {
        var path: String
        var publicKey: PublicKeyBlob?
        var identity: Result<SSHIdentity, any Error>?

        init(_ file: UserLogin.KeyFile) {
            path = file.path
            identity = file.privateKey.reveal().isEmpty ? nil : Result { try SSHIdentity(file.privateKey) }
            publicKey =
                (try? identity?.get().publicKey) ?? SSHIdentity.publicKey(of: file.privateKey)
                ?? file.publicKey.flatMap(PublicKeyBlob.init(line:))
        }

        var usable: SSHIdentity? { try? identity?.get() }
    }

    /// - Throws: `ConnectionFailure` if the agent hangs, or the waiter's error.
    init(_ login: UserLogin, identity: Secret, waiter: Waiter, until deadline: Deadline) throws {
        let named = UserLogin.KeyFile(path: login.namedIdentity ?? "the key file", privateKey: identity)
        let files = ((identity.reveal().isEmpty ? [] : [named]) + login.keyFiles).map(File.init)
        let identitiesOnly = login.identitiesOnly || login.namedIdentity != nil
        skipReasons = login.keyProblems

        var fromAgent: [LoginKey] = []
        // The agent may hang or ask for confirmation, so skip it if the files are enough.
        if !identitiesOnly || files.contains(where: { $0.usable == nil }) {
            fromAgent = try agentKeys(at: login.agent, files: files, identitiesOnly: identitiesOnly, waiter, until: deadline)
        }
        var plain = fromAgent.filter { !$0.publicKey.isCertificate }
        for file in files where !fromAgent.contains(where: { $0.publicKey == file.publicKey }) {
            switch file.identity {
            case .success(let identity)?: plain.append(LoginKey(name: file.path, publicKey: identity.publicKey, signer: .file(identity)))
            case .failure(let error)?: skipReasons.append("\(file.path): \((error as? SlipwayError)?.cause ?? "\(error)")")
            case nil: skipReasons.append("\(file.path): the agent doesn't hold this key")
            }
        }
        let certified: [LoginKey] = login.certificates.compactMap(\.publicKey).compactMap(PublicKeyBlob.init(line:)).compactMap {
            certificate in
            plain.first { $0.publicKey == certificate.certifiedKey }.map {
                LoginKey(name: "the certificate of \($0.name)", publicKey: certificate, signer: $0.signer)
            }
        }
        var seen: Set<PublicKeyBlob> = []
        for key in certified + fromAgent.filter(\.publicKey.isCertificate) + plain where seen.insert(key.publicKey).inserted {
            if let kind = LibSSH2.unsupportedKind(of: key.publicKey) {
                skipReasons.append("\(key.name) is \(kind), which needs libssh2 1.11, and this program uses \(LibSSH2.version)")
            } else {
                keys.append(key)
            }
        }
    }

    private mutating func agentKeys(
        at path: String?, files: [File], identitiesOnly: Bool, _ waiter: Waiter, until deadline: Deadline
    ) throws -> [LoginKey] {
        guard let path, let agent = SSHAgent(at: path, waiter: waiter, until: deadline) else {
            skipReasons.append(path.map { "no agent responds at \($0)" } ?? "there is no agent (SSH_AUTH_SOCK)")
            return []
        }
        let held: [PublicKeyBlob]
        do {
            held = try agent.keys()
        } catch is SSHAgent.Refused {
            skipReasons.append("the agent at \(path) doesn't list its keys")
            return []
        } catch is DeadlinePassed {
            throw ConnectionFailure(reason: "the SSH agent at \(path) doesn't respond")
        }
        if held.isEmpty { skipReasons.append("the agent holds no key") }
        var configured: [LoginKey] = []
        var others: [LoginKey] = []
        for key in held {
            let plain = key.certifiedKey ?? key
            let file = files.first { $0.publicKey == plain || $0.publicKey == key }
            let name = "\(key.isCertificate ? "the certificate of " : "")\(file?.path ?? plain.fingerprint) from the agent"
            let loginKey = LoginKey(name: name, publicKey: key, signer: .agent(agent, key: key))
            if file == nil { others.append(loginKey) } else { configured.append(loginKey) }
        }
        return configured + (identitiesOnly ? [] : others)
    }
}
