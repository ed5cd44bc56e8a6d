/// What a look at hosts has found. Nothing was changed for it.
public struct HostReport: Codable, Sendable, Equatable {
    public struct Finding: Codable, Sendable, Equatable {
        public enum Severity: String, Codable, Sendable {
            /// The host is not taken.
            case error
            case warning
        }

        public var severity: Severity
        /// What was checked, in a word: `login`, `clock`.
        public var check: String
        public var cause: String
        public var remedy: String

        public init(_ severity: Severity, _ check: String, _ cause: String, remedy: String) {
            self.severity = severity
            self.check = check
            self.cause = cause
            self.remedy = remedy
        }
    }

    public struct Host: Codable, Sendable, Equatable {
        public var address: IPv4Address
        public var pool: String
        /// The machine of this cluster that it is; nil for none.
        public var machine: String?
        /// As `Debian GNU/Linux 13 (trixie)`; nil where it was not asked.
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

    /// In the spec's order.
    public var hosts: [Host]
    public var isReady: Bool

    public init(hosts: [Host]) {
        self.hosts = hosts
        isReady = hosts.allSatisfy(\.errors.isEmpty)
    }
}

/// A cloud that can say what is wrong with the hosts of a spec.
public protocol HostChecking: Sendable {
    /// Looks at all of them, spares too.
    func check(_ cluster: Cluster) async throws -> HostReport

    /// Asks the hosts of `lines` which of `members` they are. Logs in only where the host key is that of one of the members.
    /// - Returns: the host key of each that is one, by its line's address.
    func identify(_ lines: [HostSpec], among members: [HostInventory.Member]) async throws -> [IPv4Address: String]
}
