import Addons
import ClusterModel

/// Rules for the user's own Kubernetes objects.
extension SpecRules {
    mutating func refuseManifest(named name: String, usedFor purpose: String) {
        guard let index = spec.manifests?.firstIndex(where: { $0.name == name }) else { return }
        error(FieldPath.manifests.index(index).field("name"), "Slipway uses this name for \(purpose)", "choose another name")
    }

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
            checkStorageFields(of: manifest, at: path)
            if manifest.settings.crds == .create {
                error(path.field("crds"), "the CRDs of a rendered chart are either updated or skipped", "list the chart in helmReleases")
            }
            size += manifest.content.utf8.count
            let place = isWritten(path.field("files")) ? path.field("files") : path.field("content")
            if manifest.isStored {
                if manifest.settings.chart == nil, let text = manifest.input?.source { checkStored(text, of: manifest.name, at: place) }
                continue
            }
            if manifest.content.isEmpty {
                error(
                    path, "there are no objects",
                    "name files, write the objects after 'content: |', or use a known name: \(PublishedManifests.names.joined(separator: ", "))"
                )
                continue
            }
            add(Manifests.problems(manifest.content, of: manifest.name, owners: &owners), at: place)
        }
        if size > Self.manifestBytes {
            error(
                .manifests, "the objects have \(size >> 10) KiB in total; a cluster's state holds at most \(Self.manifestBytes >> 10)",
                "install the large ones with kubectl apply")
        }
    }

    mutating func checkHelmReleases() {
        var names = Set((spec.manifests ?? []).map(\.name))
        var owners: [String: String] = [:]
        for (index, release) in (spec.helmReleases ?? []).enumerated() {
            let path = FieldPath.helmReleases.index(index)
            if let problem = SpecName.problem(release.name, what: "a name for a Helm release", maximum: 53) {
                error(path.field("name"), problem)
            } else if !names.insert(release.name).inserted {
                error(path.field("name"), "another entry of helmReleases or manifests has this name", "keep only one, or rename one")
            } else if let other = owners.updateValue(release.name, forKey: release.releaseID) {
                error(path, "the entry \(other) has the same release and namespace", "keep only one of them")
            }
            if release.settings.chart == nil { error(path, "the entry has no chart", "for example, chart: charts/shop") }
            if release.helm.waitForJobs == true, release.helm.wait == false {
                error(path.field("waitForJobs"), "Helm waits for nothing with wait: false", "remove one of the two fields")
            }
            if release.helm.timeout == Seconds(0) {
                error(path.field("timeout"), "Helm needs some time", "to skip waiting, write wait: false")
            }
            checkStorageFields(of: release, at: path)
        }
    }

    mutating func checkAllowedLosses() {
        for (index, title) in (spec.allowDataLoss ?? []).enumerated() where title.firstMatch(of: /^[A-Z][A-Za-z0-9]* \S/) == nil {
            error(FieldPath.allowDataLoss.index(index), "this doesn't name an object", "write it as the plan does, such as Secret shop/db")
        }
    }

    private mutating func checkStorageFields(of manifest: ManifestSpec, at path: FieldPath) {
        let settings = manifest.settings
        if let name = settings.namespace { error(path.field("namespace"), SpecName.problem(name, what: "a namespace", maximum: 63)) }
        if let name = settings.release { error(path.field("release"), SpecName.problem(name, what: "a release name", maximum: 53)) }
        if let (field, problem) = ChartReference.problem(settings) {
            // The URL may have a password.
            error(path.field(field), problem.message, problem.suggestion, hidesSource: true)
        }
    }

    /// Conflicts with other entries are found later, when the objects have their namespaces.
    private mutating func checkStored(_ text: Secret, of name: String, at place: FieldPath) {
        let size = text.reveal().count
        let limit = ManifestRenderer.maximumBytes
        guard size <= limit else {
            return error(place, "the objects have more than \(limit >> 20) MiB", "split them into several entries", hidesSource: true)
        }
        var owners: [AddonRecord.Reference: String] = [:]
        add(Manifests.problems(text.revealText(), of: name, owners: &owners, isStored: true), at: place)
    }

    private mutating func add(_ problems: [Manifests.Problem], at place: FieldPath) {
        for problem in problems {
            add(
                Finding(
                    severity: problem.isWarning ? .warning : .error, path: place, message: problem.message,
                    suggestion: problem.suggestion, hidesSource: true, textLine: problem.line))
        }
    }

    /// The size limit for the manifests in the spec. They are part of the state, which is rewritten on every change.
    static let manifestBytes = 3 << 20
}
