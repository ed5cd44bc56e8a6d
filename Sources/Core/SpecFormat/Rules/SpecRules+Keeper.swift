import Addons
import ClusterModel

/// Rules for repairs, autoscaling and the keeper on the control plane machines.
extension SpecRules {
    mutating func checkKeeper() {
        if let repair = spec.repair { checkRepair(repair) }
        checkAutoscalerFlags()
        guard let keeper = spec.keeper else { return }
        guard !cloud.sharesHost else {
            error(.keeper, "local machines cannot repair each other", "leave it out, and run \(slipway: "serve") on their host")
            return
        }
        if let package = keeper.package, !Self.isPackage(package) {
            error(
                .keeper.field("package"), "this is neither a URL nor an absolute path",
                "for example https://example.com/slipway.deb, without a password or a query", hidesSource: true)
        }
        if (keeper.package == nil) != (keeper.sha256 == nil) {
            error(.keeper, "package and sha256 go together", "set both, or leave both out to use the Slipway that applies the spec")
        } else if let digest = keeper.sha256, digest.wholeMatch(of: /[0-9a-f]{64}/) == nil {
            error(.keeper.field("sha256"), "this is not a valid SHA-256 digest", "what sha256sum prints for the package")
        }
        if keeper.folder == nil {
            error(
                .keeper.field("store"), "machines can only share a store in a bucket",
                "s3://BUCKET/PREFIX; \(slipway: "state move") moves a cluster there")
        }
        if cloud.machinesHaveRoles {
            checkKeeperWithRole(keeper)
        } else if keeper.kmsKey != nil {
            error(
                .keeper.field("kmsKey"), "machines of this cloud have no role that could use the key",
                "leave it out, and set SLIPWAY_KMS_KEY in /etc/slipway-keeper/environment")
        }
        if !cloud.credentialVariables.isEmpty { checkKeeperWithToken() }
    }

    /// Slipway gives the keeper only the cloud's token, and a new machine has nothing that was copied by hand. These are warnings, because
    /// an image or a setup script can provide the rest.
    private mutating func checkKeeperWithToken() {
        let environment = "/etc/slipway-keeper/environment"
        let key = "/etc/slipway-keeper/.config/slipway/key"
        let paths: [String] = (spec.controlPlane.files ?? []).map(\.path)
        if !paths.contains(environment) {
            warning(
                .keeper, "the keeper cannot start without the bucket's credentials",
                "add \(environment) to controlPlane.files, with secret: true")
        }
        if !paths.contains(key) {
            warning(.keeper, "the keeper cannot start without the store's key", "add \(key) to controlPlane.files, with secret: true")
        }
        if spec.assets.isFolder {
            warning(.keeper, "the keeper cannot read the folder of assets.source", "official, or a mirror's URL", related: [.assetsSource])
        }
    }

    private mutating func checkRepair(_ repair: RepairSpec) {
        if repair.wait < Seconds(120) { error(.repair.field("wait"), "this is shorter than a reboot may take", "2m or more") }
        if repair.maxPerHour < 1 { error(.repair.field("maxPerHour"), "this allows no repair", "1 or more") }
        if !(0...100).contains(repair.maxUnhealthyPercent) {
            error(.repair.field("maxUnhealthyPercent"), "this is not a percentage", "0 to 100")
        }
        guard repair.controlPlane else { return }
        let path = FieldPath.repair.field("controlPlane")
        if cloud.usesExistingHosts {
            error(path, "keepers don't repair your own hosts", "leave it out", related: [.provider])
        } else if spec.controlPlane.count < 3 {
            error(path, "a single control plane machine leaves no quorum to rejoin", "use three", related: [.controlPlaneCount])
        }
    }

    private mutating func checkAutoscalerFlags() {
        for (index, addon) in (spec.addons ?? []).enumerated() {
            guard let flags = addon.flags else { continue }
            let path = FieldPath.addons.index(index).field("flags")
            guard addon.name == AddonSpec.autoscaler else {
                error(path, "only the add-on \(AddonSpec.autoscaler) has flags", "leave them out")
                continue
            }
            let known = KnownSettings.autoscalerFlags(for: spec.kubernetesVersion)
            for name in flags.keys.sorted() {
                if !known.contains(name) {
                    let near = correctsTypos ? Suggestion.nearest(to: name, among: known) : nil
                    error(
                        path.key(name), "cluster-autoscaler has no flag \(TerminalText.quoted(name))",
                        near.map { "did you mean '\($0)'?" } ?? "for example scale-down-unneeded-time")
                } else if Addon.reservedAutoscalerFlags.contains(name) {
                    error(path.key(name), "\(name) connects the autoscaler to the cluster and its keeper", "leave it out")
                }
            }
        }
    }

    /// Machines with roles are replaceable, so the spec must provide everything that the keeper needs.
    private mutating func checkKeeperWithRole(_ keeper: KeeperSpec) {
        if (keeper.kmsKey ?? "").wholeMatch(of: /arn:aws[a-z-]*:kms:[a-z0-9-]+:[0-9]{12}:key\/[A-Za-z0-9-]+/) == nil {
            error(
                keeper.kmsKey == nil ? .keeper : .keeper.field("kmsKey"), "the keeper needs the ARN of the KMS key of the secrets",
                "kmsKey: arn:aws:kms:REGION:ACCOUNT:key/ID; \(slipway: "state rotate-key --new-kms-key") changes to one")
        }
        if spec.assets.isFolder {
            error(.keeper, "the keeper cannot read the folder of assets.source", "official, or a mirror's URL", related: [.assetsSource])
        }
        // Both levels refuse `hostNetwork`, and other pods need a second hop to reach the metadata service.
        let hidesRole = spec.podSecurity != nil && (spec.controlPlane.metadataHopLimit ?? 1) == 1
        if spec.controlPlane.runsWorkloads, !hidesRole {
            warning(
                .controlPlane.field("taints"), "workloads on the control plane can use the keeper's IAM role to read the cluster's secrets",
                "leave out taints, or set podSecurity: baseline and keep the control plane's metadataHopLimit at 1", related: [.keeper])
        }
    }

    /// Whether the text is a URL or a path, without parts that could hold a secret or that curl would expand as a pattern.
    private static func isPackage(_ text: String) -> Bool {
        text.wholeMatch(of: /(?:https?:\/\/[A-Za-z0-9.:-]+)?\/[A-Za-z0-9._~+%\/-]+/) != nil
    }
}
