public import ClusterModel
import Foundation

/// Turns the text of a chart or of manifests into objects.
///
/// A command may render an entry several times, and large CRDs take seconds to parse, so each document is parsed only once.
public actor ManifestRenderer {
    /// The limit for the text of one entry, six times the largest common chart.
    public static let maximumBytes = 32 << 20

    /// The YAML of two renderings.
    public struct Output: Sendable {
        let first: String
        let second: String
        let sha256: String?
        /// A rendered chart's text as an upgrade, which is empty if that fails, and what its templates ask of a cluster.
        public var upgrade: (text: String, gaps: StoredObjects.Gaps)?
        /// The chart of a Helm release, and the text of its `crds` folder.
        public var release: (chart: StoredObjects.Chart, definitions: String)?

        public init(first: String, second: String, sha256: String? = nil) {
            self.first = first
            self.second = second
            self.sha256 = sha256
        }
    }

    private let name: String
    private let produce: @Sendable (RenderRequest) async throws -> Output
    private var results: [RenderRequest: RenderedObjects] = [:]
    private var documents: [String: RenderedObjects] = [:]

    public init(of name: String, produce: @escaping @Sendable (RenderRequest) async throws -> Output) {
        self.name = name
        self.produce = produce
    }

    /// Creates a renderer for `objects(in:for:)` alone.
    package init(of name: String) { self.init(of: name) { _ in Output(first: "", second: "") } }

    public func render(_ request: RenderRequest) async throws -> RenderedObjects {
        if let known = results[request] { return known }
        let output = try await produce(request)
        var result = try objects(in: output.first, for: request)
        if let (chart, text) = output.release {
            let definitions = try objects(in: text, for: request)
            result.chart = chart
            result.schemas = definitions.schemas
            result.ignoredHooks = []
            result.chart?.definitions = definitions.outline
            // Helm renders the objects again, with the cluster's facts.
            result.outline = result.outline.map { $0.isDefinition ? $0 : AddonRecord.Reference($0).object }
        } else {
            result.secondOutline = try output.second == output.first ? result.outline : objects(in: output.second, for: request).outline
        }
        if let (text, gaps) = output.upgrade {
            let upgraded = text == output.first ? result.outline : (try? objects(in: text, for: request).outline) ?? []
            let hooks = result.uninstallHooks
            let differs = Self.differs(upgraded, from: result)
            result.gaps = gaps
            result.gaps?.uninstallHooks = hooks
            result.gaps?.differsInUpgrades = differs
        }
        result.sha256 = output.sha256
        results[request] = result
        return result
    }

    package func objects(in text: String, for request: RenderRequest) throws -> RenderedObjects {
        var all = RenderedObjects()
        // Directives and aliases across documents parse only with the whole text.
        let parts = try (try? KubernetesText.pieces(text).map { try parsed($0.text) }) ?? [parsed(text)]
        for part in parts {
            all.outline += part.outline
            all.schemas.merge(part.schemas) { $1 }
            all.ignoredHooks += part.ignoredHooks
            all.uninstallHooks += part.uninstallHooks
        }
        if let namespace = request.namespace {
            let custom = Set(request.clusterScopedKinds + DefinedKind.clusterScoped(among: DefinedKind.all(in: all.outline)))
            all.outline = all.outline.map { Self.placed($0, in: namespace, clusterScoped: custom) }
        }
        var seen: Set<JSONValue> = []
        all.outline = all.outline.filter { seen.insert($0).inserted }
        return all
    }

    private func parsed(_ text: String) throws -> RenderedObjects {
        if let known = documents[text] { return known }
        let found: [KubernetesText.Document]
        do {
            found = try Manifests.flattened(text)
        } catch {
            throw SlipwayError(
                .invalidSpec, at: Address(.addon, name), doing: "reading the rendered objects", cause: error.message, hint: error.suggestion
            )
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var result = RenderedObjects()
        for var object in found.map(\.value) {
            guard !Manifests.isSkippedHook(object) else {
                guard ["Job", "Pod"].contains(object["kind"]?.text) else { continue }
                result.ignoredHooks.append(object.objectTitle)
                let isForUninstall = object["metadata"]?["annotations"]?["helm.sh/hook"]?.text?.contains("-delete") == true
                if isForUninstall { result.uninstallHooks.append(object.objectTitle) }
                continue
            }
            if object.isDefinition, let versions = object["spec"]?["versions"], let name = object["metadata"]?["name"]?.text {
                result.schemas[name] = String(decoding: try encoder.encode(versions), as: UTF8.self)
                let names = versions.elements.map { JSONValue.object($0.members.filter { ["name", "served"].contains($0.key) }) }
                object = object.setting("versions", of: "spec", to: .array(names))
            }
            result.outline.append(Self.withoutStringData(object).withWholeNumbers)
        }
        documents[text] = result
        return result
    }

    /// Returns whether the objects of an upgrade differ from those of an installation in more than their random data.
    private static func differs(_ upgraded: [JSONValue], from installed: RenderedObjects) -> Bool {
        func applied(_ objects: [JSONValue]) -> [AddonRecord.Reference: JSONValue] {
            Dictionary(objects.filter { ChartHook($0)?.isFor(upgrade: true) != false }.map { (AddonRecord.Reference($0), $0) }) { $1 }
        }
        let first = applied(installed.outline)
        let second = applied(installed.secondOutline)
        let third = applied(upgraded)
        return first.count != third.count
            || first.contains { key, object in
                guard let again = second[key] else { return false }
                return !object.changedPaths(since: third[key] ?? [:]).isSubset(of: object.changedPaths(since: again))
            }
    }

    /// Moves a Secret's `stringData` to `data`, because server-side apply never removes a key that was written as `stringData`.
    private static func withoutStringData(_ object: JSONValue) -> JSONValue {
        guard object["kind"] == "Secret", let texts = object["stringData"]?.members else { return object }
        var members = object.members
        members["stringData"] = nil
        var result = JSONValue.object(members)
        for (key, value) in texts {
            // The API reports a value that isn't a string.
            let encoded: JSONValue? = value.text.map { JSONValue.string($0.base64Encoded) }
            result = result.setting(key, of: encoded == nil ? "stringData" : "data", to: encoded ?? value)
        }
        return result
    }

    private static func placed(_ object: JSONValue, in namespace: String, clusterScoped custom: Set<String>) -> JSONValue {
        let reference = AddonRecord.Reference(object)
        let isClusterScoped =
            reference.isCustom ? custom.contains("\(reference.group)/\(reference.kind)") : clusterScopedKinds.contains(reference.kind)
        if isClusterScoped { return object.setting("namespace", of: "metadata", to: nil) }
        return reference.namespace.isEmpty ? object.setting("namespace", of: "metadata", to: .string(namespace)) : object
    }

    /// A kind that is missing here gets a namespace, which the API ignores.
    private static let clusterScopedKinds: Set<String> = [
        "APIService", "CSIDriver", "ClusterRole", "ClusterRoleBinding", "ClusterTrustBundle", "CustomResourceDefinition", "DeviceClass",
        "FlowSchema", "IngressClass", "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding", "MutatingWebhookConfiguration",
        "Namespace", "PersistentVolume", "PodSecurityPolicy", "PriorityClass", "PriorityLevelConfiguration", "RuntimeClass",
        "ServiceCIDR", "StorageClass", "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration",
        "VolumeAttributesClass",
    ]
}
