public import ClusterModel
import Yams

/// Sets individual fields of a spec, such as `spec.pools[nodes].count=3` or `pools.nodes.count=3`.
public enum SpecEdit {
    /// Returns the content of the file that a value of the form `@FILE` names.
    public typealias FileReader = (_ path: String) throws -> [UInt8]

    /// Returns the spec's YAML with the assignments applied in order. The result isn't validated.
    /// - Throws: `.usage` for a malformed assignment, or a path that doesn't exist.
    public static func apply(_ assignments: [String], to cluster: Cluster, files: FileReader? = nil) throws -> String {
        var root = try nodes(of: cluster)
        let before = Set(unmarkedFiles(in: root))
        // A missing bracket or a stray space turns a secret file's content into a malformed assignment.
        let mayHoldSecret = assignments.contains { $0.contains(".files") }
        for (index, assignment) in assignments.enumerated() {
            let label = mayHoldSecret ? "argument \(index + 1) after the cluster's name" : "'\(assignment)'"
            let (path, text) = try split(assignment, label: label)
            var steps = try components(path)
            if text.hasPrefix("@"), steps.dropLast(2).last == "files", steps.last != "content",
                let item = steps.dropLast().last, item.hasPrefix("/") || Int(item) != nil
            {
                // An error about the value would print the file, which may be a secret.
                throw refuse("'\(path)' can't be read from a file", "to give a file its content, write files[\(item)].content=@FILE")
            }
            let value = try AssignedValue(path: path, field: steps.last ?? "").node(text) { file in
                guard let files else { throw refuse("@\(file) can't be read here", "give the value itself") }
                return try files(file)
            }
            if let first = steps.first, !FieldNames.document.contains(first) { steps.insert("spec", at: 0) }
            root = try setting(root, steps[...], to: value, place: "")
        }
        // A typo in a secret file's path must not publish its content.
        if !cluster.spec.secretFiles.isEmpty, let added = unmarkedFiles(in: root).first(where: { !before.contains($0) }) {
            throw refuse(
                "\(added) would be a new unencrypted file in a cluster that has secret files",
                "check the path, or also set \("\(added).secret=true".shellQuoted) or \("\(added).secret=false".shellQuoted)")
        }
        return try Yams.serialize(node: root, sortKeys: false)
    }

    /// Returns the errors of a changed spec without the lines that show a file's `source`, which may be a secret meant for `content`.
    public static func hidingSources(in found: SpecDiagnostics) -> SpecDiagnostics {
        var found = found
        for (index, diagnostic) in found.diagnostics.enumerated()
        where diagnostic.path.contains(".files[") && diagnostic.path.hasSuffix(".source") {
            found.diagnostics[index].sourceLine = nil
        }
        return found
    }

    /// Returns the paths in the spec of the files that have no `secret` field.
    private static func unmarkedFiles(in root: Node) -> [String] {
        guard let spec = root["spec"] else { return [] }
        var groups: [(String, Node?)] = [("nodeDefaults", spec["nodeDefaults"]), ("controlPlane", spec["controlPlane"])]
        for pool in Array(spec["pools"]?.sequence ?? []) {
            let name: String = pool["name"]?.string ?? ""
            groups.append(("pools[\(name)]", pool))
        }
        var found: [String] = []
        for (place, group) in groups {
            for file in Array(group?["files"]?.sequence ?? []) {
                guard let path = file["path"]?.string, file["secret"].map(SpecReader.isNull) ?? true else { continue }
                found.append("\(place).files[\(path)]")
            }
        }
        return found
    }

    /// Returns the spec's YAML with a pool of this name, which has only the given fields. Their values are YAML.
    public static func setting(pool name: String, fields: [(key: String, value: String)], in cluster: Cluster) throws -> String {
        var others = cluster
        others.spec.pools.removeAll { $0.name == name }
        let root = try nodes(of: others)
        var pool = Node.Mapping([(Node("name"), Node(name, Yams.Tag(.str), .doubleQuoted))])
        for (key, value) in fields { pool[Node(key)] = try AssignedValue(path: key, field: key).yaml(value) }
        var pools = Array(root["spec"]?["pools"]?.sequence ?? [])
        pools.insert(.mapping(pool), at: cluster.spec.pools.firstIndex { $0.name == name } ?? pools.endIndex)
        return try Yams.serialize(node: setting(root, ["spec", "pools"], to: .sequence(Node.Sequence(pools)), place: ""), sortKeys: false)
    }

    private static func nodes(of cluster: Cluster) throws -> Node {
        guard let root = try AssignedValue.compose(SpecEncoder.yaml(cluster)) else {
            throw SlipwayError(.bug, doing: "reading the stored spec", cause: "the spec is empty")
        }
        return root
    }

    static func refuse(_ cause: String, _ hint: Advice) -> SlipwayError {
        SlipwayError(.usage, doing: "reading the command line", cause: cause, hint: hint)
    }

    private static func split(_ assignment: String, label: String) throws -> (path: String, value: String) {
        // A label's key may contain anything but a bracket, so split at the first '=' outside brackets.
        var depth = 0
        guard
            let place = assignment.indices.first(where: { index in
                if assignment[index] == "[" { depth += 1 }
                if assignment[index] == "]" { depth -= 1 }
                return assignment[index] == "=" && depth == 0
            }), place != assignment.startIndex
        else {
            throw refuse("\(label) is not a valid assignment", "write PATH=VALUE, for example spec.pools[nodes].count=3")
        }
        return (String(assignment[..<place]), String(assignment[assignment.index(after: place)...]))
    }

    /// No field of a spec is nested nearly this deep.
    private static let maximumPathLength = 32

    /// Splits `spec.pools[nodes].labels[example.com/tier]` into `spec`, `pools`, `nodes`, `labels`, `example.com/tier`.
    static func components(_ path: String) throws -> [String] {
        var components: [String] = []
        var rest = path[...]
        while !rest.isEmpty {
            if rest.first == "[" {
                guard let end = rest.firstIndex(of: "]") else {
                    throw refuse("'\(path)' has an unclosed bracket", "close it with ]")
                }
                components.append(String(rest[rest.index(after: rest.startIndex)..<end]))
                rest = rest[rest.index(after: end)...]
                if rest.first == "." { rest = rest.dropFirst() }
            } else {
                let end = rest.firstIndex { $0 == "." || $0 == "[" } ?? rest.endIndex
                components.append(String(rest[..<end]))
                rest = rest[end...]
                if rest.first == "." { rest = rest.dropFirst() }
            }
        }
        guard components.count <= maximumPathLength else {
            throw refuse("the path has more than \(maximumPathLength) parts", "\(slipway: "get spec NAME") shows every field")
        }
        guard !components.isEmpty, !components.contains("") else {
            throw refuse(
                "'\(path)' is not a valid spec path", "for example spec.pools[nodes].count; \(slipway: "get spec NAME") shows every field")
        }
        // A diff writes an eviction signal such as memory.available without brackets.
        if let field = components.dropLast(2).last, field.hasPrefix("eviction"), components.dropLast(3).last == "kubelet" {
            return components.dropLast(2) + [components.suffix(2).joined(separator: ".")]
        }
        return components
    }

    private static func setting(_ node: Node, _ path: ArraySlice<String>, to value: Node, place: String) throws -> Node {
        guard let step = path.first else { return value }
        let rest = path.dropFirst()
        let here = place.isEmpty ? step : "\(place).\(step)"
        if place.hasSuffix(".files"), step.hasPrefix("/") { return try setting(file: step, in: node, rest, to: value, place: place) }
        switch node {
        case .mapping(var mapping):
            let key = mapping.keys.first { $0.string == step } ?? Node(step)
            if rest.isEmpty, SpecReader.isNull(value) {
                if ["content", "source"].contains(step), node["secret"]?.string == "true" {
                    throw refuse("the value for the secret file \(place) is empty", "give its content with content=@FILE")
                }
                // Removing the field restores its default.
                mapping[key] = nil
            } else {
                mapping[key] = try setting(mapping[key] ?? Node.mapping(.init([])), rest, to: value, place: here)
            }
            return .mapping(mapping)
        case .sequence(var sequence):
            let isOfHosts = place.hasSuffix(".hosts") || place.hasSuffix(".via")
            // Expand a host that is written as just its address, so that its fields can be set.
            for index in sequence.indices where isOfHosts && sequence[index].scalar != nil {
                var host = Node.Mapping([])
                host[Node("address")] = sequence[index]
                sequence[index] = .mapping(host)
            }
            guard let index = position(of: step, in: sequence) else {
                let known = sequence.compactMap { $0.mapping.flatMap(name) }
                throw refuse(
                    "\(place) has no '\(step)'",
                    known.isEmpty
                        ? "set the whole list, for example \(place)=[a, b]"
                        : "the list has \(Suggestion.choice(known)); \(place.hasSuffix("pools") ? "\(slipway: "create pool NAME POOL") adds one" : "\(slipway: "edit cluster NAME") adds and removes")"
                )
            }
            if rest.isEmpty, SpecReader.isNull(value), ["spec.addons", "spec.manifests", "spec.helmReleases"].contains(place) {
                sequence.remove(at: index)
                return .sequence(sequence)
            }
            sequence[index] = try setting(sequence[index], rest, to: value, place: "\(place)[\(step)]")
            return .sequence(sequence)
        case .scalar where SpecReader.isNull(node):
            return try setting(.mapping(.init([])), path, to: value, place: place)
        default:
            throw refuse("\(place) has no fields, so there is no \(here)", "set \(place) itself")
        }
    }

    /// Changes, adds or removes the item of `files` with this path.
    private static func setting(file: String, in list: Node, _ path: ArraySlice<String>, to value: Node, place: String) throws -> Node {
        var items = Array(list.sequence ?? [])
        let index = items.firstIndex { $0["path"]?.string == file } ?? items.endIndex
        if index == items.endIndex { items.append(.mapping(.init([]))) }
        let changed = try setting(items[index], path, to: value, place: "\(place)[\(file)]")
        if SpecReader.isNull(changed) {
            items.remove(at: index)
        } else if changed.mapping == nil {
            throw refuse("\(place)[\(file)] must be a mapping", "to give a file its content, write files[\(file)].content=@FILE")
        } else if let fields = changed.mapping, fields["path"] == nil {
            let first = (Node("path"), Node(file, Yams.Tag(.str), .doubleQuoted))
            items[index] = .mapping(Node.Mapping([first] + fields.map { ($0.key, $0.value) }))
        } else {
            items[index] = changed
        }
        return .sequence(Node.Sequence(items))
    }

    /// Finds an item by name, key or address, or else by zero-based index.
    private static func position(of step: String, in sequence: Node.Sequence) -> Int? {
        if let named = sequence.firstIndex(where: { $0.mapping.flatMap(name) == step }) { return named }
        return Int(step).flatMap { sequence.indices.contains($0) ? $0 : nil }
    }

    private static func name(_ mapping: Node.Mapping) -> String? {
        let node: Node? = mapping["name"] ?? mapping["key"] ?? mapping["address"]
        return node?.string
    }
}
