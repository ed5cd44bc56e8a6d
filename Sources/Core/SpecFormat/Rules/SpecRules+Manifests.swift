import Addons
import ClusterModel

/// Rules for the user's own Kubernetes objects.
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
                error(path.field("name"), "\(TerminalText.quoted(manifest.name)) is reserved by Slipway", "choose another one")
            } else if spec.lists(addon: manifest.name) {
                error(
                    path.field("name"), "\(TerminalText.quoted(manifest.name)) is also the name of an add-on in the spec",
                    "keep only one of them", related: [.addons])
            } else if !seen.insert(manifest.name).inserted {
                error(path.field("name"), "the manifests \(TerminalText.quoted(manifest.name)) are named twice", "name each once")
            }
            size += manifest.content.utf8.count
            let place = isWritten(path.field("files")) ? path.field("files") : path.field("content")
            if manifest.content.isEmpty {
                error(
                    path, "there are no objects",
                    "name files, write the objects after 'content: |', or use a known name: \(PublishedManifests.names.joined(separator: ", "))"
                )
                continue
            }
            for problem in Manifests.problems(manifest.content, of: manifest.name, owners: &owners) {
                add(
                    Finding(
                        severity: problem.isWarning ? .warning : .error, path: place, message: problem.message,
                        suggestion: problem.suggestion, hidesSource: true, textLine: problem.line))
            }
        }
        if size > Self.manifestBytes {
            error(
                .manifests, "the objects have \(size >> 10) KiB in total; a cluster's state holds at most \(Self.manifestBytes >> 10)",
                "install the large ones with kubectl apply")
        }
    }

    /// The size limit for all manifests. They are part of the state, which is rewritten on every change.
    private static let manifestBytes = 3 << 20
}
