import ClusterModel

/// A kind of object in Hetzner's API.
protocol Resource: Decodable, Sendable {
    /// The key of one object in a response. With an `s`, it is the key of a list, and the list's path.
    static var key: String { get }
    var id: Int { get }
}

extension Resource {
    static var collection: String { "/\(key)s" }
    var path: String { "\(Self.collection)/\(id)" }
}

/// A resource with labels, and a name that is unique among its kind in the project.
protocol LabeledResource: Resource {
    var name: String { get }
    var labels: [String: String] { get }
}

extension LabeledResource {
    var tags: [String: String] { Labels.decode(labels) }
    func belongs(to cluster: ClusterIdentity) -> Bool { tags[Tag.clusterUID] == cluster.uid }
}

/// A resource that a user can protect from deletion.
protocol ProtectedResource: LabeledResource {
    var protection: Hetzner.Protection? { get }
}

/// The objects of Hetzner's API, with only the fields that Slipway reads.
enum Hetzner {
    struct Reference: Decodable, Sendable { var id: Int }
    struct Named: Decodable, Sendable { var name: String }

    struct Protection: Decodable, Sendable { var delete: Bool }

    /// Hetzner's announcement that it will withdraw a server type or an image.
    struct Deprecation: Decodable, Sendable {
        /// A time in ISO 8601 format.
        var unavailableAfter: String

        enum CodingKeys: String, CodingKey { case unavailableAfter = "unavailable_after" }
    }

    struct Problem: Decodable, Sendable {
        var code: String
        var message: String
    }

    /// A change that Hetzner has accepted and carries out in the background.
    struct Action: Resource {
        static let key = "action"
        var id: Int
        @UnusedByDeletion var command: String
        var status: String
        var error: Problem?

        var isRunning: Bool { status == "running" }
    }

    struct Location: Resource {
        static let key = "location"
        var id: Int
        var name: String
        var networkZone: String

        enum CodingKeys: String, CodingKey {
            case id, name
            case networkZone = "network_zone"
        }
    }

    struct ServerType: Resource {
        struct Offer: Decodable, Sendable {
            var name: String
            var available: Bool?
            var deprecation: Deprecation?
        }

        static let key = "server_type"
        var id: Int
        var name: String
        var cores: Int
        /// In GB, by which Hetzner means GiB.
        var memory: Double
        /// In GB.
        var disk: Double
        var architecture: String
        var locations: [Offer]
    }

    struct Image: Resource {
        static let key = "image"
        var id: Int
        var architecture: String
        var deprecation: Deprecation?
    }

    struct Server: ProtectedResource {
        struct PublicAddress: Decodable, Sendable { var ip: IPv4Address }

        struct PublicNet: Decodable, Sendable {
            var ipv4: PublicAddress?
            var firewalls: [Reference]?
            var floatingIPs: [Int]

            enum CodingKeys: String, CodingKey {
                case ipv4, firewalls
                case floatingIPs = "floating_ips"
            }
        }

        struct PrivateNet: Decodable, Sendable {
            var network: Int
            var ip: IPv4Address?
        }

        static let key = "server"
        var id: Int
        var name: String
        var labels: [String: String]
        @UnusedByDeletion var status: String
        @UnusedByDeletion var location: Named
        @UnusedByDeletion var type: Named
        @UnusedByDeletion var publicNet: PublicNet
        @UnusedByDeletion var privateNets: [PrivateNet]
        /// In GB. A type change keeps it.
        @UnusedByDeletion var diskSize: Double
        var protection: Protection?

        enum CodingKeys: String, CodingKey {
            case id, name, labels, status, location, protection
            case diskSize = "primary_disk_size"
            case type = "server_type"
            case publicNet = "public_net"
            case privateNets = "private_net"
        }
    }

    struct Route: Decodable, Sendable, Equatable {
        var destination: String
        var gateway: String

        var json: JSONValue { ["destination": .string(destination), "gateway": .string(gateway)] }
    }

    struct Network: ProtectedResource {
        struct Subnet: Decodable, Sendable {
            var range: IPv4CIDR?
            var gateway: IPv4Address

            enum CodingKeys: String, CodingKey {
                case gateway
                case range = "ip_range"
            }
        }

        static let key = "network"
        var id: Int
        var name: String
        var labels: [String: String]
        @UnusedByDeletion var range: IPv4CIDR
        @UnusedByDeletion var subnets: [Subnet]
        @UnusedByDeletion var routes: [Route]
        var servers: [Int]
        var loadBalancers: [Int]?
        var protection: Protection?

        enum CodingKeys: String, CodingKey {
            case id, name, labels, subnets, routes, servers, protection
            case range = "ip_range"
            case loadBalancers = "load_balancers"
        }
    }

    /// A server or load balancer in a network. `id` is that resource's own.
    struct Member: Resource {
        static let key = "member"
        var id: Int
        var type: String
        var ip: IPv4Address?
        var status: String
    }

    struct Firewall: LabeledResource {
        static let key = "firewall"
        var id: Int
        var name: String
        /// The API's schema doesn't promise labels for a firewall.
        var optionalLabels: [String: String]?
        /// The rules stay unparsed, so that those of others can be written back unchanged.
        @UnusedByDeletion var rules: [JSONValue]
        /// Servers, and label selectors with the servers that they match.
        var appliedTo: [JSONValue]?

        var labels: [String: String] { optionalLabels ?? [:] }

        var servers: [Int] {
            let targets = (appliedTo ?? []).flatMap { [$0] + ($0["applied_to_resources"]?.elements ?? []) }
            return targets.compactMap { $0["server"]?["id"]?.number }
        }

        enum CodingKeys: String, CodingKey {
            case id, name, rules
            case appliedTo = "applied_to"
            case optionalLabels = "labels"
        }
    }

    struct FloatingIP: ProtectedResource {
        static let key = "floating_ip"
        var id: Int
        var name: String
        var labels: [String: String]
        @UnusedByDeletion var ip: String
        var server: Int?
        var protection: Protection?
    }

    struct PlacementGroup: LabeledResource {
        static let key = "placement_group"
        var id: Int
        var name: String
        var labels: [String: String]
    }

    struct SSHKey: LabeledResource {
        static let key = "ssh_key"
        var id: Int
        var name: String
        var labels: [String: String]
    }

    struct Volume: ProtectedResource {
        static let key = "volume"
        var id: Int
        var name: String
        var labels: [String: String]
        @UnusedByDeletion var size: Double
        var server: Int?
        var protection: Protection?
    }
}

/// The body of a successful response: one object or a page of them, and the actions that the request has started.
struct Envelope<Item: Resource>: Decodable, Sendable {
    var items: [Item] = []
    var actions: [Hetzner.Action] = []
    var nextPage: Int?
    /// Whether the response has a list, even an empty one.
    var hasList = false
    var hasPagination = false

    private struct Key: CodingKey {
        var stringValue: String
        var intValue: Int? { nil }

        init(_ name: String) { stringValue = name }
        init?(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: Key.self)
        items = try fields.decodeIfPresent([Item].self, forKey: Key(Item.key + "s")) ?? []
        hasList = fields.contains(Key(Item.key + "s"))
        if let item = try fields.decodeIfPresent(Item.self, forKey: Key(Item.key)) { items.append(item) }
        if let action = try fields.decodeIfPresent(Hetzner.Action.self, forKey: Key("action")) { actions.append(action) }
        for name in ["actions", "next_actions"] { actions += try fields.decodeIfPresent([Hetzner.Action].self, forKey: Key(name)) ?? [] }
        let next = try fields.decodeIfPresent(JSONValue.self, forKey: Key("meta"))?["pagination"]?["next_page"]
        nextPage = next?.number
        hasPagination = next != nil
    }
}
