import Addons
import ClusterModel
import Drivers
import Planning

extension PlanAnnotator {
    /// Warns about objects that were edited outside Slipway, and that the plan leaves as they are. Reading them takes time, so only a
    /// preview reads those of `manifests`. Those of DNS are read if it was scaled to zero, because the cluster is of no use then.
    func addingDrift(to plan: Plan) async throws -> Plan {
        guard helmTurn != .never, [.update, .roll].contains(plan.intent), seen.cluster.api.status == .ready else { return plan }
        var names = isPreview ? Set((desired.spec.manifests ?? []).map(\.name)) : []
        if seen.cluster.isDNSScaledToZero == true { names.insert(AddonSpec.dns) }
        names.subtract(plan.targets(of: .applyAddon))
        let installed = (seen.cluster.addons ?? [:]).filter { names.contains($0.key) }
        guard !installed.isEmpty else { return plan }
        let located = state.refreshed(by: seen.cloud)
        let edited = try await Addon.editedObjects(
            of: installed, state: located.showing(desired), in: try await open.clusterAccess(located))
        var plan = plan
        for (name, objects) in edited.sorted(by: { $0.key < $1.key }) {
            plan.editedManifests = (plan.editedManifests ?? []) + [name]
            plan.warnings.append(
                "\(name) was edited outside Slipway: \(objects.map { "\($0.title): \($0.summary)" }.joined(separator: "; ")); "
                    + "to discard the edits: \(slipway: "update cluster \(state.name) --reset-addon \(name)")")
        }
        return plan
    }

    /// Warns about the loaded images that a spec no longer lists. No registry may have them, and nothing fails until a pod moves.
    func addingDroppedImages(to plan: Plan) async throws -> Plan {
        guard state.etcd.isInitialised, plan.intent != .stop else { return plan }
        let loaded: [String]
        if seen.cluster.api.status == .ready {
            guard plan.steps.contains(where: { $0.address == Address(.addon, Addon.imagesName) }) else { return plan }
            // The cluster's own list is still right after a run that stored the spec and was killed.
            loaded = try await Addon.loadedImageNames(in: open.clusterAccess(state.refreshed(by: seen.cloud)))
        } else {
            loaded = (try await AppliedSpec.read(for: state, in: open.context.store).cluster.spec.images ?? []).map(\.name)
        }
        let kept = Set((desired.spec.images ?? []).map(\.name))
        let dropped = loaded.filter { !kept.contains($0) }
        guard !dropped.isEmpty else { return plan }
        let users = seen.cluster.api.status == .ready ? try await workloads(using: Set(dropped)) : []
        let stillUsed = users.isEmpty ? "" : "; still used by \(TerminalText.listed(users, atMost: 5))"
        var plan = plan
        plan.warnings.append(
            "dropping \(dropped.joined(separator: ", ")) from current and new machines; "
                + "pods and rollbacks that use a dropped tag may fail\(stillUsed)")
        return plan
    }

    /// Returns the controllers whose pod templates have one of these images.
    private func workloads(using images: Set<String>) async throws -> [String] {
        let cluster = try await open.clusterAccess(state.refreshed(by: seen.cloud))
        var found: [String] = []
        for (group, kind) in [("apps", "Deployment"), ("apps", "StatefulSet"), ("apps", "DaemonSet"), ("batch", "CronJob")] {
            for object in try await cluster.get(path: "/apis/\(group)/v1/\(kind.lowercased())s")?["items"]?.elements ?? [] {
                let pod = (object["spec"]?["jobTemplate"] ?? object)["spec"]?["template"]?["spec"]
                let containers = ["initContainers", "containers"].flatMap { pod?[$0]?.elements ?? [] }
                let used = containers.compactMap { $0["image"]?.text.flatMap { ContainerImage($0) }?.description }
                guard !images.isDisjoint(with: used), let metadata = object["metadata"] else { continue }
                found.append("\(kind) \(metadata["namespace"]?.text ?? "")/\(metadata["name"]?.text ?? "")")
            }
        }
        return found
    }

    /// Adds the expected effects on Kubernetes objects to a plan: which are deleted with their add-ons, which data and outside changes are
    /// overwritten, and which the API rejects. Problems that the API can't predict are reported during the run.
    func addingObjectForecast(to plan: Plan) async throws -> Plan {
        var plan = plan
        let steps = plan.steps.indices.filter { [.applyAddon, .removeAddon, .deleteKeptObjects].contains(plan.steps[$0].action.name) }
        for index in steps where plan.steps[index].action.name != .deleteKeptObjects {
            try await addObjectChanges(to: &plan, at: index)
        }
        guard !steps.isEmpty, seen.cluster.api.status == .ready else { return plan }
        // A newer API server may accept what the running one rejects.
        let isUpgrading = state.heldVersion != nil || state.desired.spec.kubernetesVersion != desired.spec.kubernetesVersion
        let state = state.showing(desired)
        let access = try await open.clusterAccess(state.refreshed(by: seen.cloud))
        let addonRecords = AddonRecord.all(in: try await access.get(path: AddonRecord.listPath), cluster: state.identity)
        let renderings = { [open] in try await open.clients.objects.renderings() }
        var changingKinds = (desired.spec.helmReleases ?? []).filter { plan.targets(of: .applyRelease).contains($0.releaseID) }
            .flatMap { DefinedKind.all(in: Manifests.outline(of: $0)) }
        for index in steps {
            let name = plan.steps[index].address.name
            let action = plan.steps[index].action
            let version: KubernetesVersion? = if case .cluster(.applyAddon(_, let version, _)) = action { version } else { nil }
            let ownership = AddonOwnership(name: name, state: state, access: access, run: open.context.run)
            let addon = desired.spec.wantedAddons.first { $0.name == name }
            let objects = try addon?.outline(AddonInput(desired, of: state, for: version)) ?? []
            let record = addonRecords.first { $0.name == name }
            var forecast = ObjectForecast(spec: desired.spec, consents: consents)
            forecast.objects = plan.steps[index].objects
            try await forecast.addLeftovers(of: record, wanted: objects, ownership: ownership, renderings: renderings)
            if action.name == .removeAddon, name == AddonSpec.loadBalancerController {
                forecast.warnings += try await strandedLoadBalancers(access)
            }
            if action.name == .applyAddon {
                let now = objects.filter { ChartHook($0)?.isFor(upgrade: record?.wasInstalled ?? false) != false }
                changingKinds += DefinedKind.all(in: objects)
                do {
                    let live = try await ownership.check(now)
                    if !desired.spec.lists(addon: name) {
                        try await forecast.checkData(of: now, live: live, ownership: ownership, renderings: renderings)
                    }
                    await forecast.findRejections(among: now, ownership: ownership, changingKinds: changingKinds, isCertain: !isUpgrading)
                } catch let error as SlipwayError where error.code == .refused {
                    forecast.rejection = error
                }
                if let stored = addon?.stored?.objects {
                    forecast.warnings += try await RenderingGaps(of: stored).warnings(onApplyingFor: version, after: record, in: access)
                }
            }
            // Only the commands that apply the spec fail at this.
            if let error = forecast.rejection {
                forecast.warnings.append("\(name): it will be refused: \(error.cause)\(error.hint, after: "; ")")
            }
            forecast.add(to: &plan.steps[index])
            plan.warnings += plan.steps[index].warnings ?? []
        }
        return plan
    }

    /// Compares the objects of a stored entry with those that were applied last, and explains what differs from Helm.
    private func addObjectChanges(to plan: inout Plan, at index: Int) async throws {
        let name = plan.steps[index].address.name
        let digest = seen.cluster.addons?[name]
        let installed = try await open.clients.objects.installed(digest: digest ?? "")
        var notes: [Advice] = []
        if let wanted = desired.spec.manifests?.first(where: { $0.name == name })?.objects {
            let isNew = !state.etcd.isInitialised || seen.cluster.api.status == .ready && digest == nil
            let changes = wanted.changes(since: installed, isNew: isNew, isUpgrade: isNew ? false : digest == "" ? nil : true)
            plan.steps[index].objects = changes
            if installed?.inputs != wanted.inputs { plan.warnings += wanted.warnings.map(Advice.init(text:)) }
            if changes.contains(where: { $0.title.hasPrefix("CustomResourceDefinition ") }) {
                notes.append("\(name): its CRDs are applied first, also in upgrades, and stay if the entry is removed.")
            }
            notes += RenderingGaps(of: wanted).notes(isUnfinished: digest == "")
        } else if let installed, desired.spec.helmReleases?.contains(where: { $0.releaseName == installed.inputs.request.release }) != true
        {
            plan.warnings += RenderingGaps(of: installed).warningsOnRemoval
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
}
