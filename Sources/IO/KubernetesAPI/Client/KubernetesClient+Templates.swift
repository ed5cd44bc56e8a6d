public import ClusterModel
import Foundation

extension KubernetesClient {
    public func podTemplates() async throws -> [PodTemplate] {
        try await reporting("listing pod templates") {
            let deployments = try await templates(of: "Deployment", in: "apps/v1") ?? []
            let statefulSets = try await templates(of: "StatefulSet", in: "apps/v1") ?? []
            // Kubernetes 1.20 has only the beta version.
            var cronJobs = try await templates(of: "CronJob", in: "batch/v1")
            if cronJobs == nil { cronJobs = try await templates(of: "CronJob", in: "batch/v1beta1") }
            return deployments + statefulSets + (cronJobs ?? [])
        }
    }

    /// Returns nil if the API doesn't serve the kind.
    private func templates(of kind: String, in apiVersion: String) async throws -> [PodTemplate]? {
        let request = APIRequest(.get, try APIPath.list(apiVersion, plural: "\(kind.lowercased())s"))
        do {
            let list = try await versionedList(request) { (object: JSONValue) in PodTemplate(of: object, kind: kind, apiVersion: apiVersion)
            }
            return list.items.compactMap(\.self)
        } catch KubernetesAPIError.refused(let failure) where failure.status == 404 {
            return nil
        }
    }
}

extension PodTemplate {
    /// Returns nil for a Deployment that wants pods, because those show what it creates.
    init?(of object: JSONValue, kind: String, apiVersion: String) {
        if kind == "Deployment", object["spec"]?["replicas"] != 0 { return nil }
        let name = object["metadata"]?["name"]?.text ?? ""
        let namespace = object["metadata"]?["namespace"]?.text ?? ""
        let spec = object["spec"]?["jobTemplate"]?["spec"] ?? object["spec"]
        let json: JSONValue = [
            "metadata": ["name": .string(name), "namespace": .string(namespace)], "spec": spec?["template"]?["spec"] ?? [:],
        ]
        guard let pod = try? JSONDecoder().decode(PodObject.self, from: Data(json.withDefaultRequests.canonicalBytes())) else { return nil }
        let owner = Application(namespace: namespace, kind: kind, name: name, apiVersion: apiVersion)
        self.init(owner: owner, pod: pod.observation, revision: StatefulSetRevision(of: object))
    }
}

extension JSONValue {
    /// The pod with each container's limits standing in for missing requests. The API server does that for pods, but not for templates.
    fileprivate var withDefaultRequests: JSONValue {
        var lists: [String: JSONValue] = [:]
        for list in ["initContainers", "containers"] {
            let containers = (self["spec"]?[list]?.elements ?? []).map { container in
                let limits = container["resources"]?["limits"] ?? [:]
                return container.merging(["resources": ["requests": limits.merging(container["resources"]?["requests"] ?? [:])]])
            }
            lists[list] = .array(containers)
        }
        return merging(["spec": .object(lists)])
    }
}
