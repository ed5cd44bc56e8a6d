/// One machine's turn in a rolling update or a scale-down.
public struct MachineTurn: Codable, Sendable, Equatable {
    public var machine: String
    /// The machine that takes its place: itself if it is changed in place, and nil if it is only removed.
    public var successor: String?
    /// The applications whose pods move off it, as `NAMESPACE/NAME`.
    public var applications: [String]

    public init(machine: String, successor: String?, applications: [String]) {
        self.machine = machine
        self.successor = successor
        self.applications = applications
    }
}
