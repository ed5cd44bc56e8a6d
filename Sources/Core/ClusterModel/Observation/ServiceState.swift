/// The state of a systemd unit. It isn't an enum, because a machine may report any word, and messages repeat that.
public struct ServiceState: RawRepresentable, Codable, Sendable, Hashable, CustomStringConvertible {
    public static let active = ServiceState(rawValue: "active")
    public static let activating = ServiceState(rawValue: "activating")
    public static let inactive = ServiceState(rawValue: "inactive")
    public static let failed = ServiceState(rawValue: "failed")

    public let rawValue: String

    public init(rawValue: String) {
        self.rawValue = rawValue
    }

    public var description: String { rawValue }
    public var isActiveOrStarting: Bool { self == .active || self == .activating }
    public var isStopped: Bool { self == .inactive || self == .failed }
}
