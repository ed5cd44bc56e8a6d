internal import ClusterModel

/// Tracks one call's connection attempts and their deadline.
struct ConnectAttempts {
    let command: RemoteCommand
    let start: Deadline
    let deadline: Deadline
    /// Called with the reason and attempt count after each failure, for callers that wait on this connection with an earlier deadline.
    var onFailure: ((String, Int) -> Void)?
    private(set) var count = 0
    private var lastReason = "there was no time left to try"
    private var firstUnanswered: Deadline?

    init(command: RemoteCommand, start: Deadline, deadline: Deadline) {
        self.command = command
        self.start = start
        self.deadline = deadline
    }

    mutating func begin() { count += 1 }

    /// Waits before the next attempt, with exponential backoff of up to two seconds and jitter.
    /// - Parameter mayBoot: Whether even the TCP connection failed, as it does while a machine boots.
    /// - Throws: `SlipwayError` if no time is left for another attempt.
    mutating func pause(after reason: String, mayBoot: Bool = false, _ waiter: Waiter) throws {
        lastReason = reason
        onFailure?(reason, count)
        let longest = Self.longestPause(after: count, waited: Deadline.now - start, mayBoot: mayBoot)
        let next = Deadline.now + .seconds(Double.random(in: longest / 2...longest))
        guard next < deadline else { throw unreachable }
        try waiter.sleep(until: next)
    }

    /// Returns the maximum pause in seconds. Doubling spares a busy sshd, but could notice a booting machine a whole boot time late.
    static func longestPause(after count: Int, waited: Duration, mayBoot: Bool) -> Double {
        let doubled: Double = min(2.0, 0.1 * Double(1 << min(max(0, count - 1), 5)))
        let seconds: Double = waited / Duration.seconds(1)
        return mayBoot ? min(doubled, max(0.1, seconds / 4)) : doubled
    }

    /// Waits before the next attempt, but gives up once all attempts together have taken about `connectTimeout`.
    mutating func pause(after failure: HostNotResponding, connectTimeout: Duration, _ waiter: Waiter) throws {
        let since = firstUnanswered ?? failure.since
        firstUnanswered = since
        lastReason = failure.reason
        let waited: Duration = Deadline.now - since
        // Keep trying a jump host, because every host behind it would fail too.
        guard command.isForJumpHost || waited < connectTimeout * 0.8 else { throw unreachable }
        try pause(after: failure.reason, waiter)
    }

    /// - Throws: `SlipwayError` if the deadline has passed.
    func checkTime() throws {
        if Deadline.now >= deadline { throw unreachable }
    }

    /// Throws the previous failure as a `SlipwayError` if the deadline cut this attempt short.
    func checkCutOff() throws {
        if count > 1, Deadline.now + .seconds(2) >= deadline { throw unreachable }
    }

    private var unreachable: SlipwayError {
        command.unreachable(lastReason, attempts: count, within: Deadline.now - start)
    }
}

/// Opens authenticated sessions.
struct SSHConnector: Sendable {
    let options: SSHOptions
    let transport: any SSHTransport

    /// Retries until it connects or the deadline passes. Permanent errors are thrown immediately.
    /// - Throws: `SlipwayError` or the waiter's error.
    func connect(_ attempts: inout ConnectAttempts, _ waiter: Waiter) throws -> SSHSession {
        var hostKeys = HostKeyPreference.any
        var firstMismatch: HostKeyMismatch?
        while true {
            try attempts.checkTime()
            attempts.begin()
            let command = attempts.command
            do {
                return try attempt(command, hostKeys, waiter, until: attempts.deadline)
            } catch let mismatch as HostKeyMismatch {
                // The pinned fingerprint may belong to the host's ECDSA key.
                guard hostKeys == .any, mismatch.isEd25519, !command.host.acceptedFingerprints.isEmpty else {
                    throw command.mismatch(firstMismatch ?? mismatch)
                }
                hostKeys = .ecdsa
                firstMismatch = mismatch
            } catch is SSHSession.NoCommonMethod {
                if let firstMismatch { throw command.mismatch(firstMismatch) }
                throw noCommonMethod(command, offer: try? offer(command, waiter, until: attempts.deadline))
            } catch let failure as ConnectionFailure {
                try attempts.pause(after: failure.reason, waiter)
            } catch let failure as TransportFailure {
                try attempts.pause(after: failure.reason, mayBoot: true, waiter)
            } catch let failure as HostNotResponding {
                try attempts.pause(after: failure, connectTimeout: options.connectTimeout, waiter)
            } catch let error as SlipwayError where error.code == .unreachable {
                // The error comes from a jump host, which may simply have run out of time.
                try attempts.checkCutOff()
                throw error
            }
        }
    }

    private func attempt(
        _ command: RemoteCommand, _ hostKeys: HostKeyPreference, _ waiter: Waiter, until deadline: Deadline
    ) throws -> SSHSession {
        let descriptor = try open(command, waiter, until: deadline)
        do {
            return try SSHSession.open(
                over: descriptor, to: command, hostKeys: hostKeys, options: options, waiter: waiter,
                until: min(deadline, .now + options.handshakeTimeout))
        } catch is DeadlinePassed {
            throw ConnectionFailure(reason: "the host accepts the connection but does not finish the SSH handshake")
        }
    }

    private func open(_ command: RemoteCommand, _ waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        // Allow time to connect and log in to each jump host.
        let hops = command.host.via.count + ((command.host.via.first ?? command.host).personal?.proxy == nil ? 0 : 1)
        let time = options.connectTimeout + (options.connectTimeout + options.handshakeTimeout) * hops
        do {
            return try transport.connect(to: command.host, options: options, waiter: waiter, until: min(deadline, .now + time))
        } catch is DeadlinePassed {
            throw ConnectionFailure(reason: HostNotResponding.silence)
        }
    }

    // MARK: No common method

    private func offer(_ command: RemoteCommand, _ waiter: Waiter, until deadline: Deadline) throws -> MethodOffer {
        let descriptor = try open(command, waiter, until: deadline)
        return try MethodOffer(over: descriptor, waiter: waiter, until: min(deadline, .now + options.handshakeTimeout))
    }

    private func noCommonMethod(_ command: RemoteCommand, offer: MethodOffer?) -> SlipwayError {
        let library = "libssh2 \(LibSSH2.version)"
        guard let offer else {
            return command.slipway(
                .failed,
                "key exchange failed: the host and \(library) have no method in common, most often because the host has only an "
                    + "RSA host key", hint: "give the host an ed25519 host key (ssh-keygen -A) and restart its sshd")
        }
        let keys = offer.hostKeys.joined(separator: ", ")
        if offer.isRSAOnly {
            return command.slipway(
                .failed,
                "key exchange failed: the host offers only an RSA host key (\(keys)), and \(library) supports RSA only with SHA-1, "
                    + "which is not accepted", hint: "give the host an ed25519 host key (ssh-keygen -A) and restart its sshd")
        }
        return command.slipway(
            .failed,
            "key exchange failed: the host and \(library) have no method in common; it offers key exchange by "
                + "\(offer.keyExchanges.joined(separator: ", ")) and host keys \(keys)",
            hint: "allow curve25519-sha256, aes128-ctr, hmac-sha2-256 and ed25519 host keys in the host's sshd_config")
    }
}
