import ClusterModel

extension Hetzner {
    struct LoadBalancer: ProtectedResource {
        struct PublicNet: Decodable, Sendable {
            struct PublicAddress: Decodable, Sendable { var ip: String? }

            var ipv4: PublicAddress?
        }

        struct Service: Decodable, Sendable {
            var port: Int
            var destination: Int?

            enum CodingKeys: String, CodingKey {
                case port = "listen_port"
                case destination = "destination_port"
            }
        }

        struct Health: Decodable, Sendable {
            var port: Int?
            /// `healthy`, `unhealthy`, or `unknown` until the first check.
            var status: String?

            enum CodingKeys: String, CodingKey {
                case status
                case port = "listen_port"
            }
        }

        struct Target: Decodable, Sendable {
            /// Nil for a target that is an address or a label selector.
            var server: Reference?
            var health: [Health]?

            enum CodingKeys: String, CodingKey {
                case server
                case health = "health_status"
            }
        }

        static let key = "load_balancer"
        var id: Int
        var name: String
        var labels: [String: String]
        @UnusedByDeletion var publicNet: PublicNet
        @UnusedByDeletion var privateNets: [Server.PrivateNet]
        @UnusedByDeletion var services: [Service]
        @UnusedByDeletion var targets: [Target]
        var protection: Protection?

        enum CodingKeys: String, CodingKey {
            case id, name, labels, services, targets, protection
            case publicNet = "public_net"
            case privateNets = "private_net"
        }

        /// Whether the cloud controller manages it. The controller adds no label that names the cluster.
        var isOfService: Bool { labels["hcloud-ccm/service-uid"] != nil }

        func isAttached(to network: Int?) -> Bool { privateNets.contains { $0.network == network } }
        func hasTarget(_ server: Int) -> Bool { targets.contains { $0.server?.id == server } }

        /// Returns the IDs of the servers that get new connections to a port.
        func healthyServers(on port: Int) -> [Int] {
            targets.filter { $0.health?.contains { $0.port == port && $0.status == "healthy" } == true }.compactMap { $0.server?.id }
        }
    }
}
