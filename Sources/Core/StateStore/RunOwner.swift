import ClusterModel

/// Who started a run. Its fields are extra keys of the first event in the run's log, which earlier releases ignore.
public struct RunOwner: Codable, Sendable, Equatable {
    public var user: String
    public var host: String
    /// The id of the lock that the run held.
    public var lock: String

    init(_ holder: LockInfo) {
        user = holder.user
        host = holder.host
        lock = holder.id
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

    /// One event as a line of a run's log, with the owner's fields if there is one.
    static func line(of event: RunEvent, owner: RunOwner?) throws -> [UInt8] {
        try encode(OwnedEvent(event: event, owner: owner)) + [UInt8(ascii: "\n")]
    }
}
