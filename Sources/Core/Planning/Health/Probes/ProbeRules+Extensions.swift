import ClusterModel

/// The rules for webhooks and aggregated APIs, and for objects that the API can't read.
extension ProbeRules {
    func extensions() -> [Problem] {
        guard let api = probes.api else { return [] }
        var problems = api.deadWebhooks.map { webhook in
            let service = webhook.service?.title ?? ""
            return Problem(
                cluster, "the webhook \(webhook.name) refuses all requests: its Service \(service) has no ready pod",
                webhook.remedy(in: state)
            ).marked(.backend(service))
        }
        if let outage = admissionOutage, !namesDeadWebhook(api.podRefusal) { problems.append(outage) }
        let blamed = api.podRefusal.flatMap(APIProbeRequest.uncallableWebhook)
        for (name, error) in api.webhookFailures.sorted(by: { $0.key < $1.key }) where name != blamed && !namesDeadWebhook(error) {
            problems.add(
                cluster, "the webhook \(name) refuses all requests, because the API can't call it: \(error)", webhookRemedy(for: error))
        }
        if let first = api.slowWebhooks.first, admissionOutage == nil {
            let names = TerminalText.listed(api.slowWebhooks.map(\.name), atMost: 3)
            problems.add(
                cluster, "a dry run timed out that passes through the webhook \(names)",
                "repair the webhook's server, or the route to it from the control plane; to see where it runs: "
                    + "\(command: "\(state.kubectl) describe \(first.configuration)")")
        }
        for resource in api.unreadableResources where resource.needsConversion {
            problems.add(
                cluster, "\(resource.name) can't be listed, so no namespace can be deleted: \(resource.error)",
                "repair its conversion webhook, which this names: \(command: "\(state.kubectl) describe crd \(resource.name)")")
        }
        for service in api.apiServices {
            let available = service["status"]?["conditions"]?.elements.first { $0["type"] == "Available" }
            guard let available, available["status"] != "True", let name = service["metadata"]?["name"]?.text else { continue }
            let namespace = service["spec"]?["service"]?["namespace"]?.text ?? Validation.systemNamespace
            problems.append(
                Problem(
                    cluster,
                    "the aggregated API \(name) is unavailable, so no namespace can be deleted: \(available["message"]?.text ?? "")",
                    "check its pods: \(command: "\(state.kubectl) get pods --namespace \(namespace)"); "
                        + "if it was uninstalled: \(command: "\(state.kubectl) delete apiservice \(name)")"
                ).marked(.backend(name)))
        }
        return problems
    }

    var damagedObjects: [Problem] {
        guard let machine = state.machines.controlPlane.map(\.name).min() else { return [] }
        return (probes.api?.unreadableResources ?? []).filter { !$0.needsConversion }.map { resource in
            Problem(
                cluster, "\(resource.name) can't be listed, because etcd has one that the API can't read: \(resource.error)",
                "take a backup, then remove that object by its key: \(ssh(machine, "etcdctl del KEY")); then create it again; "
                    + "the API server logs the key: \(slipway: "logs \(state.name) --unit kube-apiserver")")
        }
    }

    /// Returns whether an error of the API is about a webhook whose Service has a problem of its own.
    func namesDeadWebhook(_ error: String?) -> Bool {
        guard let api = probes.api, let name = error.flatMap(APIProbeRequest.uncallableWebhook) else { return false }
        let dead = api.deadWebhooks.compactMap(\.service?.title)
        return api.webhooks.contains { $0.name == name && dead.contains($0.service?.title ?? "") }
    }

    /// Returns the remedy for an error of the API that names a webhook which it can't call.
    func webhookRemedy(for error: String) -> Advice {
        let name = APIProbeRequest.uncallableWebhook(in: error)
        let named = (probes.api?.webhooks ?? []).filter { $0.name == name }
        // A name that several configurations use identifies none of them, and the remedy must not delete the wrong one.
        guard let webhook = named.first, named.count == 1 else {
            return "find the webhook, then repair or uninstall it: "
                + "\(state.kubectl) get validatingwebhookconfigurations,mutatingwebhookconfigurations"
        }
        return "repair the webhook's server, its caBundle or the route to it from the control plane; "
            + "if it was uninstalled: \(command: "\(state.kubectl) delete \(webhook.configuration)")"
    }

    var admissionOutage: Problem? {
        guard let refusal = probes.api?.podRefusal, Self.isOutage(refusal) else { return nil }
        return Problem(cluster, "no pod can be created: \(refusal)", webhookRemedy(for: refusal))
    }

    /// A quota or a policy may refuse the test pod on purpose. A webhook that can't be called refuses every pod.
    public static func isOutage(_ refusal: String) -> Bool {
        ["failed calling webhook", "timed out", "Timeout: request did not complete"].contains { refusal.contains($0) }
    }

    /// Returns the kinds of object, as kubectl names them, among which to look for the policy that refused a request.
    static func policyKinds(behind refusal: String) -> String {
        refusal.contains("ValidatingAdmissionPolicy")
            ? "validatingadmissionpolicies,validatingadmissionpolicybindings" : "validatingwebhookconfigurations"
    }
}
