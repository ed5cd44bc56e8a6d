import ClusterModel

/// Rules for the keeper on the control plane machines.
extension SpecRules {
    mutating func checkKeeper() {
        guard let keeper = spec.keeper else { return }
        guard !cloud.sharesHost else {
            error(.keeper, "local machines cannot repair each other", "leave it out, and run slipway serve on their host")
            return
        }
        if !Self.isPackage(keeper.package) {
            error(
                .keeper.field("package"), "this is neither a URL nor an absolute path",
                "for example https://example.com/slipway.deb, without a password or a query", hidesSource: true)
        }
        if keeper.sha256.wholeMatch(of: /[0-9a-f]{64}/) == nil {
            error(.keeper.field("sha256"), "this is not a valid SHA-256 digest", "what sha256sum prints for the package")
        }
        if keeper.folder == nil {
            error(
                .keeper.field("store"), "machines can only share a store in a bucket",
                "s3://BUCKET/PREFIX; slipway state move moves a cluster there")
        }
        if cloud.machinesHaveRoles {
            checkKeeperWithRole(keeper)
        } else if keeper.kmsKey != nil {
            error(
                .keeper.field("kmsKey"), "machines of this cloud have no role that could use the key",
                "leave it out, and set SLIPWAY_KMS_KEY in /etc/slipway-keeper/environment")
        }
    }

    /// Machines with roles are replaceable, so the spec must provide everything that the keeper needs.
    private mutating func checkKeeperWithRole(_ keeper: KeeperSpec) {
        if (keeper.kmsKey ?? "").wholeMatch(of: /arn:aws[a-z-]*:kms:[a-z0-9-]+:[0-9]{12}:key\/[A-Za-z0-9-]+/) == nil {
            error(
                keeper.kmsKey == nil ? .keeper : .keeper.field("kmsKey"), "the keeper needs the ARN of the KMS key of the secrets",
                "kmsKey: arn:aws:kms:REGION:ACCOUNT:key/ID; slipway state rotate-key --new-kms-key changes to one")
        }
        if spec.assets.isFolder {
            error(.keeper, "the keeper cannot read the folder of assets.source", "official, or a mirror's URL", related: [.assetsSource])
        }
    }

    /// Whether the text is a URL or a path, without parts that could hold a secret or that curl would expand as a pattern.
    private static func isPackage(_ text: String) -> Bool {
        text.wholeMatch(of: /(?:https?:\/\/[A-Za-z0-9.:-]+)?\/[A-Za-z0-9._~+%\/-]+/) != nil
    }
}
