import ClusterModel

/// Rules for etcd snapshots and their bucket.
extension SpecRules {
    mutating func checkBackups() {
        guard let backups = spec.backups else { return }
        if backups.every < Seconds(60) {
            error(.backups.field("every"), "snapshots every \(backups.every) would keep etcd busy", "1m or more; 1h is usual")
        }
        if !(1...1000).contains(backups.keep) {
            error(.backups.field("keep"), "a machine cannot keep \(backups.keep) snapshots", "1 to 1000; 24 is usual")
        }
        checkEndpoint(of: backups)
        guard let store = backups.store else { return }
        do throws(S3Folder.Problem) {
            let folder = try S3Folder(store)
            if store.count > 200 {
                self.error(.backups.field("store"), "the URL is too long to be stored in a tag", "at most 200 characters")
            }
            guard !spec.cloud.provider.traits.machinesHaveRoles, backups.endpoint == nil else { return }
            error(
                .backups.field("store"), "outside AWS, machines cannot log in to \(folder.url) without an access key",
                "set backups.endpoint to the URL of its server, then store an access key: \(slipway: "login backups NAME")")
        } catch {
            self.error(.backups.field("store"), error.cause, "a folder of a bucket, for example s3://my-backups/slipway")
        }
    }

    private mutating func checkEndpoint(of backups: BackupSpec) {
        if let login = backups.login, !RegistrySpec.isLogin(login) {
            error(
                .backups.field("login"), "this is not the id of a stored access key",
                "leave it out, and run: \(slipway: "login backups NAME")",
                hidesSource: true)
        }
        guard let endpoint = backups.endpoint else {
            if backups.region != nil { error(.backups.field("region"), "a region applies only to an endpoint", "leave it out") }
            return
        }
        if backups.store == nil {
            error(.backups.field("endpoint"), "there is no bucket to send snapshots to", "store: s3://BUCKET/PREFIX")
        }
        if endpoint.wholeMatch(of: /https?:\/\/[A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]{1,5})?\/?/) == nil {
            error(
                .backups.field("endpoint"), "the endpoint must be a URL with only a host and a port",
                "for example https://s3.example.com or http://192.168.1.5:9000", hidesSource: endpoint.contains("@"))
        }
        if let region = backups.region, region.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9_-]*/) == nil {
            error(.backups.field("region"), "\(TerminalText.quoted(region)) is not a region", "for example \(BackupSpec.defaultRegion)")
        }
    }
}
