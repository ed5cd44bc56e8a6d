public import ClusterModel
import Templates

/// The tests that a health check runs on one machine, in one round trip.
public struct MachineProbe: Sendable {
    public struct Peer: Sendable {
        public var name: String
        public var bridge: IPv4Address
        /// The addresses of pods on the peer. One response is enough.
        public var pods: [IPv4Address]

        public init(name: String, bridge: IPv4Address, pods: [IPv4Address]) {
            self.name = name
            self.bridge = bridge
            self.pods = pods
        }
    }

    /// A port that the machine forwards to a pod.
    public struct HostPort: Sendable {
        var host: IPv4Address
        var pod: IPv4Address
        var port: PodObservation.ForwardedPort

        public init(_ port: PodObservation.ForwardedPort, of pod: IPv4Address, on machine: IPv4Address) {
            host = port.hostIP ?? machine
            self.pod = pod
            self.port = port
        }

        fileprivate var fields: String { "\(host),\(port.hostPort),\(pod),\(port.containerPort)" }
    }

    public var role: MachineRole
    /// The address of its pod bridge. Nil if the user installs the pod network.
    public var source: IPv4Address?
    /// The prefix length of its pod range. If it is set, Services are tested from a temporary network namespace on the bridge.
    public var podPrefix: Int?
    public var mtu: Int?
    public var peers: [Peer] = []
    /// Whether the peers are also tested for lost packets.
    public var countsLosses = false
    public var hostPorts: [HostPort] = []
    /// The address of the `kubernetes` Service. If it is set, kubelet and containerd are tested too.
    public var apiService: IPv4Address?
    /// The addresses of that Service's endpoints, by machine.
    public var apiServers: [String: IPv4Address] = [:]
    /// The address that kube-proxy listens on.
    public var proxy: IPv4Address?
    public var dnsService: IPv4Address?
    /// The addresses of the machine's own DNS pods.
    public var dnsPods: [IPv4Address] = []
    /// The DNS server to query for a name outside the cluster.
    public var outsideDNS: IPv4Address?
    public var components: [NodeService] = []
    /// The API's address in users' kubeconfigs.
    public var apiURL: String?
    /// A name or address at which only the API servers of `controlPlane` may answer.
    public var apiName: String?
    /// The names of the control plane's machines.
    public var controlPlane: [String] = []
    /// An address that only one machine may hold.
    public var floatingAddress: IPv4Address?
    /// Whether the machine's disks, restarts and drop-ins are tested.
    private var testsItself = true

    public init(role: MachineRole) { self.role = role }

    /// The tests that help to judge another machine: the clock, pings, DNS and `components`. Pings and DNS queries show whether a failure
    /// is that machine's alone.
    public var asWitness: MachineProbe {
        var probe = self
        probe.apiService = nil
        probe.proxy = nil
        probe.testsItself = false
        return probe
    }

    public var script: HostScript {
        let ports: [NodeService: Int] = [.scheduler: NodePorts.scheduler, .controllerManager: NodePorts.controllerManager]
        let servers: [String] = apiServers.map { "\($0.key),\($0.value),\(NodePorts.api)" }.sorted()
        let variables: [(String, String?)] = [
            ("SOURCE", source?.description), ("MTU", mtu?.description),
            ("PEERS", peers.map { ([$0.name] + ([$0.bridge] + $0.pods).map(\.description)).joined(separator: ",") }.joined(separator: " ")),
            ("API_SERVICE", apiService?.description), ("PROXY", proxy.map { "\($0):\(NodePorts.proxyHealth)" }),
            ("KUBELET", apiService == nil ? nil : "127.0.0.1:\(NodePorts.kubeletHealth)"),
            ("DNS_PODS", dnsPods.map(\.description).joined(separator: " ")), ("OUTSIDE_DNS", outsideDNS?.description),
            ("DNS_SERVICE", dnsService?.description), ("POD_PREFIX", podPrefix?.description),
            ("API_URL", apiURL), ("FLOATING", floatingAddress?.description), ("WATCHED", testsItself ? Self.watchedUnits : nil),
            ("DNS_QUERY", Self.serviceQuery), ("ROOT_QUERY", Self.rootQuery), ("RESOLV_CONF", NodePaths.podResolvConf),
            ("UNITS", components.compactMap { unit in ports[unit].map { "\(unit.rawValue),\($0)" } }.joined(separator: " ")),
            ("API_NAME", apiName), ("CONTROL_PLANE", controlPlane.joined(separator: " ")),
            ("BURST", countsLosses ? "64" : nil), ("HOST_PORTS", hostPorts.map(\.fields).joined(separator: " ")),
            ("DISKS", disks.joined(separator: " ")), ("API_SERVERS", servers.joined(separator: " ")),
        ]
        let name = HostScript.Name.probe(
            peers: peers.map(\.name), components: components.filter { ports[$0] != nil }, testsService: apiService != nil,
            testsBridge: source != nil, testsFloatingAddress: floatingAddress != nil)
        let assignments: String = variables.map { "\($0)=\(($1 ?? "").shellQuoted)\n" }.joined()
        return HostScript(name, "# machine probe\n" + assignments + Self.template)
    }

    /// Parses the script's output, and keeps only the results of tests that this probe asked for. The machine can print anything, but
    /// the names in a result end up in suggested commands.
    public func result(from output: String) -> Result {
        var result = Result(output)
        let servers = Set((dnsPods + [dnsService].compactMap(\.self)).map(\.description))
        result.peers = result.peers.filter { reach in peers.contains { $0.name == reach.key } }
        result.dns = result.dns.filter { servers.contains($0.key) }
        result.dnsErrors = result.dnsErrors.filter { servers.contains($0.key) }
        result.components = result.components.filter { components.contains($0.key) }
        result.disks = disks.compactMap { folder in result.disks.first { $0.folder == folder } }
        result.restarting = result.restarting.filter { Self.isWatched($0.key) }
        result.apiServers = result.apiServers.filter { apiServers[$0.key] != nil }
        result.dropIns = result.dropIns.filter { Self.isWatched($0.unit) }
        result.closedHostPorts.formIntersection(hostPorts.map(\.port.hostPort))
        if apiName == nil { result.foreignAPIServers = [] }
        if floatingAddress == nil { result.holdsFloatingAddress = nil }
        return result
    }

    private var disks: [String] {
        guard testsItself else { return [] }
        return ["/var/lib/kubelet", "/var/lib/containerd", "/var/log", "/run"] + (role == .controlPlane ? [NodePaths.etcdData] : [])
    }

    private static func isWatched(_ unit: String) -> Bool {
        NodeService(rawValue: unit) != nil || unit.hasPrefix("slipway-") && unit.isShortWord
    }

    /// The pattern also covers the units that providers and optional features install.
    private static let watchedUnits = (NodeService.allCases.map(\.unit).filter { !$0.hasPrefix("slipway-") } + ["slipway-*.service"])
        .joined(separator: " ")
    private static let template = NodeTemplates.probeScript
    private static let serviceQuery = DNSProbe.escaped(DNSProbe.query(service: DNSProbe.apiService))
    private static let rootQuery = DNSProbe.escaped(DNSProbe.query(service: nil))
}

extension MachineProbe {
    /// The script's parsed output. A test that didn't run counts as passed.
    public struct Result: Sendable, Equatable {
        public enum Reach: String, Sendable {
            case ok, unreachable
            /// Small packets arrive, but full-size ones don't.
            case largePackets = "large-packets"
            /// The peer's bridge responds, but its pods don't.
            case pods
            /// Its pods respond to pings, but TCP connections to them time out.
            case noTCP = "no-tcp"
            /// More than one packet in twenty is lost.
            case lossy
        }

        /// A file that changes one of Slipway's units, and isn't Slipway's.
        public struct DropIn: Sendable, Equatable {
            /// The unit's name without the suffix.
            public var unit: String
            public var path: String
            /// Whether it is among the spec's `files`.
            public var isFromSpec: Bool

            /// Returns nil unless the path is that of a single service's drop-in, and is safe to put into a command.
            init?(path: String, isFromSpec: Bool) {
                guard path.isShortWord, let match = path.wholeMatch(of: /[a-z\/]+\/systemd\/[a-z.]+\/([^\/]+)\.service\.d\/[^\/]+\.conf/),
                    path.hasPrefix("/")
                else { return nil }
                self.unit = String(match.1)
                self.path = path
                self.isFromSpec = isFromSpec
            }
        }

        public struct Component: Sendable, Equatable {
            public enum Health: String, Sendable { case ok, refused, failed }

            public var health: Health
            public var restarts: Int
            /// The uptime in seconds.
            public var uptime: Int
        }

        public struct Disk: Sendable, Equatable {
            public var folder: String
            public var isReadOnly: Bool
            public var freeBytes: Double
            /// The fraction of free inodes, or nil if the file system has no fixed number.
            public var freeInodes: Double?
        }

        /// The machine's clock as a Unix time.
        public var time: Int?
        public var peers: [String: Reach] = [:]
        public var reachesService = true
        /// The ports that don't lead to their pods, although those listen.
        public var closedHostPorts: Set<Int> = []
        public var resolvesLocalhost = true
        /// Whether each API server's machine answers connections from pods, by name.
        public var apiServers: [String: Bool] = [:]
        /// The link towards other nodes' pods, if forwarding is off on it.
        public var closedLink: String?
        /// The chains of the machine's own firewall that have dropped packets of any kind.
        public var droppingChains: [String] = []
        public var dropIns: [DropIn] = []
        public var isProxyHealthy = true
        /// The daemons that are active, but don't respond.
        public var hung: Set<NodeService> = []
        public var isKubeletListening = true
        /// The restart count of each unit that keeps restarting, by name without the suffix.
        public var restarting: [String: Int] = [:]
        /// The units that started in the last 45 seconds, by name without the suffix.
        public var started: Set<String> = []
        /// The seconds since kubelet started.
        public var uptime: Int?
        public var forwards = true
        /// Whether iptables sees the packets that cross the pod bridge.
        public var filtersBridge = true
        public var resolvesOutside = true
        /// Whether the DNS Service answers only some queries.
        public var losesQueries = false
        /// The response code of each DNS server that answered with an error, by address.
        public var dnsErrors: [String: Int] = [:]
        public var reachesAPIURL = true
        /// The addresses behind `apiName` at which an API server has a certificate of this cluster, but is none of its machines.
        public var foreignAPIServers: [IPv4Address] = []
        /// Nil if it wasn't tested.
        public var holdsFloatingAddress: Bool?
        /// Whether each DNS server resolved the `kubernetes` Service, by address.
        public var dns: [String: Bool] = [:]
        public var components: [NodeService: Component] = [:]
        public var disks: [Disk] = []
        public var usedAddresses = 0

        /// Ignores lines that it doesn't know, such as a login banner. Use `result(from:)` for a real machine's output.
        public init(_ output: String) {
            for line in output.split(separator: "\n") {
                let words = line.split(separator: " ").map(String.init)
                guard words.count > 1 else { continue }
                switch (words[0], words.count) {
                case ("time", 2): time = Int(words[1])
                case ("peer", 3): peers[words[1]] = Reach(rawValue: words[2])
                case ("service", 2): reachesService = false
                case ("host-port", 2): if let port = Int(words[1]) { closedHostPorts.insert(port) }
                case ("localhost", 2): resolvesLocalhost = false
                case ("api-server", 3): apiServers[words[1]] = words[2] == "ok"
                case ("link-forwarding", 2): if words[1].isShortWord, !words[1].contains("/") { closedLink = words[1] }
                case ("dropping", 2): if words[1].isShortWord, droppingChains.count < 4 { droppingChains.append(words[1]) }
                case ("drop-in", 3):
                    if dropIns.count < 32, let file = DropIn(path: words[1], isFromSpec: words[2] == "spec") { dropIns.append(file) }
                case ("proxy", 2): isProxyHealthy = false
                case ("hung", 2): if let daemon = NodeService(rawValue: words[1]) { hung.insert(daemon) }
                case ("uptime", 2): uptime = Int(words[1])
                case ("forwarding", 2): forwards = false
                case ("outside", 2): resolvesOutside = false
                case ("dns", _):
                    dns[words[1]] = words.last == "0"
                    dnsErrors[words[1]] = words.last == "0" ? nil : words.last.flatMap { Int($0) }
                case ("lossy", 2): losesQueries = true
                case ("bridge-filter", 2): filtersBridge = false
                case ("down", 2): isKubeletListening = false
                case ("restarting", 3): restarting[words[1]] = Int(words[2])
                case ("started", 2): if MachineProbe.isWatched(words[1]) { started.insert(words[1]) }
                case ("api-url", 2): reachesAPIURL = words[1] == "ok"
                case ("foreign-api", 2):
                    if foreignAPIServers.count < 8, let address = IPv4Address(words[1]) { foreignAPIServers.append(address) }
                case ("floating", 2): holdsFloatingAddress = words[1] == "held"
                case ("addresses", 2): usedAddresses = Int(words[1]) ?? 0
                case ("unit", 5):
                    guard let unit = NodeService(rawValue: words[1]), let health = Component.Health(rawValue: words[2]) else { continue }
                    components[unit] = Component(health: health, restarts: Int(words[3]) ?? 0, uptime: Int(words[4]) ?? 0)
                case ("disk", 7):
                    let numbers = words[3...].compactMap { Double($0) }
                    guard numbers.count == 4 else { continue }
                    disks.append(
                        Disk(
                            folder: words[1], isReadOnly: words[2] == "ro", freeBytes: numbers[0] * numbers[1],
                            freeInodes: numbers[3] > 0 ? numbers[2] / numbers[3] : nil))
                default: continue
                }
            }
        }
    }
}
