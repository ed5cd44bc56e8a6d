public import ClusterModel

/// The objects of the stored entries of `manifests`.
extension ClusterSecrets {
    public func adding(manifests contents: [String: Secret]) -> ClusterSecrets {
        var secrets = self
        secrets.manifests.merge(contents) { $1 }
        return secrets
    }

    public func keepingManifests(_ versions: Set<String>) -> ClusterSecrets {
        var secrets = self
        secrets.manifests = manifests.filter { versions.contains($0.key) }
        return secrets
    }
}
