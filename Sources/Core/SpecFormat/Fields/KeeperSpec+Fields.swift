import ClusterModel

extension KeeperSpec {
    static let fields: [SpecField<KeeperSpec>] = [
        SpecField(
            "package", \.package, .text,
            "Slipway's tarball or Debian package: a URL, or a path on the control plane machines. Default: the Slipway that applies the spec."
        ),
        SpecField("sha256", \.sha256, .text(like: "^[0-9a-f]{64}$"), "The package's digest."),
        SpecField("store", \.store, .text, required: "store: s3://BUCKET/PREFIX", "The cluster's state store, which must be in a bucket."),
        SpecField("kmsKey", \.kmsKey, .text, "On AWS: the ARN of the KMS key that encrypts the cluster's secrets."),
        SpecField(
            "exposeMetrics", \.exposeMetrics, .flag, "Whether the cluster can reach the keeper's metrics, at port \(NodePorts.keeper)."),
    ]
}

extension RepairSpec {
    static let fields: [SpecField<RepairSpec>] = [
        SpecField("wait", \.wait, .duration, "How long a node may be down before its machine is replaced. Default: \(RepairSpec().wait)."),
        SpecField(
            "maxPerHour", \.maxPerHour, .integer(from: 1),
            "The most running machines that are replaced in an hour. Default: \(RepairSpec().maxPerHour)."),
        SpecField(
            "maxUnhealthyPercent", \.maxUnhealthyPercent, .integer(from: 0),
            "Repairs of a pool are held while more of it is down. Default: \(RepairSpec().maxUnhealthyPercent)."),
        SpecField("controlPlane", \.controlPlane, .flag, "Whether a failed control plane machine is repaired. Default: false."),
    ]
}

extension FieldPath {
    static let keeper = spec.field("keeper")
    static let repair = spec.field("repair")
}
