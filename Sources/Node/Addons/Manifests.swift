public import ClusterModel

/// Parses and validates user-written Kubernetes manifests.
public enum Manifests {
    /// A problem in a manifest.
    public struct Problem: Sendable, Equatable {
        public var message: String
        public var suggestion: Advice?
        /// The 1-based line number.
        public var line: Int?
        /// Whether this is only a warning, because the API may still accept the object.
        public var isWarning = false
    }

    /// Returns all objects in a text, with the items of a `List` flattened.
    static func documents(yaml text: String) throws -> [JSONValue] { try objects(text).map(\.value) }

    /// Returns whether the text has a Secret with data. Returns false for invalid YAML.
    public static func hasSecretData(_ text: String) -> Bool {
        text.contains("Secret") && ((try? documents(yaml: text)) ?? []).contains(where: isSecretWithData)
    }

    private static func isSecretWithData(_ object: JSONValue) -> Bool {
        object["kind"] == "Secret" && [object["data"], object["stringData"]].contains { $0?.members.isEmpty == false }
    }

    /// Returns an entry's objects. For a stored entry, that is the outline, if it was loaded.
    public static func outline(of manifest: ManifestSpec) -> [JSONValue] {
        manifest.objects?.outline ?? (try? documents(yaml: manifest.content)) ?? []
    }

    /// Parsing more takes minutes. The largest common chart has a fortieth of this.
    private static let maximumValues = 250_000

    /// Returns the mappings in a file with a chart's values.
    /// - Throws: `.invalidSpec`, without quoting the text.
    public static func values(yaml text: String) throws -> [JSONValue] {
        func refusal(_ cause: String, line: Int?, _ hint: Advice? = nil) -> SlipwayError {
            SlipwayError(.invalidSpec, doing: "reading a chart's values", cause: cause + (line.map { ", on line \($0)" } ?? ""), hint: hint)
        }
        guard text.utf8.count(where: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: ",") }) <= maximumValues else {
            throw refusal("it has more than \(maximumValues) lines or items", line: nil, "put large data into the chart's own files")
        }
        let documents: [KubernetesText.Document]
        do {
            documents = try KubernetesText.documents(text).filter { $0.value != .null }
        } catch {
            throw refusal(error.message, line: error.line, error.suggestion)
        }
        if let line = documents.compactMap(\.lostValueLine).min() {
            throw refusal(YAMLNodes.lostValueProblem, line: line, YAMLNodes.lostValueAdvice)
        }
        if let other = documents.first(where: { $0.value != .object($0.value.members) }) {
            throw refusal("values are a mapping", line: other.line)
        }
        return documents.map(\.value)
    }

    /// Like `documents(yaml:)`, but with the hooks that never run, and with duplicates.
    static func flattened(_ text: String) throws(YAMLProblem) -> [KubernetesText.Document] {
        try KubernetesText.documents(text).filter { $0.value != .null }.flatMap { document -> [KubernetesText.Document] in
            let isList = document.value["kind"]?.text?.hasSuffix("List") == true
            let items = isList ? document.value["items"]?.elements : nil
            return items?.enumerated().map { index, item in
                KubernetesText.Document(
                    value: item, line: document.itemLines.dropFirst(index).first ?? document.line, lostValueLine: document.lostValueLine)
            } ?? [document]
        }
    }

    private static func objects(_ text: String) throws(YAMLProblem) -> [KubernetesText.Document] {
        let all = try flattened(text).filter { !isSkippedHook($0.value) }
        // Standalone files each declare their namespace, so identical duplicates aren't conflicts.
        var seen: [AddonRecord.Reference: JSONValue] = [:]
        return all.filter { seen.updateValue($0.value, forKey: AddonRecord.Reference($0.value)) != $0.value }
    }

    /// Returns whether the object is a Helm hook that doesn't run on install or upgrade, such as an uninstall job or a test pod.
    static func isSkippedHook(_ object: JSONValue) -> Bool {
        guard let hooks = object["metadata"]?["annotations"]?["helm.sh/hook"]?.text else { return false }
        return !hooks.split(separator: ",").contains { $0.hasSuffix("-install") || $0.hasSuffix("-upgrade") }
    }

    /// References to the objects of each built-in add-on.
    private static let builtInObjects: [(addon: Addon, objects: [AddonRecord.Reference])] = {
        let network = NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR)
        let input = AddonInput(version: SupportedVersions.example, network: network, workers: 1, resolvesOutside: true)
        return Addon.all.map { ($0, ((try? $0.objects(input)) ?? []).map { AddonRecord.Reference($0).identity }) }
    }()

    /// Maps the objects of the spec's built-in add-ons to the add-ons' names. Without an `addons` list, all default ones count.
    public static func owners(in spec: ClusterSpec) -> [AddonRecord.Reference: String] {
        // Hosts once had no storage add-on, so their specs may bring the same provisioner.
        let yieldsStorage = spec.hasDefaultAddons && spec.cloud.provider.traits.usesExistingHosts
        return possibleOwners(in: spec).filter { !yieldsStorage || $0.value != Addon.storage.name }
    }

    private static func possibleOwners(in spec: ClusterSpec) -> [AddonRecord.Reference: String] {
        var owners: [AddonRecord.Reference: String] = [:]
        for (addon, objects) in builtInObjects where addon.fits(spec.cloud.provider.traits) && addon.isConfigured(in: spec) {
            guard spec.hasDefaultAddons && Addon.isDefault(addon.name) || spec.lists(addon: addon.name) else { continue }
            for object in objects { owners[object] = addon.name }
        }
        return owners
    }

    /// Returns the built-in add-ons whose workloads the spec's own manifests or Helm releases replace.
    public static func replacedAddons(in spec: ClusterSpec) -> Set<String> {
        let owners = possibleOwners(in: spec)
        let brought = spec.entries.flatMap { outline(of: $0) }
        return Set(
            brought.filter { ["Deployment", "DaemonSet"].contains($0["kind"]?.text) }.compactMap {
                owners[AddonRecord.Reference($0).identity]
            })
    }

    /// Validates a user's manifest. An empty result means that it can be sent to the API.
    /// - Parameters:
    ///   - owners: The objects of earlier manifests, mapped to those manifests' names. This manifest's objects are added.
    ///   - isStored: Whether the text is kept with the secrets instead of in the spec.
    public static func problems(
        _ text: String, of name: String, owners: inout [AddonRecord.Reference: String], isStored: Bool = false
    ) -> [Problem] {
        let objects: [KubernetesText.Document]
        do {
            objects = try self.objects(text)
        } catch {
            return [Problem(message: error.message, suggestion: error.suggestion, line: error.line)]
        }
        guard !objects.isEmpty else { return [Problem(message: "the manifest contains no objects")] }
        var problems: [Problem] = []
        for (index, object) in objects.enumerated() {
            guard var problem = problem(object.value, number: index + 1, of: name, owners: &owners, isStored: isStored) else { continue }
            problem.line = object.line
            problems.append(problem)
        }
        for line in Set(objects.compactMap(\.lostValueLine)).sorted() {
            // Other objects may have an empty anchor on purpose.
            let isInSecret = objects.contains { $0.lostValueLine == line && $0.value["kind"] == "Secret" }
            problems.append(
                Problem(message: YAMLNodes.lostValueProblem, suggestion: YAMLNodes.lostValueAdvice, line: line, isWarning: !isInSecret))
        }
        // A lookalike of a space hides a key, which shows only as a missing field.
        if let index = problems.firstIndex(where: { $0.suggestion == nil }), let start = problems[index].line {
            let end = objects.first { $0.line > start }?.line ?? .max
            let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).prefix(end - 1).dropFirst(start - 1)
            if let found = PastedCharacter.afterKey(in: lines) {
                problems[index].line = start + found.line - 1
                problems[index].suggestion = found.character.advice
            }
        }
        return problems
    }

    /// Validates the objects of all entries together, once the stored ones are rendered.
    /// - Throws: `.invalidSpec` for the first error.
    public static func checkRendered(_ manifests: [ManifestSpec]) throws {
        var owners: [AddonRecord.Reference: String] = [:]
        // The spec's rules have reported on the other entries, so those only claim their objects.
        for manifest in manifests where !manifest.isStored {
            for object in outline(of: manifest) { owners[AddonRecord.Reference(object).identity] = manifest.name }
        }
        var definitions: [JSONValue: String] = [:]
        for manifest in manifests {
            guard let objects = manifest.objects?.outline else { continue }
            var problems = objects.isEmpty ? [Problem(message: "there are no objects", suggestion: "check the chart's values")] : []
            for (index, object) in objects.enumerated() {
                // Two entries of one chart share its CRDs.
                if object.isDefinition, let schemas = manifest.objects?.schemas[object["metadata"]?["name"]?.text ?? ""],
                    definitions.updateValue(schemas, forKey: object) == schemas
                {
                    continue
                }
                guard var problem = problem(object, number: index + 1, of: manifest.name, owners: &owners, isStored: true) else { continue }
                if manifest.settings.chart != nil, object.isDefinition {
                    problem.suggestion = "set crds: skip in one of the entries, or turn the CRDs off in its values"
                } else if manifest.settings.chart != nil, problem.suggestion == nil {
                    problem.suggestion = "Helm may accept that: list the chart in helmReleases"
                }
                problems.append(problem)
            }
            guard let first = problems.first(where: { !$0.isWarning }) else { continue }
            throw SlipwayError(
                .invalidSpec, at: Address(.addon, manifest.name), doing: "checking its objects", cause: first.message,
                hint: first.suggestion)
        }
    }

    private static func problem(
        _ object: JSONValue, number: Int, of name: String, owners: inout [AddonRecord.Reference: String], isStored: Bool
    ) -> Problem? {
        for path in [["apiVersion"], ["kind"], ["metadata", "name"]]
        where path.reduce(Optional(object), { $0?[$1] })?.text?.isEmpty != false {
            return Problem(message: "object \(number) has no \(path.joined(separator: "."))")
        }
        let reference = AddonRecord.Reference(object)
        if let problem = unreachable(reference, number: number) { return problem }
        if let (message, suggestion) = object.secretProblem {
            return Problem(message: "\(reference.title) \(message)", suggestion: suggestion)
        }
        if !isStored, isSecretWithData(object) {
            return Problem(
                message: "\(reference.title) contains secret data, which does not belong in a spec",
                suggestion: "remove it, and create it with kubectl apply instead")
        }
        guard let owner = owners.updateValue(name, forKey: reference.identity) else { return unquotedValueProblem(object, reference) }
        if owner == name { return Problem(message: "\(reference.title) is defined twice") }
        let isAddon = Addon.isOwn(owner)
        // Report only one conflict per add-on.
        if isAddon { owners = owners.filter { $0.value != owner } }
        return Problem(
            message: "\(reference.title) is also defined in \(isAddon ? "the add-on " : "")\(owner)",
            suggestion: isAddon ? "remove \(owner) from addons, or remove this object" : "keep it in only one of them", isWarning: isAddon)
    }
}

extension Manifests {
    /// Rejects names that can't appear in an API path. Once the spec is stored, such a name would fail every plan.
    private static func unreachable(_ reference: AddonRecord.Reference, number: Int) -> Problem? {
        func fits(_ name: String) -> Bool { !["", ".", ".."].contains(name) && !name.contains("/") && !name.contains("%") }
        let parts = reference.apiVersion.split(separator: "/", omittingEmptySubsequences: false).map { String($0) }
        let fields: [(name: String, text: String, isValid: Bool)] = [
            ("apiVersion", reference.apiVersion, parts.count <= 2 && parts.allSatisfy(fits)),
            ("metadata.name", reference.name, fits(reference.name)),
            ("metadata.namespace", reference.namespace, reference.namespace.isEmpty || fits(reference.namespace)),
        ]
        guard let field = fields.first(where: { !$0.isValid }) else { return nil }
        return Problem(message: "object \(number): \(TerminalText.quoted(field.text)) is not a valid \(field.name)")
    }

    /// Reports a number or Boolean where Kubernetes requires a string, such as `version: 1.20` in labels.
    private static func unquotedValueProblem(_ object: JSONValue, _ reference: AddonRecord.Reference) -> Problem? {
        let metadata = object["metadata"]
        var texts: [(String, [String: JSONValue])] = [("metadata", ["namespace": metadata?["namespace"] ?? .null])]
        for key in ["labels", "annotations"] { texts.append(("metadata.\(key)", metadata?[key]?.members ?? [:])) }
        if reference.kind == "ConfigMap" { texts.append(("data", object["data"]?.members ?? [:])) }
        for (path, members) in texts {
            for (key, value) in members.sorted(by: { $0.key < $1.key }) {
                guard value.text == nil, value != .null else { continue }
                return Problem(
                    message:
                        "\(reference.title): \(path).\(TerminalText.clean(key)) is not a string, and Kubernetes accepts nothing else there",
                    suggestion: "put it in quotes", isWarning: true)
            }
        }
        return nil
    }
}

extension AddonRecord.Reference {
    /// The reference normalized for comparison: without the API version, and with the `default` namespace as empty.
    package var identity: Self {
        var identity = self
        identity.apiVersion = apiVersion.contains("/") ? String(apiVersion.prefix { $0 != "/" }) : ""
        if namespace == "default" { identity.namespace = "" }
        return identity
    }
}

extension Addon {
    /// Creates an add-on from a manifest in the spec. Its images are pulled from registries.
    init(_ manifest: ManifestSpec) {
        self.init(name: manifest.name, images: { _ in [] }, manifests: { _ in manifest.content })
        if manifest.isStored { stored = manifest }
    }
}
