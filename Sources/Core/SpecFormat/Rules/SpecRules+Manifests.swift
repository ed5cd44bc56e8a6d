import Addons
import ClusterModel

/// Kubernetes objects of the user's own.
extension SpecRules {
    mutating func checkManifests() {
        guard let manifests = spec.manifests, !manifests.isEmpty else { return }
        var seen: Set<String> = []
        var owners = Manifests.owners(in: spec)
        var size = 0
        for (index, manifest) in manifests.enumerated() {
            let path = FieldPath.manifests.index(index)
            if let problem = SpecName.problem(manifest.name, what: "a name for manifests") {
                error(path.field("name"), problem)
            } else if Addon.isReserved(manifest.name) {
                error(path.field("name"), "\(TerminalText.quoted(manifest.name)) is a name of Slipway's own", "choose another one")
            } else if !seen.insert(manifest.name).inserted {
                error(path.field("name"), "the manifests \(TerminalText.quoted(manifest.name)) are named twice", "name each once")
            }
            size += manifest.content.utf8.count
            let place = isWritten(path.field("files")) ? path.field("files") : path.field("content")
            if manifest.content.isEmpty {
                error(
                    path, "there are no objects",
                    "name files, write the objects after 'content: |', or take a known name: \(PublishedManifests.names.joined(separator: ", "))"
                )
                continue
            }
            for problem in Manifests.problems(manifest.content, of: manifest.name, owners: &owners) {
                add(
                    Finding(
                        severity: problem.isDoubt ? .warning : .error, path: place, message: problem.message,
                        suggestion: problem.suggestion, hidesSource: true, textLine: problem.line))
            }
        }
        if size > Self.manifestBytes {
            error(
                .manifests, "the objects have \(size >> 10) KiB in all; a cluster's state takes \(Self.manifestBytes >> 10)",
                "bring the large ones to the cluster by kubectl apply")
        }
    }

    /// Every change of a cluster writes its state, and they are part of it.
    private static let manifestBytes = 3 << 20
}
