import Addons
import ClusterModel

/// Applies objects for add-ons and Helm releases, and waits until the API has caught up.
struct ObjectWriter {
    /// The timeout for an object to disappear after it is deleted.
    static let deletionTimeout: Duration = .seconds(180)

    private let cluster: RetryingAccess
    private let state: ClusterState
    private let context: StepContext

    init(_ access: any ClusterAccess, state: ClusterState, context: StepContext) {
        cluster = RetryingAccess(access: access, run: context.run)
        self.state = state
        self.context = context
    }

    /// Creates namespaces that this add-on uses but another one defines. The other add-on can't go first, since its pods may depend on this
    /// one.
    func createNamespaces(for objects: [JSONValue], of name: String) async throws {
        let used = Set(objects.compactMap { $0["metadata"]?["namespace"]?.text })
        let input = try AddonInput(state.desired, of: state, for: state.heldVersion)
        for other in state.desired.spec.wantedAddons where other.name != name {
            for object in try other.outline(input) where object["kind"] == "Namespace" {
                guard let namespace = object["metadata"]?["name"]?.text, used.contains(namespace) else { continue }
                try await waitUntilDeleted(object)
                if try await cluster.get(object) == nil { try await cluster.apply(object) }
            }
        }
    }

    /// Creates the namespaces that the objects need and nothing defines. They belong to no add-on, because several may share one.
    func createMissingNamespaces(for objects: [JSONValue], of entry: String) async throws {
        let used = Set(objects.compactMap { $0["metadata"]?["namespace"]?.text })
        for name in used.subtracting(AddonOwnership.builtInNamespaces).sorted() {
            let metadata: JSONValue = ["name": .string(name), "annotations": [AddonOwnership.createdForAnnotation: .string(entry)]]
            let namespace: JSONValue = ["apiVersion": "v1", "kind": "Namespace", "metadata": metadata]
            if try await cluster.get(namespace) == nil { try await cluster.apply(namespace) }
        }
    }

    /// - Parameter present: The objects that existed before this step.
    func apply(_ object: JSONValue, replacing present: Set<AddonRecord.Reference>) async throws {
        if object["kind"] == "Namespace" { try await waitUntilDeleted(object) }
        let reference = AddonRecord.Reference(object)
        if reference.isReplaceable, present.contains(reference), try await cluster.forecast(applying: object).needsRecreation {
            try await cluster.delete(object)
            try await waitUntilDeleted(object)
        }
        try await cluster.apply(object)
        if object["kind"] == "CustomResourceDefinition" {
            try await waitUntilServed(object)
        }
    }

    /// Waits for a pending deletion to finish. A terminating object rejects changes, and a terminating namespace rejects new objects.
    func waitUntilDeleted(_ object: JSONValue) async throws {
        let reference = AddonRecord.Reference(object)
        let title = reference.title
        let isGone = try await context.pollUntilDone(every: .milliseconds(500), for: Self.deletionTimeout) {
            try await cluster.access.get(object)?["metadata"]?["deletionTimestamp"] == nil ? nil : "the old \(title) is still being deleted"
        }
        guard !isGone else { return }
        throw SlipwayError(
            .failed, doing: "waiting for the old \(title) to be deleted", cause: "the object still existed after \(Self.deletionTimeout)",
            hint: "check its finalizers: "
                + "\(state.kubectl) get \(reference.kind.lowercased()) \(reference.option)\(reference.name) -o yaml")
    }

    /// Waits until the API serves a new kind, because it rejects objects of that kind until then.
    private func waitUntilServed(_ definition: JSONValue) async throws {
        let spec = definition["spec"]
        let versions = spec?["versions"]?.elements.filter { $0["served"] != false }.compactMap { $0["name"]?.text } ?? []
        guard let group = spec?["group"]?.text, let kind = spec?["names"]?["kind"]?.text, let version = versions.first else { return }
        let path = "/apis/\(group)/\(version)"
        let isServed = try await context.run.poll(every: .milliseconds(250), for: .seconds(60), onTransientError: { _ in }) {
            () async throws -> Bool? in
            try await cluster.access.get(path: path)?["resources"]?.elements.contains { $0["kind"]?.text == kind } == true ? true : nil
        }
        guard isServed == nil else { return }
        throw SlipwayError(
            .failed, doing: "waiting for the API to serve \(kind)", cause: "the API server does not serve \(path)",
            hint: "\(state.kubectl) describe customresourcedefinition \(definition["metadata"]?["name"]?.text ?? "")")
    }
}
