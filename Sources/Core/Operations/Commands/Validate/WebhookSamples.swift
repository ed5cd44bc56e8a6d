import ClusterModel
import Planning

/// Builds a dry run that makes the API call a given webhook.
struct WebhookSamples: Sendable {
    private struct Template {
        var group = ""
        var resource: String
        var kind: String
        var spec: JSONValue?
    }

    /// The labels of each namespace.
    let namespaces: [String: [String: String]]

    /// The objects must be valid, because the API calls validating webhooks only after its own checks.
    private static let templates: [Template] = {
        let pod = TestObjects.dryRunPod["spec"] ?? [:]
        let labels: JSONValue = [TestObjects.label: "dry-run"]
        let workload: JSONValue = [
            "selector": ["matchLabels": labels],
            "template": ["metadata": ["labels": labels], "spec": pod.merging(["restartPolicy": "Always"])],
        ]
        return [
            Template(resource: "pods", kind: "Pod", spec: pod), Template(resource: "configmaps", kind: "ConfigMap"),
            Template(resource: "secrets", kind: "Secret"), Template(resource: "services", kind: "Service", spec: ["clusterIP": "None"]),
            Template(group: "apps", resource: "deployments", kind: "Deployment", spec: workload),
            Template(group: "apps", resource: "statefulsets", kind: "StatefulSet", spec: workload),
            Template(group: "apps", resource: "daemonsets", kind: "DaemonSet", spec: workload),
            Template(group: "batch", resource: "jobs", kind: "Job", spec: ["template": ["spec": pod]]),
            Template(group: "networking.k8s.io", resource: "ingresses", kind: "Ingress", spec: ["rules": [["host": "validate.invalid"]]]),
        ]
    }()

    /// Returns the creation of an object of a common kind, or nil if the webhook gets none of those.
    func request(reaching webhook: AdmissionWebhook) -> APIProbeRequest? {
        let labels = Self.labels(matching: webhook.objectSelector)
        let places = ["default"] + namespaces.keys.sorted()
        for template in Self.templates {
            guard
                let namespace = places.first(where: {
                    webhook.intercepts(
                        AdmissionRequest(.create, template.resource, of: template.group, in: $0, labels: labels), namespaces: namespaces)
                })
            else { continue }
            let version = template.group.isEmpty ? "v1" : "\(template.group)/v1"
            var object: [String: JSONValue] = [
                "apiVersion": .string(version), "kind": .string(template.kind),
                "metadata": ["name": "slipway-validate", "labels": .object(labels.mapValues(JSONValue.string))],
            ]
            object["spec"] = template.spec
            return .create(
                .object(object), in: "/\(template.group.isEmpty ? "api" : "apis")/\(version)/namespaces/\(namespace)/\(template.resource)")
        }
        return nil
    }

    /// Returns a few of the resources that the webhook's rules name.
    static func resources(of webhook: AdmissionWebhook) -> [(group: String, resource: String)] {
        let all = webhook.rules.flatMap { rule in rule.groups.flatMap { group in rule.resources.map { (group: group, resource: $0) } } }
        return Array(all.filter { "\($0.resource).\($0.group)".wholeMatch(of: /[a-z0-9.-]+/) != nil }.prefix(8))
    }

    /// Returns a write of one of the listed objects, or nil if the webhook gets none.
    /// - Parameter root: The path of the list's API version.
    func request(reaching webhook: AdmissionWebhook, among list: JSONValue, group: String, resource: String, root: String)
        -> APIProbeRequest?
    {
        for object in list["items"]?.elements ?? [] {
            let metadata = object["metadata"]?.members ?? [:]
            let namespace = metadata["namespace"]?.text
            let labels = metadata["labels"]?.members.compactMapValues(\.text) ?? [:]
            guard let name = metadata["name"]?.text, name.wholeMatch(of: /[a-z0-9.:-]+/) != nil else { continue }
            func reaches(_ operation: AdmissionRequest.Operation) -> Bool {
                webhook.intercepts(AdmissionRequest(operation, resource, of: group, in: namespace, labels: labels), namespaces: namespaces)
            }
            let collection = "\(root)\(namespace.map { "/namespaces/\($0)" } ?? "")/\(resource)"
            if reaches(.update) { return .update(path: "\(collection)/\(name)") }
            guard reaches(.create) else { continue }
            // The API calls the webhooks before it finds that the name is taken.
            var copy = object.members
            copy["metadata"] = .object(metadata.filter { ["name", "labels", "annotations"].contains($0.key) })
            return .create(.object(copy), in: collection)
        }
        return nil
    }

    private static func labels(matching selector: LabelSelector) -> [String: String] {
        var labels = selector.matchLabels ?? [:]
        for requirement in selector.matchExpressions ?? [] where [.among, .exists].contains(requirement.operator) {
            labels[requirement.key] = labels[requirement.key] ?? requirement.values?.first ?? "true"
        }
        return labels
    }
}
