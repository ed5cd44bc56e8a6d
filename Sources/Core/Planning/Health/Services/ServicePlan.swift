public import Bootstrap
public import ClusterModel

/// One way in which users reach a port of a Service.
public struct ServicePath: Sendable, Hashable {
    /// `NAMESPACE/NAME`
    public let service: String
    let portName: String
    /// The node whose port it is, or nil for the load balancer's.
    let node: String?
    public let target: ConnectionProbe.Target
    /// The machines that connect to it: one, and a second if that fails.
    public let sources: [String]
}

/// A connection straight to one of a Service's pods.
public struct PodConnection: Sendable {
    public let service: String
    public let source: String
    public let target: ConnectionProbe.Target
}

/// The results of connecting to the published Services.
public struct ServiceProbes: Sendable {
    public var all: [PublishedService] = []
    public var policies = IngressPolicies()
    public var tested: [ServicePath] = []
    /// The paths that kept refusing connections from all of their sources.
    public var closed: Set<ServicePath> = []
    /// The ports of ready pods that refused a connection from their own node.
    public var closedPods: Set<ConnectionProbe.Target> = []
    /// Nil if the cloud has no load balancers, or wasn't asked.
    public var balancers: [BalancerHealth]?
    public var balancerFailure: SlipwayError?

    public init() {}
}

/// Decides which connections test the published Services. Each node and each port gets a few, so the work is linear in both.
public struct ServicePlan: Sendable {
    private static let portsPerNode = 8
    /// A machine opens its connections at once.
    private static let maxPortsPerNode = 64
    private static let podsPerPort = 8

    private let spec: ClusterSpec
    /// The nodes whose network should work, sorted by name.
    private let machines: [MachineEntry]
    private let controlPlane: [String]
    private let positions: [String: Int]
    /// A cordoned node may be stopped at any moment.
    private let cordoned: Set<String>
    private let pods: [String: PodObservation]
    private let policies: IngressPolicies

    public init(state: ClusterState, nodes: [NodeObservation], pods: [PodObservation], networked: Set<String>, policies: IngressPolicies) {
        spec = state.desired.spec
        machines = networked.sorted().compactMap { state.machines[$0] }
        controlPlane = machines.filter { $0.role == .controlPlane }.map(\.name)
        positions = Dictionary(uniqueKeysWithValues: machines.enumerated().map { ($1.name, $0) })
        cordoned = Set(nodes.filter(\.unschedulable).map(\.name))
        self.policies = state.mayEnforcePolicies(with: pods) ? policies : IngressPolicies()
        let protected = self.policies.namespaces
        self.pods = pods.filter { protected.contains($0.namespace) }.keyed(by: \.title)
    }

    public func paths(to services: [PublishedService]) -> [ServicePath] {
        let ports = services.flatMap { service in service.ports.filter { isTestable($0, of: service) }.map { (service: service, port: $0) }
        }
        let everywhere = ports.filter { !$0.service.isLocal && $0.port.nodePort != nil }
        let open = machines.filter { !cordoned.contains($0.name) }
        var paths: [ServicePath?] = []
        if !everywhere.isEmpty, !open.isEmpty {
            // With two nodes for each port, a failure can be attributed to the node or to the Service.
            let wanted = max(Self.portsPerNode, (2 * everywhere.count + open.count - 1) / open.count)
            let share = min(wanted, everywhere.count, Self.maxPortsPerNode)
            for (index, machine) in open.enumerated() {
                let own = (0..<share).map { everywhere[(index * share + $0) % everywhere.count] }
                paths += own.map { path(to: $0.port, of: $0.service, on: machine) }
            }
        }
        for (service, port) in ports where service.isLocal {
            let hosts = Set(service.endpoints(of: port.name).compactMap(\.node)).subtracting(cordoned).compactMap { positions[$0] }
            paths += hosts.sorted().map { path(to: port, of: service, on: machines[$0]) }
        }
        return (paths + ports.map { balancerPath(to: $0.port, of: $0.service) }).compactMap(\.self)
    }

    /// Returns the connections that show whether the pods behind these paths listen. A policy never keeps a node from its own pods.
    public func podConnections(behind paths: [ServicePath], of services: [PublishedService]) -> [PodConnection] {
        let byTitle = services.keyed(by: \.title)
        return paths.uniqued { [$0.service, $0.portName] }.flatMap { path -> [PodConnection] in
            guard let service = byTitle[path.service] else { return [] }
            // With a local policy, each node's path ends at other pods.
            return service.endpoints(of: path.portName).prefix(service.isLocal ? .max : Self.podsPerPort).compactMap { endpoint in
                endpoint.target.map { PodConnection(service: path.service, source: endpoint.node ?? path.sources[0], target: $0) }
            }
        }
    }

    /// Returns the paths whose pods are the same in both readings. A deploy changes pods, and may close a path for a moment.
    public static func steady(_ paths: [ServicePath], from before: [PublishedService], to after: [PublishedService]) -> [ServicePath] {
        let earlier = before.keyed(by: \.title)
        let unchanged = after.filter { service in
            earlier[service.title].map { $0.endpoints == service.endpoints && $0.object["spec"] == service.object["spec"] } == true
        }
        let titles = Set(unchanged.map(\.title))
        return paths.filter { titles.contains($0.service) }
    }

    /// Returns who may connect to the pods behind a port. If they differ, some do.
    func access(to port: PublishedService.Port, of service: PublishedService) -> IngressPolicies.Access {
        let accesses = service.endpoints(of: port.name).map { endpoint in
            pods["\(service.namespace)/\(endpoint.pod ?? "")"].map { policies.access(to: $0, port: endpoint.port) }
                ?? (policies.namespaces.contains(service.namespace) ? .some : .everyone)
        }
        return Set(accesses).count == 1 ? accesses[0] : .some
    }

    /// A pod on a node with another problem would only repeat that problem.
    private func isTestable(_ port: PublishedService.Port, of service: PublishedService) -> Bool {
        let endpoints = service.endpoints(of: port.name)
        return port.isTCP && !endpoints.isEmpty
            && endpoints.allSatisfy { $0.target != nil && $0.node.map { positions[$0] != nil } != false }
            && access(to: port, of: service) == .everyone
    }

    /// Another node connects, because a machine's own connections bypass most of its firewall.
    private func path(to port: PublishedService.Port, of service: PublishedService, on machine: MachineEntry) -> ServicePath? {
        guard let address = machine.address, let nodePort = port.nodePort, let position = positions[machine.name],
            let target = ConnectionProbe.Target(host: "\(address)", port: nodePort)
        else { return nil }
        // On AWS, the control plane's security group admits no workers to these ports.
        let isShielded = machine.role == .controlPlane && spec.cloud.aws != nil
        let peers = isShielded ? controlPlane : [1, 2].map { machines[(position + $0) % machines.count].name }
        let sources = Array(peers.uniqued().filter { $0 != machine.name }.prefix(2))
        return ServicePath(
            service: service.title, portName: port.name, node: machine.name, target: target,
            sources: sources.isEmpty ? [machine.name] : sources)
    }

    /// The control plane connects, because a load balancer may not route a target's connection back to it.
    private func balancerPath(to port: PublishedService.Port, of service: PublishedService) -> ServicePath? {
        guard service.isLoadBalancer, !service.limitsSources, !controlPlane.isEmpty,
            let target = service.ingress.lazy.compactMap({ ConnectionProbe.Target(host: $0, port: port.port) }).first
        else { return nil }
        // The node's own rules take a connection to an address, and with a local policy they may have no pod for it.
        let isAddress = IPv4Address(target.host) != nil
        guard isAddress ? !service.isLocal : spec.hasEgress, spec.proxy == nil else { return nil }
        return ServicePath(service: service.title, portName: port.name, node: nil, target: target, sources: Array(controlPlane.prefix(2)))
    }
}

extension PublishedService.Endpoint {
    /// Nil for an IPv6 address.
    var target: ConnectionProbe.Target? { ConnectionProbe.Target(host: address, port: port) }
}
