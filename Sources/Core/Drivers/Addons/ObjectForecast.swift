import Addons
package import ClusterModel
package import Planning

/// What a step would do to the live objects of an add-on or a Helm release. The plan shows it, and the driver finds it out again just
/// before it acts.
package struct ObjectForecast: Sendable {
    /// Nil if the objects aren't compared one by one.
    package var objects: [ObjectChange]?
    package var deletes: [DeletedObject] = []
    /// The live versions of those that a Helm release deletes.
    package var deletedByHelm: [JSONValue] = []
    package var warnings: [Advice] = []
    /// The error that the step is known to fail with.
    package var rejection: SlipwayError?
    private var losses: [DataLoss] = []
    private let spec: ClusterSpec
    private let consents: Consents

    package init(spec: ClusterSpec, consents: Consents) {
        self.spec = spec
        self.consents = consents
    }

    func allows(_ consent: Plan.Consent, for title: String) -> Bool { consents.allows(consent, for: title, in: spec) }

    /// Records a loss that needs consent.
    mutating func addLoss(_ title: String, _ explanation: String, consent: Plan.Consent) {
        losses.append(DataLoss(title, explanation, consent: consent, isAllowed: allows(consent, for: title)))
    }

    /// Marks an object that stays as one whose data is replaced or removed.
    mutating func mark(_ title: String, _ detail: String) {
        var change = ObjectChange(title, .change, detail: TerminalText.clean(detail))
        change.losesData = true
        objects = (objects ?? []).filter { $0.title != title || $0.change == .hook } + [change]
    }

    /// - Parameter generated: those of the fields whose new data is random, so that nobody can have asked for it.
    mutating func replaceData(of title: String, in fields: [String], generated: [String]) {
        if !fields.isEmpty { mark(title, "new data in \(TerminalText.listed(fields.sorted(), atMost: 5))") }
        guard !generated.isEmpty else { return }
        let list = TerminalText.clean(TerminalText.listed(generated.sorted(), atMost: 5))
        addLoss(title, "would get generated data in place of its current \(list)", consent: .overwriteManifestData)
    }

    /// Warns about claims that an earlier installation has left, because their data won't accept new passwords.
    /// - Parameter secrets: the Secrets that would be created with generated data.
    mutating func warnOfOldVolumes(among objects: [JSONValue], with secrets: [JSONValue], in cluster: RetryingAccess) async throws {
        guard let namespace = secrets.first?["metadata"]?["namespace"]?.text else { return }
        let existing = try await cluster.metadata(at: "/api/v1/namespaces/\(namespace)/persistentvolumeclaims")
        let claims = existing.compactMap { $0["name"]?.text }.filter { claim in
            objects.contains { object in
                let name = object["metadata"]?["name"]?.text ?? ""
                let templates = object["spec"]?["volumeClaimTemplates"]?.elements.compactMap { $0["metadata"]?["name"]?.text } ?? []
                return object["kind"] == "PersistentVolumeClaim" && name == claim
                    || templates.contains { claim.hasPrefix("\($0)-\(name)-") }
            }
        }
        guard !claims.isEmpty else { return }
        warnings.append(
            "\(secrets.map(\.objectTitle).joined(separator: ", ")) would get new passwords, but these claims exist already: "
                + "\(claims.joined(separator: ", ")); if their data needs the earlier ones, put those into the chart's values")
    }

    /// Records the fields that a CRD would take from its objects, if it has any.
    /// - Parameter definition: returns the new CRD with its schemas, which take long to parse.
    mutating func checkDefinition(live: JSONValue, in cluster: RetryingAccess, _ definition: () throws -> JSONValue) async throws {
        // If the objects can't be listed, there may be some.
        if let path = live.pathOfDefinedObjects, (try? await cluster.access.get(path: "\(path)?limit=1"))?["items"] == [] { return }
        let fields = try definition().removedFields(since: live)
        guard !fields.isEmpty else { return }
        let list = TerminalText.clean(TerminalText.listed(fields, atMost: 5))
        mark(live.objectTitle, "its objects lose \(list)")
        addLoss(live.objectTitle, "would erase \(list) from its objects", consent: .overwriteManifestData)
    }

    package func add(to step: inout Step) {
        step.objects = objects
        step.deletes = deletes.isEmpty ? nil : deletes
        step.losses = losses.isEmpty ? nil : losses
        step.rejection = rejection?.at(step.address)
        step.warnings = warnings + losses.filter { !$0.isAllowed }.map { "\($0.title) \($0.explanation)" }
    }

    /// - Parameter step: the step as it was reviewed, or nil if an earlier plan has shown this change.
    /// - Throws: `.refused` if the step would fail, or lose data without consent or without having shown it.
    func requireSafe(asReviewedIn step: Step?) throws {
        if let rejection { throw rejection }
        let refused = losses.filter { !$0.isAllowed }
        guard refused.isEmpty else { throw SlipwayError(refusing: refused) { "plan the change with \($0)" } }
        guard let step, let loss = losses.first(where: { loss in step.losses?.contains { $0.title == loss.title } != true }) else { return }
        throw SlipwayError(stalePlan: "\(loss.title) \(loss.explanation), which the plan did not show")
    }
}

extension SlipwayError {
    /// - Parameter allowing: returns the way to pass these flags.
    package init(refusing losses: [DataLoss], allowing: (ShellCommand) -> Advice) {
        let flags = ShellCommand(Set(losses.map(\.consent.rawValue)).sorted())
        let ways: [(kind: String, text: String)] = [
            ("Secret ", "to keep a password, put it into the chart's values; "),
            ("CustomResourceDefinition ", "to keep a chart's CRDs as they are, set crds: skip if they are in its crds folder; "),
        ]
        let keeping = ways.filter { way in losses.contains { $0.title.hasPrefix(way.kind) } }.map(\.text).joined()
        self.init(
            .refused, doing: "checking that no data is lost", cause: losses.map { "\($0.title) \($0.explanation)" }.joined(separator: "; "),
            hint: "\(keeping)to allow the loss, list the objects in the spec's allowDataLoss, or: \(allowing(flags))")
    }

    init(stalePlan cause: String) {
        self.init(.refused, doing: "comparing the cluster with the plan", cause: cause, hint: "plan the change again")
        isStalePlan = true
    }
}

extension SlipwayError {
    /// - Parameter reasons: each object's title, and why the API rejects it.
    init(rejecting reasons: [String]) {
        self.init(
            .refused, doing: "checking its objects", cause: "the API will reject \(reasons.joined(separator: "; and "))",
            hint: "correct or undo the change; for a field that can't change, save the object's data and delete it with kubectl first")
    }
}
