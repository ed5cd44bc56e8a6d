internal import CLibSSH2
internal import ClusterModel
internal import Glibc

extension SSHSession {
    /// - Throws: `SlipwayError` if no key is accepted, `ConnectionFailure`, `DeadlinePassed` or the waiter's error.
    func logIn(_ command: RemoteCommand, _ waiter: Waiter, until deadline: Deadline) throws {
        if let personal = host.personal { return try logIn(as: personal, command, waiter, until: deadline) }
        let identity = try SSHIdentity(host.identity)
        let status = try offer(LoginKey(name: "the key", publicKey: identity.publicKey, signer: .file(identity)), waiter, until: deadline)
        switch status {
        case 0:
            return
        case LIBSSH2_ERROR_AUTHENTICATION_FAILED, LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED:
            throw command.slipway(
                .failed, "the host rejects the login as \(host.user) with this key",
                hint: "check that the machine has the cluster's key in the authorized_keys of \(host.user)")
        case LIBSSH2_ERROR_FILE:
            throw command.slipway(.failed, "libssh2 cannot read the key to log in with: \(failureText(status))")
        default:
            throw ConnectionFailure(reason: "login failed: \(failureText(status))")
        }
    }

    /// Offers the user's own keys, one after the other.
    private func logIn(as personal: UserLogin, _ command: RemoteCommand, _ waiter: Waiter, until deadline: Deadline) throws {
        let choice = try KeyChoice(personal, identity: host.identity, waiter: waiter, until: deadline)
        var skipReasons = choice.skipReasons
        var offered: [String] = []
        for key in choice.keys {
            let status: Int32
            do {
                status = try offer(key, waiter, until: deadline)
            } catch is SSHAgent.Refused {
                skipReasons.append("the host accepts \(key.name), but the agent refuses to sign with it")
                continue
            }
            if status == 0 { return }
            let isRefused = status == LIBSSH2_ERROR_AUTHENTICATION_FAILED || status == LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED
            let isUnusable = status == LIBSSH2_ERROR_FILE || status == LIBSSH2_ERROR_METHOD_NONE
            if !isRefused, !isUnusable, offered.isEmpty { throw ConnectionFailure(reason: "login failed: \(failureText(status))") }
            offered.append(key.name)
            if isUnusable { skipReasons.append("\(key.name) cannot sign: \(failureText(status))") }
            guard isRefused || isUnusable, !isHungUp else {
                skipReasons.append("the host then closed the connection, as sshd does after too many keys (MaxAuthTries)")
                break
            }
        }
        throw command.personalLoginError(offered: offered, skipReasons: skipReasons)
    }

    /// - Returns: libssh2's status, which is 0 if the login succeeded.
    private func offer(_ key: LoginKey, _ waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        switch key.signer {
        case .file(let identity) where key.publicKey.isRSA:
            return try offer(key.publicKey, waiter, until: deadline) { try identity.rsaSignature(of: $0, hash: RSAHash(loginRequest: $0)) }
        case .file(let identity):
            return try offer(key.publicKey, privateKey: identity.privateKey, waiter, until: deadline)
        case .agent(let agent, let held):
            return try offer(key.publicKey, waiter, until: deadline) { request in
                do {
                    return try agent.signature(of: request, with: held, hash: RSAHash(loginRequest: request))
                } catch is DeadlinePassed {
                    throw ConnectionFailure(reason: "the agent didn't sign with \(key.name) in time: it may be waiting for a confirmation")
                }
            }
        }
    }

    /// Offers a key that libssh2 signs with.
    private func offer(_ publicKey: PublicKeyBlob, privateKey: [UInt8], _ waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        try host.user.withCString { user in
            try publicKey.line.withCString { line in
                try privateKey.withUnsafeBytes { privateKey in
                    try repeating(waiter, until: deadline) {
                        libssh2_userauth_publickey_frommemory(
                            handle, user, strlen(user), line, strlen(line), privateKey.bindMemory(to: CChar.self).baseAddress,
                            privateKey.count, "")
                    }
                }
            }
        }
    }

    /// The context of libssh2's signing callback.
    private final class Signing {
        let sign: ([UInt8]) throws -> [UInt8]
        var failure: (any Error)?

        init(_ sign: @escaping ([UInt8]) throws -> [UInt8]) { self.sign = sign }
    }

    /// Offers a key that `sign` signs with.
    private func offer(
        _ publicKey: PublicKeyBlob, _ waiter: Waiter, until deadline: Deadline, sign: @escaping ([UInt8]) throws -> [UInt8]
    ) throws -> Int32 {
        let signing = Signing(sign)
        let offered = LibSSH2.offeredForm(of: publicKey).bytes
        var context: UnsafeMutableRawPointer? = Unmanaged.passUnretained(signing).toOpaque()
        let status = try repeating(waiter, until: deadline) {
            libssh2_userauth_publickey(
                handle, host.user, offered, offered.count,
                { _, result, resultCount, data, count, context in
                    guard let context = context?.pointee else { return -1 }
                    let signing = Unmanaged<Signing>.fromOpaque(context).takeUnretainedValue()
                    do {
                        let signature = try signing.sign(Array(UnsafeBufferPointer(start: data, count: count)))
                        // libssh2 frees the signature.
                        guard let copy = malloc(signature.count)?.assumingMemoryBound(to: UInt8.self) else { return -1 }
                        copy.initialize(from: signature, count: signature.count)
                        result?.pointee = copy
                        resultCount?.pointee = signature.count
                        return 0
                    } catch {
                        signing.failure = error
                        return -1
                    }
                }, &context)
        }
        if let failure = signing.failure { throw failure }
        return status
    }
}
