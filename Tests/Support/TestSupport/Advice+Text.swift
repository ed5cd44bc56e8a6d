public import ClusterModel

/// Tests check what a user reads. The program never searches its own advice, so these exist only here.
extension Advice {
    public func contains(_ other: String) -> Bool { text.contains(other) }

    public func hasPrefix(_ prefix: String) -> Bool { text.hasPrefix(prefix) }

    public func hasSuffix(_ suffix: String) -> Bool { text.hasSuffix(suffix) }
}

extension Address: ExpressibleByStringInterpolation {
    public init(stringLiteral text: String) {
        guard let address = Address(text: text) else { preconditionFailure("'\(text)' is not an address") }
        self = address
    }
}
