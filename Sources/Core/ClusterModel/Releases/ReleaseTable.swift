/// The default versions of everything that goes with a minor release of Kubernetes.
///
/// Only add a version that has a published digest, and record it for `PublishedDefaultsTests`. A Git tag proves nothing.
///
/// - etcd: the newest patch of 3.5 below Kubernetes 1.34, and of 3.6 from there on.
/// - containerd: the newest release with long-term support, by the table "Kubernetes Support" in its RELEASES.md.
/// - runc and the CNI plugins: the versions that this containerd is tested with.
/// - crictl and AWS's cloud controller: the release of the same minor.
/// - pause and CoreDNS: the versions that kubeadm installs.
public enum ReleaseTable {
    public struct Row: Sendable, Equatable {
        public let minor: Int
        public let companions: ComponentVersions
        /// The tag of the pod sandbox image.
        public let pause: String
        public let coreDNS: String
        public let metricsServer: String
        /// The version of the AWS cloud controller, or nil if the add-on doesn't support this release.
        public let awsCloudController: String?

        /// The versions that earlier releases of Slipway wrote into mirrors without listing them, newest first.
        public var earlierComponentVersions: [ComponentVersions] {
            guard (33...36).contains(minor) else { return [] }
            return [version(2, 3, 8), version(2, 3, 4)].map { containerd in
                var earlier = companions
                earlier.etcd = minor == 33 ? version(3, 5, 33) : version(3, 6, 14)
                earlier.containerd = containerd
                earlier.runc = version(1, 4, 3)
                earlier.cniPlugins = version(1, 9, 1)
                return earlier
            }
        }
    }

    /// The rows, oldest first.
    public static let rows = [
        Row(
            minor: 20,
            companions: ComponentVersions(
                etcd: version(3, 4, 45), containerd: version(1, 6, 39), runc: version(1, 3, 0), cniPlugins: version(1, 1, 1),
                crictl: version(1, 20, 0)),
            pause: "3.2", coreDNS: "1.7.0", metricsServer: "0.6.4", awsCloudController: nil),
        row(33, etcd: version(3, 5, 35), pause: "3.10", coreDNS: "1.12.0", awsCloudController: "1.33.2"),
        row(34, etcd: version(3, 6, 16), pause: "3.10.1", coreDNS: "1.12.1", awsCloudController: "1.34.3"),
        row(35, etcd: version(3, 6, 16), pause: "3.10.1", coreDNS: "1.13.1", awsCloudController: "1.35.2"),
        row(36, etcd: version(3, 6, 16), pause: "3.10.2", coreDNS: "1.14.2", awsCloudController: "1.36.1"),
        row(37, etcd: version(3, 6, 16), pause: "3.10.2", coreDNS: "1.14.6", awsCloudController: "1.37.0"),
    ]

    /// Returns the version of cluster-autoscaler. It embeds the scheduler, so it should have the cluster's minor version. 1.37 has none yet.
    public static func autoscaler(for release: KubernetesVersion) -> String {
        [33: "1.33.6", 34: "1.34.5", 35: "1.35.2"][release.minor] ?? "1.36.1"
    }

    /// One version serves all releases: it uses version 1 of kubelet's credential provider protocol, and never calls the API.
    public static let ecrCredentialProvider = NodeBinary(.ecrCredentialProvider, "1.36.2", "ecr-credential-provider")

    /// Returns the row for a release. A release that is newer than the table gets the newest row.
    /// - Throws: `.usage` for any other release that the table doesn't have.
    public static func row(for release: KubernetesVersion) throws -> Row {
        let row = nearestRow(to: release)
        guard release.major == 1, row.minor == release.minor || row == rows.last else {
            throw SlipwayError(
                .usage, doing: "choosing component versions for Kubernetes \(release)", cause: "Slipway doesn't support this release",
                hint: "\(slipway: "get versions") lists the supported releases")
        }
        return row
    }

    /// Returns the newest row that isn't newer than the release, for callers that have already validated the release.
    public static func nearestRow(to release: KubernetesVersion) -> Row { rows.last { $0.minor <= release.minor } ?? rows[0] }

    private static func row(_ minor: Int, etcd: ComponentVersion, pause: String, coreDNS: String, awsCloudController: String) -> Row {
        Row(
            minor: minor,
            companions: ComponentVersions(
                etcd: etcd, containerd: version(2, 3, 7), runc: version(1, 4, 3), cniPlugins: version(1, 9, 1),
                crictl: version(1, minor, 0)),
            pause: pause, coreDNS: coreDNS, metricsServer: "0.8.1", awsCloudController: awsCloudController)
    }

    private static func version(_ major: Int, _ minor: Int, _ patch: Int) -> ComponentVersion {
        ComponentVersion(major: major, minor: minor, patch: patch)
    }
}
