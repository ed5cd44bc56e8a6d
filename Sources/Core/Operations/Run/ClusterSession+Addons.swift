import Addons
import ClusterModel
import Drivers
import Planning

extension ClusterSession {
    /// Adds the edits to the add-ons that the user wants to reset. Other plans keep edits, so they don't read them.
    /// - Throws: `.usage` for a name that isn't in the spec.
    func addingEdits(of names: [String], to seen: Observation, desired: Cluster) async throws -> Observation {
        let known = desired.spec.wantedAddons.map(\.name)
        if let unknown = names.first(where: { !known.contains($0) }) {
            throw SlipwayError(
                .usage, at: Address(.cluster, desired.name), doing: "resetting an add-on", cause: "the spec has no add-on named \(unknown)",
                hint: known.isEmpty ? "run the command without --reset-addon" : "choose one of: \(known.joined(separator: ", "))")
        }
        guard let installed = seen.cluster.addons?.filter({ names.contains($0.key) }) else { return seen }
        let state = try await session.known().refreshed(by: seen.cloud)
        let access = try await clusterAccess(state)
        let edited = try await Addon.editedObjects(of: installed, state: state.showing(desired), in: access)
        var seen = seen
        seen.cluster.editedObjects = edited.isEmpty ? nil : edited
        return seen
    }

    /// Adds the expected effects on Kubernetes objects to a plan: which are deleted with their add-ons, which outside changes are
    /// overwritten, and which can't be changed. Problems that the API can't predict are reported during the run.
    func addingObjectForecast(_ plan: Plan, desired: Cluster, state: ClusterState, seen: Observation, drain: DrainOverrides) async throws
        -> Plan
    {
        var plan = plan
        let steps = plan.steps.indices.filter { [.applyAddon, .removeAddon].contains(plan.steps[$0].action.name) }
        for index in steps {
            try await addObjectChanges(to: &plan, at: index, desired: desired, isNewCluster: !state.etcd.isInitialised, seen: seen)
        }
        guard !steps.isEmpty, seen.cluster.api.status == .ready else { return plan }
        let state = state.showing(desired)
        let access = try await clusterAccess(state.refreshed(by: seen.cloud))
        let addonRecords = AddonRecord.all(in: try await access.get(path: AddonRecord.listPath), cluster: state.identity)
        for index in steps {
            let version: KubernetesVersion? =
                if case .cluster(.applyAddon(_, let version, _)) = plan.steps[index].action { version } else { nil }
            let input = try AddonInput(desired, of: state, for: version)
            let name = plan.steps[index].address.name
            let ownership = AddonOwnership(name: name, state: state, access: access, run: context.run)
            let addon = desired.spec.wantedAddons.first { $0.name == name }
            let objects = try addon?.outline(input) ?? []
            let wanted = objects.map(AddonRecord.Reference.init)
            let record = addonRecords.first { $0.name == name }
            let left = (record?.objects ?? []).filter { !wanted.contains($0) }
            let leftovers = try await ownership.leftovers(of: left)
            let deleted = leftovers.compactMap { DeletedObject($0, drain: drain) }
            plan.steps[index].deletes = deleted.isEmpty ? nil : deleted
            let stays = leftovers.filter { $0.fate == .keptUnlessListed }.map(\.reference.title)
            if !stays.isEmpty, drain.deletesCustomObjects != true, drain.deletesManifestData != true {
                plan.warnings.append(
                    "\(name): these stay in the cluster, because they may hold data, unless you pass --delete-custom-objects: "
                        + "\(stays.joined(separator: ", "))")
            }
            let data = leftovers.filter { $0.fate == .dataKeptUnlessListed }.map(\.reference.title)
            if !data.isEmpty, drain.deletesManifestData != true {
                plan.warnings.append(
                    "\(name): these stay in the cluster with their data, unless you pass --delete-manifest-data: "
                        + "\(data.joined(separator: ", "))")
            }
            if addon == nil, name == AddonSpec.loadBalancerController { plan.warnings += try await strandedLoadBalancers(access) }
            let isUpgrade = record?.wasInstalled ?? false
            let now = objects.filter { ChartHook($0)?.isFor(upgrade: isUpgrade) != false }
            let found = try await warnings(on: now, of: name, isOutline: addon?.stored != nil, ownership: ownership, access: access)
            let values: Set<String> = found.isEmpty ? [] : addon?.stored?.objects?.hiddenTexts ?? []
            plan.warnings += found.map { "\($0.withoutValues(values))" }
        }
        return plan
    }

    /// Compares the objects of a stored entry with those that were applied last, and explains what differs from Helm.
    private func addObjectChanges(to plan: inout Plan, at index: Int, desired: Cluster, isNewCluster: Bool, seen: Observation) async throws
    {
        let name = plan.steps[index].address.name
        let digest = seen.cluster.addons?[name]
        let installed = try await clients.objects.installed(digest: digest ?? "")
        let wanted = desired.spec.manifests?.first { $0.name == name }?.objects
        var notes: [Advice] = []
        if let wanted {
            let isNew = isNewCluster || seen.cluster.api.status == .ready && digest == nil
            let changes = wanted.changes(since: installed, isNew: isNew, isUpgrade: isNew ? false : digest == "" ? nil : true)
            plan.steps[index].objects = changes
            if installed?.inputs != wanted.inputs { plan.warnings += wanted.warnings.map(Advice.init(text:)) }
            if changes.contains(where: { $0.title.hasPrefix("CustomResourceDefinition ") }) {
                notes.append("\(name): its CRDs are applied first, also in upgrades, and stay if the entry is removed.")
            }
        }
        if let hooks = (wanted ?? installed)?.ignoredHooks, !hooks.isEmpty {
            notes.append("\(name): hooks for tests, rollbacks and uninstalling never run: \(hooks.joined(separator: ", ")).")
        }
        if !notes.isEmpty { plan.notes = (plan.notes ?? []) + notes }
    }

    /// Warns about the load balancers that nothing would update or delete once the Load Balancer Controller is removed.
    private func strandedLoadBalancers(_ access: any ClusterAccess) async throws -> [Advice] {
        let bindings = try await access.get(path: "/apis/elbv2.k8s.aws/v1beta1/targetgroupbindings")?["items"]?.elements ?? []
        let services = Set(bindings.map { "\($0["metadata"]?["namespace"]?.text ?? "")/\($0["spec"]?["serviceRef"]?["name"]?.text ?? "")" })
        guard !services.isEmpty else { return [] }
        return [
            "\(AddonSpec.loadBalancerController): the load balancers for these Services keep costing money, and get no new workers as "
                + "targets, unless you first delete the Ingresses or Services that own them: \(services.sorted().joined(separator: ", "))"
        ]
    }

    /// - Parameter isOutline: whether the CRDs lack their schemas, so that the API would reject them.
    private func warnings(
        on objects: [JSONValue], of addon: String, isOutline: Bool, ownership: AddonOwnership, access: any ClusterAccess
    ) async throws -> [String] {
        do {
            try await ownership.check(objects)
        } catch let error as SlipwayError where error.code == .refused {
            return ["\(addon): it will be refused: \(error.cause); \(error.hint?.text ?? "")"]
        }
        return try await objects.concurrentMap { object -> [String] in
            if isOutline, object["kind"] == "CustomResourceDefinition" { return [] }
            guard let forecast = try? await access.forecast(applying: object) else { return [] }
            return Self.lines(forecast, AddonRecord.Reference(object), of: addon)
        }.flatMap(\.self)
    }

    private static func lines(_ forecast: ApplyForecast, _ object: AddonRecord.Reference, of addon: String) -> [String] {
        var lines: [String] = []
        if !forecast.overwritten.isEmpty {
            lines.append(
                "\(addon): outside changes to \(object.title) will be overwritten: \(forecast.overwritten.joined(separator: ", "))")
        }
        if let refusal = forecast.refusal {
            lines.append(
                object.isReplaceable && forecast.needsRecreation
                    ? "\(addon): \(object.title) cannot be changed: it is deleted and re-created"
                    : "\(addon): the API will reject \(object.title): \(refusal)")
        }
        return lines
    }
}

extension DeletedObject {
    /// Returns nil if the object stays in the cluster.
    fileprivate init?(_ leftover: AddonOwnership.Leftover, drain: DrainOverrides) {
        // Deleting a CRD deletes its objects anyway.
        let deletesCustomObjects = drain.deletesCustomObjects == true || drain.deletesManifestData == true
        switch leftover.fate {
        case .deleted: self.init(leftover.reference.title)
        case .deletedWithData: self.init(leftover.reference.title, holdsData: true)
        case .keptUnlessListed where deletesCustomObjects: self.init(leftover.reference.title, holdsData: true)
        case .dataKeptUnlessListed where drain.deletesManifestData == true: self.init(leftover.reference.title, holdsData: true)
        case .keptUnlessListed, .dataKeptUnlessListed, .isReleased: return nil
        }
    }
}
