internal import CLibSSH2
internal import ClusterModel

extension SSHSession {
    /// The user's keys to offer, in order, and the reasons for skipping the others.
    private struct KeyChoice {
        enum Source {
            case memory(SSHIdentity)
            case agent(SSHAgent, SSHAgent.Key)
        }

        var keys: [(name: String, source: Source)] = []
        var skipReasons: [String] = []
    }

    /// Logs in with the user's own keys.
    /// - Throws: `SlipwayError` if no key is accepted, `ConnectionFailure`, `DeadlinePassed` or the waiter's error.
    func logIn(as personal: UserLogin, _ command: RemoteCommand, _ waiter: Waiter, until deadline: Deadline) throws {
        // A hung agent can't be interrupted, so skip it if the configured key works without it.
        let needsAgent = personal.namedIdentity == nil || (try? SSHIdentity(host.identity)) == nil
        var agent: SSHAgent?
        if needsAgent, let path = personal.agent { agent = SSHAgent(at: path, for: self) }
        defer { agent?.close() }

        let choice = chooseKeys(personal, agent)
        var skipReasons = choice.skipReasons
        var offered: [String] = []
        for key in choice.keys {
            let status = try offerKey(key.source, waiter, until: deadline)
            if status == 0 { return }
            let isRefused = status == LIBSSH2_ERROR_AUTHENTICATION_FAILED || status == LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED
            let isUnreadable = status == LIBSSH2_ERROR_FILE || status == LIBSSH2_ERROR_AGENT_PROTOCOL
            if !isRefused, !isUnreadable, offered.isEmpty { throw ConnectionFailure(reason: "login failed: \(failureText(status))") }
            offered.append(key.name)
            if isUnreadable { skipReasons.append("\(key.name) cannot sign: \(failureText(status))") }
            guard isRefused || isUnreadable, !isHungUp else {
                skipReasons.append("the host then closed the connection, as sshd does after too many keys (MaxAuthTries)")
                break
            }
        }
        throw command.personalLoginError(offered: offered, skipReasons: skipReasons)
    }

    private func offerKey(_ source: KeyChoice.Source, _ waiter: Waiter, until deadline: Deadline) throws -> Int32 {
        switch source {
        case .memory(let identity):
            return try offer(identity, waiter, until: deadline)
        case .agent(let agent, let key):
            return try host.user.withCString { user in
                try repeating(waiter, until: deadline) { libssh2_agent_userauth(agent.handle, user, key.entry) }
            }
        }
    }

    private func chooseKeys(_ personal: UserLogin, _ agent: SSHAgent?) -> KeyChoice {
        var choice = KeyChoice()
        let own = SSHIdentity.publicHalf(of: host.identity)
        let ownName = personal.namedIdentity ?? "the key \(own?.fingerprint ?? "file")"
        var identity: SSHIdentity?
        if personal.namedIdentity != nil || !host.identity.reveal().isEmpty {
            do {
                identity = try SSHIdentity(host.identity)
            } catch {
                let why = (error as? SlipwayError)?.cause ?? "\(error)"
                choice.skipReasons.append("\(ownName): \(why)")
            }
        }

        if let agent {
            let wanted = agent.keys.filter { personal.namedIdentity == nil || $0.blob == own }
            if wanted.isEmpty { choice.skipReasons.append(agent.keys.isEmpty ? "the agent holds no key" : "the agent does not hold it") }
            for key in wanted {
                let name = "\(personal.namedIdentity ?? key.blob.fingerprint) from the agent"
                if key.blob.isRSA, !LibSSH2.signsWithRSA {
                    choice.skipReasons.append("\(name) is an RSA key, which libssh2 \(LibSSH2.version) cannot log in with")
                } else {
                    choice.keys.append((name: name, source: .agent(agent, key)))
                }
            }
            // The key file is unusable on its own, but the agent holds the key.
            if personal.namedIdentity != nil, !choice.keys.isEmpty { choice.skipReasons = [] }
        } else if personal.namedIdentity == nil || identity == nil {
            choice.skipReasons.append(personal.agent.map { "no agent responds at \($0)" } ?? "there is no agent (SSH_AUTH_SOCK)")
        }
        if let identity { choice.keys.append((name: ownName, source: .memory(identity))) }
        return choice
    }
}
