/// Slipway's own version.
public enum SlipwayVersion {
    public static let text = "0.4.0"

    /// Whether this release is older than `other`. Build suffixes are ignored, and an invalid version returns false, so that neither locks
    /// a user out.
    public static func isOlder(than other: String) -> Bool {
        guard other != text, let own = numbers(of: text), let others = numbers(of: other) else { return false }
        return own.lexicographicallyPrecedes(others)
    }

    private static func numbers(of version: String) -> [Int]? {
        version.wholeMatch(of: /v?(\d{1,9})\.(\d{1,9})\.(\d{1,9})([-+].*)?/).map { [$0.1, $0.2, $0.3].compactMap { Int($0) } }
    }
}
