import ClusterModel

/// Builds API paths. Names become path segments only here, because an empty name would turn a request for one object into a request for all
/// of them.
enum APIPath {
    static let nodes = "/api/v1/nodes"
    static let events = "/api/v1/events"
    static let volumes = "/api/v1/persistentvolumes"

    static func node(_ name: String) throws -> String { "\(nodes)/\(try segment(name))" }

    static func pods(namespace: String?) throws -> String {
        guard let namespace else { return "/api/v1/pods" }
        return "/api/v1/namespaces/\(try segment(namespace))/pods"
    }

    static func pod(_ pod: PodObservation) throws -> String {
        "\(try pods(namespace: pod.namespace))/\(try segment(pod.name))"
    }

    /// Returns `/api/v1` or `/apis/GROUP/VERSION`.
    static func group(of apiVersion: String) throws -> String {
        let parts = try apiVersion.split(separator: "/", omittingEmptySubsequences: false).map { try segment(String($0)) }
        switch parts.count {
        case 1: return "/api/\(parts[0])"
        case 2: return "/apis/\(parts[0])/\(parts[1])"
        default: throw KubernetesAPIError.impossible("'\(apiVersion)' is not a valid API version")
        }
    }

    /// Returns the path that lists a kind across all namespaces.
    static func list(_ apiVersion: String, plural: String) throws -> String {
        "\(try group(of: apiVersion))/\(try segment(plural))"
    }

    static func object(_ reference: ObjectReference, _ resource: APIResource) throws -> String {
        let group = try group(of: reference.apiVersion)
        let place = resource.namespaced ? "/namespaces/\(try segment(reference.namespace ?? "default"))" : ""
        return "\(group)\(place)/\(try segment(resource.name))/\(try segment(reference.name))"
    }

    /// Validates a name with Kubernetes' rules for path segments and percent-encodes it.
    private static func segment(_ name: String) throws -> String {
        guard !name.isEmpty, name != ".", name != "..", !name.contains("/"), !name.contains("%") else {
            throw KubernetesAPIError.impossible("'\(name)' cannot be a name in an API path")
        }
        return name.percentEncoded
    }
}
