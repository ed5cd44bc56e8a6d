public import ClusterModel

import struct Foundation.Date

/// A Service of the type NodePort or LoadBalancer, with its ready endpoints.
public struct PublishedService: Sendable {
    struct Port: Sendable {
        var name: String
        var port: Int
        var nodePort: Int?
        var isTCP: Bool
    }

    /// One port of a ready pod.
    struct Endpoint: Sendable, Hashable {
        /// The name of the Service's port.
        var portName: String
        var address: String
        var port: Int
        var node: String?
        var pod: String?
    }

    let object: JSONValue
    public let namespace: String
    public let name: String
    let isLoadBalancer: Bool
    let ports: [Port]
    /// The names and addresses of its load balancer.
    let ingress: [String]
    private(set) var endpoints: [Endpoint] = []
    /// True even if the pods have none of the ports that it names.
    private(set) var hasReadyPods = false

    /// Returns nil for any other Service, and for one that is being deleted.
    public init?(_ object: JSONValue) {
        guard let metadata = object["metadata"], metadata["deletionTimestamp"] == nil, let type = object["spec"]?["type"]?.text,
            ["NodePort", "LoadBalancer"].contains(type)
        else { return nil }
        self.object = object
        namespace = metadata["namespace"]?.text ?? ""
        name = metadata["name"]?.text ?? ""
        isLoadBalancer = type == "LoadBalancer"
        ports = (object["spec"]?["ports"]?.elements ?? []).map { port in
            Port(
                name: port["name"]?.text ?? "", port: port["port"]?.number ?? 0, nodePort: port["nodePort"]?.number,
                isTCP: port["protocol"] ?? "TCP" == "TCP")
        }
        ingress = (object["status"]?["loadBalancer"]?["ingress"]?.elements ?? []).compactMap { ($0["ip"] ?? $0["hostname"])?.text }
    }

    /// Returns the Services with the ready endpoints of these EndpointSlices.
    public static func adding(_ slices: [JSONValue], to services: [PublishedService]) -> [PublishedService] {
        let byService = Dictionary(grouping: slices) { slice in
            "\(slice["metadata"]?["namespace"]?.text ?? "")/\(slice["metadata"]?["labels"]?["kubernetes.io/service-name"]?.text ?? "")"
        }
        return services.map { service in
            var service = service
            service.endpoints = (byService[service.title] ?? []).flatMap(endpoints).sorted { ($0.address, $0.port) < ($1.address, $1.port) }
            service.hasReadyPods = byService[service.title]?.contains { !readyEntries(of: $0).isEmpty } == true
            return service
        }
    }

    /// Returns the ready entries of an EndpointSlice.
    public static func readyEntries(of slice: JSONValue) -> [JSONValue] {
        (slice["endpoints"]?.elements ?? []).filter { $0["conditions"]?["ready"] != false }
    }

    private static func endpoints(of slice: JSONValue) -> [Endpoint] {
        let ready = readyEntries(of: slice)
        return (slice["ports"]?.elements ?? []).flatMap { port in
            ready.map { endpoint in
                // Kubernetes 1.20 names the node only in the topology.
                let node = endpoint["nodeName"] ?? endpoint["topology"]?["kubernetes.io/hostname"]
                return Endpoint(
                    portName: port["name"]?.text ?? "", address: endpoint["addresses"]?.elements.first?.text ?? "",
                    port: port["port"]?.number ?? 0, node: node?.text, pod: endpoint["targetRef"]?["name"]?.text)
            }
        }
    }

    var title: String { "\(namespace)/\(name)" }
    var nodePorts: Set<Int> { Set(ports.compactMap(\.nodePort)) }
    /// Whether a node forwards only to its own pods.
    var isLocal: Bool { object["spec"]?["externalTrafficPolicy"] == "Local" }
    /// Whether a controller other than the cloud's own provides its load balancer.
    var hasOwnController: Bool { object["spec"]?["loadBalancerClass"] != nil }

    /// The Unix time of its creation.
    var created: Int {
        object["metadata"]?["creationTimestamp"]?.text.flatMap { try? Int(Date($0, strategy: .iso8601).timeIntervalSince1970) } ?? 0
    }

    /// Whether its load balancer may refuse the cluster's machines on purpose.
    var limitsSources: Bool {
        let annotations = (object["metadata"]?["annotations"]?.members ?? [:]).compactMapValues(\.text)
        if annotations.keys.contains(where: { $0.hasSuffix("-security-groups") || $0.hasSuffix("-prefix-lists") }) { return true }
        let annotated = annotations["service.beta.kubernetes.io/load-balancer-source-ranges"]?.split(separator: ",").map(String.init)
        let ranges = object["spec"]?["loadBalancerSourceRanges"]?.elements.compactMap(\.text) ?? annotated ?? []
        return !ranges.isEmpty && !ranges.contains { $0.filter { !$0.isWhitespace } == "0.0.0.0/0" }
    }

    func endpoints(of port: String) -> [Endpoint] { endpoints.filter { $0.portName == port } }
}
