package import ClusterModel

/// Compares generated data with what the cluster has. The last rendering doesn't show that: someone may have changed a password since, or
/// the Secret may be older than the entry.
extension StoredObjects {
    /// Returns whether the chart has generated a password or key in a Secret, or in one entry of its data.
    package func hasGeneratedData(in title: String, key: String? = nil) -> Bool {
        generated.contains { field, tokens in
            let isMeant = key.map { field == "\(title) .data.\($0)" } ?? field.hasPrefix("\(title) ")
            return isMeant && tokens.contains { GeneratedData.Kind($0) != .hash }
        }
    }

    /// Returns whether a key of a live Secret has this rendering's value.
    package func hasWritten(_ key: String, of live: JSONValue) -> Bool {
        outline.contains { $0.objectTitle == live.objectTitle && $0["data"]?[key] == live["data"]?[key] }
    }

    /// Returns whether applying a Secret of this rendering would replace the live value of a key with generated data that nobody asked for.
    /// - Parameter renderings: the renderings that may have written the live value.
    package func regenerates(_ key: String, of secret: JSONValue, live: JSONValue, renderings: [StoredObjects]) -> Bool {
        let field = "\(secret.objectTitle) .data.\(key)"
        let tokens = (generated[field] ?? []).filter { GeneratedData.Kind($0) != .hash }
        let current = live["data"]?[key]?.text?.base64Decoded ?? ""
        // Only the rest of the field changes, such as the host in a URL with a password.
        guard !tokens.allSatisfy({ current.contains($0) }) else { return false }
        let own = Set(generated.values.joined())
        return !renderings.contains { old in
            guard old.hasWritten(key, of: live) else { return false }
            let new = inputs.settings
            let before = old.inputs.settings
            let renewsCertificates = new.certificatesRevision ?? 0 > before.certificatesRevision ?? 0
            let lost = (old.generated[field] ?? []).filter { !own.contains($0) }.map(GeneratedData.Kind.init)
            return new.secretsRevision ?? 0 > before.secretsRevision ?? 0
                || lost.allSatisfy { $0 == .hash || $0 == .pem && renewsCertificates }
        }
    }
}
