import ClusterModel

/// The user who started a run. The fields are stored as extra keys in the log's first event, which earlier releases ignore.
public struct RunOwner: Codable, Sendable, Equatable {
    public var user: String
    public var host: String
    /// The id of the lock that the run held.
    public var lock: String
    /// The kind of command, such as `reconcile` for a run that the user started with `apply -f`. Nil if the run's id says it.
    public var commandKind: String?

    init(_ holder: LockInfo) {
        user = holder.user
        host = holder.host
        lock = holder.id
        commandKind = holder.kind
    }
}

extension StateCoding {
    private struct OwnedEvent: Encodable {
        let event: RunEvent
        let owner: RunOwner?

        func encode(to encoder: any Encoder) throws {
            try event.encode(to: encoder)
            try owner?.encode(to: encoder)
        }
    }

    /// Encodes an event as a run log line, with the owner's fields if there is an owner.
    static func line(of event: RunEvent, owner: RunOwner?) throws -> [UInt8] {
        try encode(OwnedEvent(event: event, owner: owner)) + [UInt8(ascii: "\n")]
    }
}
