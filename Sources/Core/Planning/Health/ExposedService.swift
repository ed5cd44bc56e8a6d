import ClusterModel

/// A Service with an internal network load balancer on AWS, whose node ports admit every address. Such a load balancer keeps its clients'
/// addresses, so the cloud controller opens the workers' security group to the Service's source ranges, and by default to everyone.
struct ExposedService {
    let namespace: String
    let name: String
    let nodePorts: [Int]

    init?(_ service: JSONValue) {
        func annotation(_ name: String) -> String { service["metadata"]?["annotations"]?["service.beta.kubernetes.io/\(name)"]?.text ?? "" }
        // The cloud controller takes any other value for true.
        let isInternal = !["", "false"].contains(annotation("aws-load-balancer-internal"))
        guard isInternal, annotation("aws-load-balancer-type") == "nlb", service["spec"]?["loadBalancerClass"] == nil else { return nil }
        let listed = service["spec"]?["loadBalancerSourceRanges"]?.elements.compactMap(\.text) ?? []
        let ranges = listed.isEmpty ? annotation("load-balancer-source-ranges").split(separator: ",").map(String.init) : listed
        guard ranges.isEmpty || ranges.contains(where: { $0.filter { !$0.isWhitespace }.hasSuffix("/0") }) else { return nil }
        namespace = service["metadata"]?["namespace"]?.text ?? ""
        name = service["metadata"]?["name"]?.text ?? ""
        nodePorts = service["spec"]?["ports"]?.elements.compactMap { $0["nodePort"]?.number } ?? []
    }
}
