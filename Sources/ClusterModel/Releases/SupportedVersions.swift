public import Foundation

/// The Kubernetes releases that were booted for real.
public enum SupportedVersions {
    /// A minor release of Kubernetes 1.
    public struct Release: Sendable, Equatable {
        public let minor: Int
        /// The patch release that was booted.
        public let booted: KubernetesVersion
        /// The last day on which upstream fixes it, for example `2027-06-28`.
        public let supportedUntil: String

        init(_ minor: Int, patch: Int, until: String) {
            self.minor = minor
            booted = KubernetesVersion(major: 1, minor: minor, patch: patch)
            supportedUntil = until
        }

        public var title: String { "1.\(minor)" }

        public func getsFixes(on date: Date) -> Bool { date.formatted(.iso8601.year().month().day()) <= supportedUntil }
    }

    /// Oldest first. Every patch release of these minor releases is accepted.
    public static let releases = [
        Release(20, patch: 2, until: "2022-02-28"),
        Release(33, patch: 13, until: "2026-06-28"),
        Release(34, patch: 9, until: "2026-10-27"),
        Release(35, patch: 6, until: "2027-02-28"),
        Release(36, patch: 3, until: "2027-06-28"),
    ]

    public static var minors: [(major: Int, minor: Int)] { releases.map { (1, $0.minor) } }

    /// A release to show in messages and documentation: the newest.
    public static let example = KubernetesVersion(major: 1, minor: 36, patch: 3)

    public static func release(of version: KubernetesVersion) -> Release? {
        version.major == 1 ? releases.first { $0.minor == version.minor } : nil
    }

    /// Whether a cluster can get from one release to another, as it passes through every minor release between them.
    public static func canUpgrade(from old: KubernetesVersion, to new: KubernetesVersion) -> Bool {
        old.major == new.major && old.minor <= new.minor
            && (old.minor...new.minor).allSatisfy { minor in releases.contains { $0.minor == minor } }
    }

    public static func supports(_ version: KubernetesVersion) -> Bool { release(of: version) != nil }
}
