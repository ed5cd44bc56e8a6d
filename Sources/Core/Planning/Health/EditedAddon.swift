import Addons
import ClusterModel

/// An add-on whose objects were edited. That is only a warning while it works, and the likeliest cause once it fails.
struct EditedAddon {
    private let name: String
    private let edits: [ClusterObservation.EditedObject]
    private let state: ClusterState
    /// The starts of the names of its pods.
    private var podPrefixes: [String] = []
    /// Its Services and APIs.
    private var backends: [ValidationReport.Problem.Kind] = []

    static func all(in observation: Observation, state: ClusterState) -> [EditedAddon] {
        state.desired.spec.wantedAddons.compactMap { addon in
            observation.cluster.editedObjects?[addon.name].map { EditedAddon(addon, edits: $0, state: state) }
        }
    }

    private init(_ addon: Addon, edits: [ClusterObservation.EditedObject], state: ClusterState) {
        name = addon.name
        self.edits = edits
        self.state = state
        for object in (try? addon.objects(AddonInput(state.desired, for: state.heldVersion))) ?? [] {
            let name = object["metadata"]?["name"]?.text ?? ""
            let title = "\(object["metadata"]?["namespace"]?.text ?? "default")/\(name)"
            switch object["kind"]?.text {
            case "Deployment"?, "DaemonSet"?, "StatefulSet"?: podPrefixes.append("\(title)-")
            case "Service"?: backends.append(.backend(title))
            case "APIService"?: backends.append(.backend(name))
            default: break
            }
        }
    }

    static func remedy(for name: String, in state: ClusterState) -> Advice {
        "to discard the edits: \(slipway: "update cluster \(state.name) --reset-addon \(name) --yes")"
    }

    /// Returns the root problems with those of this add-on under one that names the edits. A failure that another problem explains, such as
    /// a dead node, is no root and so stays where it is.
    func explaining(_ roots: [ValidationReport.RootProblem]) -> [ValidationReport.RootProblem] {
        guard let first = roots.firstIndex(where: explains) else { return roots }
        let consequences = roots.filter(explains).flatMap { root in
            [ValidationReport.Consequence(condition: root.condition, address: root.address, cause: root.cause)] + root.consequences
        }
        let objects = edits.map { "\($0.title) in \($0.summary)" }.joined(separator: "; ")
        let root = ValidationReport.RootProblem(
            condition: .addons, address: Address(.addon, name), cause: TerminalText.clean("it fails, and was edited: \(objects)"),
            remedy: Self.remedy(for: name, in: state), consequences: consequences)
        var others = roots.filter { !explains($0) }
        others.insert(root, at: first)
        return others
    }

    private func explains(_ root: ValidationReport.RootProblem) -> Bool {
        // An update repairs deleted objects, and keeps the edits.
        guard root.remedy.commands.last?.runs(slipway: "update cluster \(state.name) --yes") != true else { return false }
        return root.address == Address(.addon, name)
            || root.address.kind == .pod && podPrefixes.contains(where: root.address.name.hasPrefix)
            || root.kind.map(backends.contains) == true
    }
}
