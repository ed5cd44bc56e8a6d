import ClusterModel

extension SpecRules {
    /// Every command that needs a key decrypts all of the cluster's secrets.
    private static let maximumSecretBytes = 1 << 20

    /// - Parameter defaults: those that the groups have inherited from.
    mutating func checkSecretFiles(defaults: NodeDefaults?) {
        let common = Set((defaults?.files ?? []).filter(\.isSecret).map(\.path))
        for (group, path) in groups {
            let files = group.files ?? []
            for (index, file) in files.enumerated() {
                let item = path.field("files").index(index)
                if !file.isSecret, common.contains(file.path) {
                    error(
                        item.field("path"),
                        "\(TerminalText.quoted(file.path)) is secret in nodeDefaults, but this entry would be stored unencrypted",
                        "add secret: true", hidesSource: true)
                } else if !file.isSecret, file.secretVersion != nil {
                    error(item.field("secretVersion"), "only a secret file has a version", "add secret: true, or leave secretVersion out")
                } else if file.isSecret, let mode = file.permissions, mode & 0o007 != 0 {
                    error(item.field("mode"), "this mode opens a secret file to every user", "leave it out for \(FileSpec.secretMode)")
                }
            }
            if files.reduce(0, { $0 + ($1.secretContent?.reveal().count ?? 0) }) > Self.maximumSecretBytes {
                error(path.field("files"), "the secret files hold more than 1 MiB", "download large files in setupScript")
            }
        }
    }
}
