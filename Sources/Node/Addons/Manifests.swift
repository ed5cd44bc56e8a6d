public import ClusterModel

/// Kubernetes objects as people write them for kubectl.
public enum Manifests {
    /// Why a text is not taken.
    public struct Problem: Sendable, Equatable {
        public var message: String
        public var suggestion: String?
        /// Of the text, from 1.
        public var line: Int?
        /// Whether the API takes the object all the same.
        public var isDoubt = false
    }

    /// All objects of a text, those of a `List` one by one.
    static func documents(yaml text: String) throws -> [JSONValue] { try objects(text).map(\.value) }

    private static func objects(_ text: String) throws(YAMLProblem) -> [KubernetesText.Document] {
        let all = try KubernetesText.documents(text).filter { $0.value != .null }.flatMap { document -> [KubernetesText.Document] in
            let isList = document.value["kind"]?.text?.hasSuffix("List") == true
            let items = isList ? document.value["items"]?.elements : nil
            return items?.enumerated().map { index, item in
                KubernetesText.Document(value: item, line: document.itemLines.dropFirst(index).first ?? document.line)
            } ?? [document]
        }.filter { !isForAnotherTime($0.value) }
        // Files that are to stand alone each bring their namespace. The same thing said again is no contradiction.
        var said: [AddonNote.Reference: JSONValue] = [:]
        return all.filter { said.updateValue($0.value, forKey: AddonNote.Reference($0.value)) != $0.value }
    }

    /// Charts have jobs that uninstall what they installed, and pods that test it. Helm starts them when it is told to.
    private static func isForAnotherTime(_ object: JSONValue) -> Bool {
        guard let hooks = object["metadata"]?["annotations"]?["helm.sh/hook"]?.text else { return false }
        return !hooks.split(separator: ",").contains { $0.hasSuffix("-install") || $0.hasSuffix("-upgrade") }
    }

    /// Names of the objects of Slipway's own add-ons.
    private static let ofAddons: [(addon: Addon, objects: [AddonNote.Reference])] = {
        let network = NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR)
        let input = AddonInput(version: SupportedVersions.example, network: network, workers: 1, resolvesOutside: true)
        return Addon.all.map { ($0, ((try? $0.objects(input)) ?? []).map { AddonNote.Reference($0).identity }) }
    }()

    /// The objects of the add-ons that a cluster has, or could have where its spec does not say which, with the add-ons' names.
    public static func owners(in spec: ClusterSpec) -> [AddonNote.Reference: String] {
        var owners: [AddonNote.Reference: String] = [:]
        for (addon, objects) in ofAddons where addon.fits(spec.cloud.provider.traits) {
            guard spec.addons?.contains(where: { $0.name == addon.name }) ?? true else { continue }
            for object in objects { owners[object] = addon.name }
        }
        return owners
    }

    /// The add-ons whose pods a spec's own manifests bring.
    public static func replacedAddons(in spec: ClusterSpec) -> Set<String> {
        let owners = owners(in: spec)
        let brought = (spec.manifests ?? []).flatMap { (try? documents(yaml: $0.content)) ?? [] }
        return Set(
            brought.filter { ["Deployment", "DaemonSet"].contains($0["kind"]?.text) }.compactMap {
                owners[AddonNote.Reference($0).identity]
            })
    }

    /// What is wrong with a text of the user's own; none when the API can be asked to take it.
    /// - Parameter owners: the objects of texts before it, with their names. Its own are added.
    public static func problems(_ text: String, of name: String, owners: inout [AddonNote.Reference: String]) -> [Problem] {
        let objects: [KubernetesText.Document]
        do {
            objects = try self.objects(text)
        } catch {
            return [Problem(message: error.message, suggestion: error.suggestion, line: error.line)]
        }
        guard !objects.isEmpty else { return [Problem(message: "there is no object in it")] }
        var problems: [Problem] = []
        for (index, object) in objects.enumerated() {
            guard var problem = problem(object.value, number: index + 1, of: name, owners: &owners) else { continue }
            problem.line = object.line
            problems.append(problem)
        }
        return problems
    }

    private static func problem(
        _ object: JSONValue, number: Int, of name: String, owners: inout [AddonNote.Reference: String]
    ) -> Problem? {
        for path in [["apiVersion"], ["kind"], ["metadata", "name"]]
        where path.reduce(Optional(object), { $0?[$1] })?.text?.isEmpty != false {
            return Problem(message: "object \(number) has no \(path.joined(separator: "."))")
        }
        let reference = AddonNote.Reference(object)
        if let problem = unreachable(reference, number: number) { return problem }
        if reference.kind == "Secret", [object["data"], object["stringData"]].contains(where: { $0?.members.isEmpty == false }) {
            return Problem(
                message: "\(reference.title) holds secret data, which does not belong in a spec",
                suggestion: "take it out, and bring it to the cluster by kubectl apply")
        }
        guard let owner = owners.updateValue(name, forKey: reference.identity) else { return quoteless(object, reference) }
        if owner == name { return Problem(message: "\(reference.title) is there twice") }
        let isAddon = Addon.isOwn(owner)
        // Once is enough.
        if isAddon { owners = owners.filter { $0.value != owner } }
        return Problem(
            message: "\(reference.title) is in \(isAddon ? "the add-on " : "")\(owner), too",
            suggestion: isAddon ? "leave \(owner) out of addons, or the object out of here" : "leave it in one of them", isDoubt: isAddon)
    }
}

extension Manifests {
    /// What no path of the API can name. Found later, it would stop every plan of a spec that is stored by then.
    private static func unreachable(_ reference: AddonNote.Reference, number: Int) -> Problem? {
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

    /// A number or a truth value where Kubernetes takes text alone, as `version: 1.20` in labels.
    private static func quoteless(_ object: JSONValue, _ reference: AddonNote.Reference) -> Problem? {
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
                    suggestion: "put it in quotes", isDoubt: true)
            }
        }
        return nil
    }
}

extension AddonNote.Reference {
    /// The same for all that name one object: of any version of its kind, and with or without the namespace that is meant by none.
    var identity: Self {
        var identity = self
        identity.apiVersion = apiVersion.contains("/") ? String(apiVersion.prefix { $0 != "/" }) : ""
        if namespace == "default" { identity.namespace = "" }
        return identity
    }
}

extension Addon {
    /// What the spec itself holds. Its images come from registries.
    init(_ manifest: ManifestSpec) {
        self.init(name: manifest.name, images: { _ in [] }, manifests: { _ in manifest.content })
    }
}
