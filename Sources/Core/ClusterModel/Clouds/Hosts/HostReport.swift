/// The result of a read-only check of hosts.
public struct HostReport: Codable, Sendable, Equatable {
    public struct Finding: Codable, Sendable, Equatable {
        public enum Severity: String, Codable, Sendable {
            /// The host can't be used.
            case error
            case warning
        }

        public var severity: Severity
        /// The name of the check, for example `login` or `clock`.
        public var check: String
        public var cause: String
        public var remedy: Advice
        /// The key that the user can accept to fix this.
        public var unknownHostKey: UnknownHostKey?

        public init(_ severity: Severity, _ check: String, _ cause: String, remedy: Advice) {
            self.severity = severity
            self.check = check
            self.cause = cause
            self.remedy = remedy
        }
    }

    public struct Host: Codable, Sendable, Equatable {
        public var address: IPv4Address
        public var pool: String
        /// The name of the machine, if the host is a member of this cluster.
        public var machine: String?
        /// The operating system, for example `Debian GNU/Linux 13 (trixie)`. Nil if it wasn't queried.
        public var system: String?
        public var findings: [Finding]

        public init(address: IPv4Address, pool: String, machine: String? = nil, system: String? = nil, findings: [Finding] = []) {
            self.address = address
            self.pool = pool
            self.machine = machine
            self.system = system
            self.findings = findings
        }

        public var errors: [Finding] { findings.filter { $0.severity == .error } }
    }

    /// The hosts in the order of the spec.
    public var hosts: [Host]
    public var isReady: Bool

    public init(hosts: [Host]) {
        self.hosts = hosts
        isReady = hosts.allSatisfy(\.errors.isEmpty)
    }

    /// The unknown keys, each once. Hosts behind the same jump host all report its key.
    public var unknownHostKeys: [UnknownHostKey] { hosts.flatMap(\.findings).compactMap(\.unknownHostKey).uniqued() }
}

/// A cloud that can check the hosts of a spec for problems.
public protocol HostChecking: Sendable {
    /// Checks all hosts, including spares.
    func check(_ cluster: Cluster) async throws -> HostReport

    /// Finds out which hosts in `lines` are `members`. Logs in only if the host key belongs to a member.
    /// - Returns: the host key of each match, keyed by the address in its spec entry.
    func identify(_ lines: [HostSpec], among members: [HostInventory.Member]) async throws -> [IPv4Address: String]
}
