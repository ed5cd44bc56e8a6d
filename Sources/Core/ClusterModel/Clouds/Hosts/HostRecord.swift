/// What a cluster knows about one of the user's hosts. A host outlives its machine, along with the keys and data on its disk.
public struct HostRecord: Codable, Sendable, Equatable {
    public enum Status: String, Codable, Sendable, CaseIterable {
        case inUse = "in-use"
        /// Its machine was deleted while it didn't respond, so its disk is unchanged.
        case removed
        case cleaned
    }

    /// The machine that the host is, or was last.
    public var machine: MachineEntry
    public var status: Status
    /// The IDs of the cluster's keys that a removed host may have, by kind of key.
    public var keys: [String: [String]]?

    public init(_ machine: MachineEntry, _ status: Status, keys: [String: [String]]? = nil) {
        self.machine = machine
        self.status = status
        self.keys = keys
    }

    /// The host's login address, for display.
    public var address: String { machine.host.map { "\($0.address)" } ?? machine.name }
}

/// The condition of a host whose machine is lost or removed.
public enum HostCondition: String, Codable, Sendable {
    /// It doesn't respond with its own host key.
    case silent
    /// It refuses the login or sudo.
    case locked
    /// It has the machine's data, and runs its services.
    case running
    /// It has the machine's data, and none of its services runs.
    case idle
    /// Its disk lacks the machine's mark, because it was cleaned or reinstalled.
    case wiped

    public var responds: Bool { self != .silent && self != .locked }
    /// Whether the host responds, and can be cleaned.
    public var hasData: Bool { self == .running || self == .idle }
}

extension ClusterState {
    /// The hosts that were removed and not cleaned yet.
    public var removedHosts: [HostRecord] { (formerHosts ?? []).filter { $0.status == .removed } }

    /// Replaces the machine with the record of its host. Only the last cleaned record of a server is kept.
    mutating func keep(_ record: HostRecord) {
        machines[record.machine.name] = nil
        let others = (formerHosts ?? []).filter { old in
            let isSameServer = old.address == record.address && old.machine.hostIdentity == record.machine.hostIdentity
            return old.machine.name != record.machine.name && !(isSameServer && old.status == .cleaned)
        }
        formerHosts = (others + [record]).sorted { $0.machine.name < $1.machine.name }
    }

    /// Returns the former hosts, with the default login of `spec` in place of that of the stored spec.
    func formerHosts(following spec: ClusterSpec) -> [HostRecord]? {
        guard let old = desired.spec.cloud.hosts?.login, let new = spec.cloud.hosts?.login else { return formerHosts }
        return formerHosts?.map { record in
            var record = record
            if record.machine.host?.login == old { record.machine.host?.login = new }
            return record
        }
    }
}
