import Addons
import ClusterModel

/// Explains where a rendered chart depends on something that only Helm can give it.
struct RenderingGaps {
    private static let remedy = "to let Helm install it, move it to helmReleases"

    private let objects: StoredObjects
    private var name: String { objects.inputs.name }

    init(of objects: StoredObjects) { self.objects = objects }

    /// - Parameter isUnfinished: whether the last attempt to apply the chart failed.
    func notes(isUnfinished: Bool) -> [Advice] {
        var notes: [Advice] = []
        if !objects.ignoredHooks.isEmpty {
            notes.append("\(name): hooks for tests, rollbacks and uninstalling never run: \(objects.ignoredHooks.joined(separator: ", ")).")
        }
        if objects.gaps?.usesLookup == true { notes.append("\(name): the chart uses lookup, which finds nothing here; \(Self.remedy).") }
        if isUnfinished, objects.inputs.settings.chart != nil {
            notes.append("\(name): this waits for its pods again; to go on without them, move it to helmReleases, with wait: false.")
        }
        return notes
    }

    /// - Parameter version: the control plane's release, if it isn't the spec's yet.
    func warnings(onApplyingFor version: KubernetesVersion?, after record: AddonRecord?, in cluster: any ClusterAccess) async throws
        -> [Advice]
    {
        guard let gaps = objects.gaps else { return [] }
        var problems: [String] = []
        if gaps.differsInUpgrades, record?.wasInstalled == true {
            problems.append("the chart has other objects or hooks for an upgrade, but is always rendered as an installation")
        }
        let present = try await gaps.absentAPIs.concurrentMap { api -> String? in
            let parts = api.split(separator: "/")
            let kinds = try? await cluster.get(path: "/apis/\(parts.prefix(2).joined(separator: "/"))")?["resources"]?.elements
            return kinds?.contains { parts.count < 3 || $0["kind"]?.text == String(parts[2]) } == true ? api : nil
        }.compactMap(\.self)
        if !present.isEmpty {
            problems.append("the chart tests for \(present.joined(separator: ", ")), which the cluster has, but is rendered without it")
        }
        let rendered = objects.inputs.request.kubernetesVersion
        if let version, KubernetesVersion(text: rendered).map({ $0.minor > version.minor }) == true {
            problems.append("the chart is rendered for Kubernetes \(rendered), but applied while the control plane has \(version)")
        }
        return problems.map { "\(name): \($0); \(Self.remedy)" }
    }

    var warningsOnRemoval: [Advice] {
        // Earlier releases didn't store which of the hooks are for uninstalling.
        let hooks = objects.gaps?.uninstallHooks ?? objects.ignoredHooks
        guard !hooks.isEmpty else { return [] }
        return [
            "\(name): Helm might run these hooks to uninstall it, and Slipway doesn't: \(hooks.joined(separator: ", ")); \(Self.remedy) first"
        ]
    }
}
