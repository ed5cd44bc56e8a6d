extension ClusterSpec {
    /// The secret files of `nodeDefaults`, the control plane and the pools.
    public var secretFiles: [FileSpec] {
        ([nodeDefaults?.files, controlPlane.files] + pools.map(\.files)).flatMap { $0 ?? [] }.filter(\.isSecret)
    }

    /// The content that secret files and stored manifests carry for the secrets, by version. Their versions differ in length.
    public var secretContents: [String: Secret] {
        secretFiles.reduce(into: manifestContents) { contents, file in
            if let version = file.secretVersion, let content = file.secretContent { contents[version] = content }
        }
    }

    /// Calls `change` for each secret file, with a text that identifies its place in the spec.
    public mutating func changeSecretFiles(_ change: (_ place: String, inout FileSpec) -> Void) {
        func changed(_ files: [FileSpec]?, of owner: String) -> [FileSpec]? {
            files?.map { file in
                var file = file
                if file.isSecret { change("\(owner) \(file.path)", &file) }
                return file
            }
        }
        let common = changed(nodeDefaults?.files, of: "nodeDefaults")
        nodeDefaults?.files = common
        controlPlane.files = changed(controlPlane.files, of: "controlPlane")
        for (index, pool) in pools.enumerated() { pools[index].files = changed(pool.files, of: "pools.\(pool.name)") }
    }

    /// Gives each secret file that has neither content nor a version the version that it has in `stored`.
    public mutating func keepSecretFiles(of stored: ClusterSpec) {
        var stored = stored
        var versions = [String: String]()
        stored.changeSecretFiles { place, file in versions[place] = file.secretVersion }
        changeSecretFiles { place, file in
            if file.secretContent == nil { file.secretVersion = file.secretVersion ?? versions[place] }
        }
    }
}

extension Cluster {
    /// Returns the spec with the content of its secret files and stored manifests, which encoding leaves out.
    public func attaching(secretContents contents: [String: Secret]) -> Cluster {
        var cluster = self
        cluster.spec.changeSecretFiles { _, file in file.secretContent = file.secretVersion.flatMap { contents[$0] } }
        var entries = spec.entries
        for index in entries.indices { entries[index].secretContent = entries[index].storedVersion.flatMap { contents[$0] } }
        cluster.spec.replaceEntries(with: entries)
        return cluster
    }
}
