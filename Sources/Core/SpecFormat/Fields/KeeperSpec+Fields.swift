import ClusterModel

extension KeeperSpec {
    static let fields: [SpecField<KeeperSpec>] = [
        SpecField(
            "package", \.package, .text, required: "package: https://example.com/slipway.deb",
            "Slipway's tarball or Debian package: a URL, or a path on the control plane machines."),
        SpecField("sha256", \.sha256, .text(like: "^[0-9a-f]{64}$"), required: "sha256: DIGEST", "The package's digest."),
        SpecField("store", \.store, .text, required: "store: s3://BUCKET/PREFIX", "The cluster's state store, which must be in a bucket."),
        SpecField("kmsKey", \.kmsKey, .text, "On AWS: the ARN of the KMS key that encrypts the cluster's secrets."),
    ]
}

extension FieldPath {
    static let keeper = spec.field("keeper")
}
