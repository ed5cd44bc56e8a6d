public import Foundation

/// The Kubernetes releases that Slipway installs, and how well each one is tested.
public enum SupportedVersions {
    public enum Status: String, Codable, Sendable {
        /// The release was booted in a test.
        case tested
        /// The release's files were checked against upstream's sources, but it was never booted.
        case checked
        /// The release is newer than any that Slipway knows. A spec needs `allowUntestedVersion` to use it.
        case unknown
    }

    /// A minor release of Kubernetes 1.
    public struct Release: Sendable, Equatable {
        public let minor: Int
        /// The patch release that was booted or checked.
        public let version: KubernetesVersion
        /// The last day of upstream support, for example `2027-06-28`.
        public let supportedUntil: String

        init(_ minor: Int, patch: Int, until: String) {
            self.minor = minor
            version = KubernetesVersion(major: 1, minor: minor, patch: patch)
            supportedUntil = until
        }

        public var title: String { "1.\(minor)" }

        public func getsFixes(on date: Date) -> Bool { date.formatted(.iso8601.year().month().day()) <= supportedUntil }
    }

    /// The tested minor releases, oldest first. All of their patch releases are accepted.
    public static let tested = [
        Release(20, patch: 2, until: "2022-02-28"),
        Release(33, patch: 13, until: "2026-06-28"),
        Release(34, patch: 9, until: "2026-10-27"),
        Release(35, patch: 6, until: "2027-02-28"),
        Release(36, patch: 3, until: "2027-06-28"),
    ]

    /// The releases after the tested ones that are accepted with a warning, oldest first.
    public static let checked = [Release(37, patch: 3, until: "2027-10-28")]

    public static let known = tested + checked

    /// The newest tested release. Its minor is the default, and messages use it as their example.
    public static let example = tested[tested.count - 1].version

    public static let newestKnown = known[known.count - 1]

    public static func release(of version: KubernetesVersion) -> Release? {
        version.major == 1 ? known.first { $0.minor == version.minor } : nil
    }

    /// Returns how well a release is tested, or nil if Slipway can't install it.
    public static func status(of version: KubernetesVersion) -> Status? {
        if let release = release(of: version) { return tested.contains(release) ? .tested : .checked }
        return version.major == 1 && version.minor > newestKnown.minor ? .unknown : nil
    }

    /// Whether a cluster can be upgraded between two releases. It has to pass through every minor release in between.
    public static func canUpgrade(from old: KubernetesVersion, to new: KubernetesVersion) -> Bool {
        guard old.major == new.major, old.minor <= new.minor, status(of: new) != nil else { return false }
        return stride(from: old.minor, through: min(new.minor, newestKnown.minor), by: 1).allSatisfy { minor in
            known.contains { $0.minor == minor }
        }
    }
}
