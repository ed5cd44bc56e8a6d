import Addons
import ClusterModel

extension ManifestSpec {
    static let fields = objectFields + chartFields + renderingFields + [versionField]
    static let releaseFields = releaseNameFields + chartFields + helmFields + [versionField]

    private static let objectFields: [SpecField<ManifestSpec>] = [
        SpecField("name", \.name, .name, required: "name: shop", "A name for this set of objects."),
        SpecField(
            "namespace", \.settings.namespace, .name,
            "The namespace of a chart, and of objects that name none. It is created if it is missing. Default: default."),
        SpecField(
            "files", \.files, .lines,
            "Files, folders, kustomizations and charts with Kubernetes objects, or URL#sha256=DIGEST. Read once and kept as `content`. "
                + "Absent, and without content: the published manifests with this name, one of \(Suggestion.choice(PublishedManifests.names))."
        ),
        SpecField("content", \.content, .text, where: { text, _ in !text.isEmpty }, "The objects themselves, as YAML after a |."),
    ]

    private static let renderingFields: [SpecField<ManifestSpec>] = [
        SpecField(
            "crds", \.settings.crds, .choice("policy for CRDs"), "For the chart's crds folder: update, or skip. Default: update."),
        SpecField(
            "certificatesRevision", \.settings.certificatesRevision, .integer(from: 0),
            "Raise it to replace the certificates and keys that the chart generated. Default: 0."),
        SpecField(
            "secretsRevision", \.settings.secretsRevision, .integer(from: 0),
            "Raise it to replace everything that the chart generated, including passwords. Default: 0."),
    ]

    private static let releaseNameFields: [SpecField<ManifestSpec>] = [
        SpecField("name", \.name, .name, required: "name: shop", "A name for this entry."),
        SpecField("namespace", \.settings.namespace, .name, "The release's namespace. It is created if it is missing. Default: default."),
    ]

    private static let helmFields: [SpecField<ManifestSpec>] = [
        SpecField(
            "crds", \.settings.crds, .choice("policy for CRDs"),
            "For the chart's crds folder: create those that are missing, update all, or skip. Default: create."),
        SpecField("wait", \.helm.wait, .flag, "Whether Helm waits until the release's objects are ready. Default: true."),
        SpecField("waitForJobs", \.helm.waitForJobs, .flag, "Whether Helm also waits until its Jobs have succeeded. Default: false."),
        SpecField(
            "timeout", \.helm.timeout, .duration,
            "How long Helm waits for each hook, and for the objects. Default: \(HelmOptions.defaultTimeout)."),
        SpecField(
            "managed", \.helm.managed, .flag, "False lets go of the release: Slipway no longer changes or uninstalls it. Default: true."),
    ]

    private static let chartFields: [SpecField<ManifestSpec>] = [
        SpecField(
            "chart", \.settings.chart, .text,
            "A Helm chart: the path of a folder or archive, URL#sha256=DIGEST, oci://HOST/PATH, or its name in repository."),
        SpecField("repository", \.settings.repository, .text, "The URL of the Helm repository that has the chart."),
        SpecField("version", \.settings.version, .text, "The exact version of a chart from a repository or an OCI registry."),
        SpecField(
            "sha256", \.settings.sha256, hexadecimal(64, "this is not a SHA-256 digest", "write 64 lower-case hexadecimal digits"),
            "The digest of the archive from a repository or an OCI registry. Absent: Slipway records it at the first pull."),
        SpecField("release", \.settings.release, .name, "The chart's release name. Default: name."),
        SpecField("valuesFiles", \.valuesFiles, .lines, "Files with the chart's values. Later ones win."),
        SpecField("values", \.values, .chartValues, "The chart's values, over those of valuesFiles. All values are stored encrypted."),
    ]

    private static let versionField = SpecField<ManifestSpec>(
        "storedVersion", \.storedVersion,
        hexadecimal(pendingVersion.count, "this is not a version that Slipway has assigned", "leave storedVersion out"),
        "The entry's objects and values among the cluster's encrypted secrets. Slipway sets it.")

    /// A few words for a diff.
    var summary: String {
        guard let chart = settings.chart else { return isStored ? "stored objects" : YAMLText.lineCount(content) }
        return TerminalText.clean("chart \(chart)" + (settings.version.map { " \($0)" } ?? ""))
    }

    private static func hexadecimal(_ digits: Int, _ problem: String, _ suggestion: Advice) -> SpecValueFormat<String> {
        .text(
            like: "^[0-9a-f]{\(digits)}$", accepted: { $0.utf8.count == digits && $0.utf8.allSatisfy("0123456789abcdef".utf8.contains) },
            explain: { _ in SpecTextProblem(problem, suggestion) })
    }
}
