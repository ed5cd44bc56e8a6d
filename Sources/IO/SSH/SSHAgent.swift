internal import ClusterModel
internal import Glibc

/// A client for the user's SSH agent (draft-miller-ssh-agent). libssh2's own client can't be interrupted, and can't request the signatures
/// that RSA certificates and hardware keys need.
final class SSHAgent {
    /// The agent declined to sign, or its reply was invalid.
    struct Refused: Error {}

    private enum Message: UInt8 {
        case requestIdentities = 11
        case identities = 12
        case requestSignature = 13
        case signature = 14
    }

    /// The largest reply that is accepted from an agent, in bytes. OpenSSH has the same limit.
    private static let replyLimit = 256 << 10

    private let descriptor: Int32
    private let waiter: Waiter
    private let deadline: Deadline

    /// Returns nil if no agent listens on the socket.
    init?(at path: String, waiter: Waiter, until deadline: Deadline) {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        guard path.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else { return nil }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        func attempt() -> Int32 {
            withUnsafePointer(to: &address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
                }
            }
        }
        // EAGAIN means that the agent's backlog is full, because many hosts log in at once.
        while attempt() != 0 {
            guard errno == EAGAIN, Deadline.now < deadline, (try? waiter.sleep(until: .now + .milliseconds(20))) != nil else {
                Glibc.close(descriptor)
                return nil
            }
        }
        self.descriptor = descriptor
        self.waiter = waiter
        self.deadline = deadline
    }

    deinit { Glibc.close(descriptor) }

    /// - Throws: `Refused`, `DeadlinePassed` or the waiter's error.
    func keys() throws -> [PublicKeyBlob] {
        var reply = try request(.requestIdentities, [], expecting: .identities)
        guard let count = reply.number() else { throw Refused() }
        var keys: [PublicKeyBlob] = []
        for _ in 0..<count {
            guard let key = reply.string(), reply.string() != nil else { throw Refused() }
            keys.append(PublicKeyBlob(bytes: key))
        }
        return keys
    }

    /// Returns the signature in the form that libssh2 expects, which is without the algorithm's name.
    /// - Throws: `Refused`, `DeadlinePassed` or the waiter's error.
    func signature(of data: [UInt8], with key: PublicKeyBlob, hash: RSAHash) throws -> [UInt8] {
        let flags = key.isRSA ? hash.agentFlag : 0
        let body = SSHFields.encode(key.bytes) + SSHFields.encode(data) + SSHFields.encode(number: flags)
        var reply = try request(.requestSignature, body, expecting: .signature)
        var fields = SSHFields(reply.string() ?? [])
        // A hardware key's signature is followed by flags and a counter, and libssh2 passes all three on unchanged.
        guard fields.string() != nil, let signature = key.isHardwareKey ? fields.rest : fields.string() else { throw Refused() }
        return signature
    }

    private func request(_ message: Message, _ body: [UInt8], expecting expected: Message) throws -> SSHFields {
        var unsent = SSHFields.encode([message.rawValue] + body)[...]
        while !unsent.isEmpty {
            try waiter.wait(for: descriptor, Int16(POLLOUT), until: deadline)
            let count = unsent.withUnsafeBytes { send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
            guard count > 0 else { throw Refused() }
            unsent = unsent.dropFirst(count)
        }
        var header = SSHFields(try receive(4))
        guard let length = header.number(), (1...Self.replyLimit).contains(length) else { throw Refused() }
        var reply = SSHFields(try receive(length))
        guard reply.take(1) == [expected.rawValue] else { throw Refused() }
        return reply
    }

    private func receive(_ length: Int) throws -> [UInt8] {
        var received: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: length)
        while received.count < length {
            try waiter.wait(for: descriptor, Int16(POLLIN), until: deadline)
            let count = recv(descriptor, &chunk, length - received.count, 0)
            guard count > 0 else { throw Refused() }
            received += chunk[..<count]
        }
        return received
    }
}
