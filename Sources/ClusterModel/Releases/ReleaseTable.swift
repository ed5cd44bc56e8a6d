/// What goes with a minor release of Kubernetes on a node. Without a leading `v`.
public struct Companions: Sendable, Equatable {
    public let etcd: String
    public let containerd: String
    public let runc: String
    public let cniPlugins: String
    public let crictl: String
    /// The tag of the pod sandbox's image.
    public let pause: String
}

/// Which companions go with which Kubernetes.
///
/// - etcd: the newest patch of 3.5 below Kubernetes 1.34, the newest of 3.6 from there on. Members promoted from learners turn
///   back into learners under 3.6 when they come from a release older than 3.5.26, and our clusters promote learners. Kubernetes 1.20 and
///   1.21 keep the newest 3.4.
/// - pause: what `kubeadm config images list` names (`cmd/kubeadm/app/constants/constants.go`).
/// - containerd: by the "Kubernetes Support" table of its RELEASES.md: up to 1.25 kubelets speak CRI v1alpha2, which 1.6 and
///   1.7 still serve; from 1.33 on the newest release with long-term support serves all.
/// - runc and CNI plugins: those that the release of containerd is built and tested with (`script/setup/runc-version`; its
///   `script/setup/cni-plugins-version`, or go.mod where there is no such file).
/// - crictl: the release of the same minor.
public enum ReleaseTable {
    /// The minor releases of Kubernetes 1 that the table has.
    public static let minors = 20...36

    /// One for all releases: it speaks version 1 of kubelet's protocol for credential providers, and never asks the API.
    public static let ecrCredentialProvider = NodeBinary(.ecrCredentialProvider, "1.36.2", "ecr-credential-provider")

    /// Throws `.usage` for a release that the table does not have.
    public static func companions(of version: KubernetesVersion) throws -> Companions {
        guard version.major == 1, let etcd = etcds.first(where: { $0.minors.contains(version.minor) }), let pause = pauses[version.minor],
            let runtime = runtimes.first(where: { $0.minors.contains(version.minor) })
        else {
            throw SlipwayError(
                .usage, doing: "choosing what goes with Kubernetes \(version)", cause: "this release is not in the table of releases",
                hint: "known are 1.\(minors.lowerBound) to 1.\(minors.upperBound)")
        }
        return Companions(
            etcd: etcd.version, containerd: runtime.containerd, runc: runtime.runc, cniPlugins: runtime.cniPlugins,
            crictl: "1.\(version.minor).0", pause: pause)
    }

    private static let etcds: [(minors: ClosedRange<Int>, version: String)] = [
        (20...21, "3.4.45"), (22...33, "3.5.33"), (34...36, "3.6.14"),
    ]

    private static let pauses = [
        20: "3.2", 21: "3.4.1", 22: "3.5", 23: "3.6", 24: "3.7", 25: "3.8", 26: "3.9", 27: "3.9", 28: "3.9", 29: "3.9", 30: "3.9",
        31: "3.10", 32: "3.10", 33: "3.10", 34: "3.10.1", 35: "3.10.1", 36: "3.10.2",
    ]

    private struct Runtime {
        let minors: ClosedRange<Int>
        let containerd: String
        let runc: String
        let cniPlugins: String
    }

    private static let runtimes = [
        Runtime(minors: 20...25, containerd: "1.6.39", runc: "1.3.0", cniPlugins: "1.1.1"),
        Runtime(minors: 26...32, containerd: "1.7.34", runc: "1.3.6", cniPlugins: "1.9.0"),
        Runtime(minors: 33...36, containerd: "2.3.8", runc: "1.4.3", cniPlugins: "1.9.1"),
    ]
}
