public import ClusterModel
import Synchronization

/// The Hetzner Cloud provider. It identifies a cluster's resources by the label with its uid.
///
/// A project has 3,600 requests an hour, which Slipway shares with the cluster's controllers. The provider therefore caches what never
/// changes, and tries a change before it reads whether the change is needed.
public final class HetznerCloud: CloudWithDefaults, FloatingAddressService, LoadBalancerService, VolumeService {
    public let provider = CloudProvider.hetzner
    let api: HetznerAPI
    let actions: ActionPoller
    let context: RunContext
    let say: @Sendable (String) -> Void
    let known = Mutex(Cache())
    /// A network accepts one change at a time.
    let networkChanges = WorkQueue()
    /// So does a load balancer.
    let targetChanges = WorkQueue()
    /// Lets the first of several new servers look up or create what they share.
    let sharedLookups = WorkQueue()
    let recentMachines = RecentRead<[MachineRecord]>()
    let recentObservation = RecentRead<CloudObservation>()
    let recentLoadBalancers = RecentRead<[Hetzner.LoadBalancer]>()

    struct Cache {
        /// The number of changes that this process has finished or given up on.
        var changes = 0
        /// The number of those that concerned a machine.
        var machineChanges = 0
        var serverTypes: [Hetzner.ServerType]?
        var locations: [Hetzner.Location]?
        /// The images that were looked up, by name or ID and architecture. Nil for one that the project doesn't have.
        var images: [[String]: Hetzner.Image?] = [:]
        /// The names of the servers that were observed, created or started, by cluster uid and server ID.
        var names: [String: [Int: String]] = [:]
        /// The latest inventory, by cluster uid. Only its IDs and addresses are relied on.
        var inventories: [String: Inventory] = [:]
        /// The IDs of SSH keys and placement groups, by name.
        var ids: [String: Int] = [:]
        /// The servers that this process has created or started, by their token. Machine names are never reused.
        var servers: [String: (id: Int, address: IPv4Address)] = [:]
        /// The addresses of the servers that a network has finished attaching, by server ID.
        var attached: [Int: IPv4Address] = [:]
        /// The tags that this process last wrote to a network, by cluster uid.
        var writtenTags: [String: [String: String]] = [:]
    }

    /// Reads `HCLOUD_TOKEN`, `HCLOUD_ENDPOINT` and the proxy variables.
    /// - Parameter isForDeletion: See `CloudLocation.isForDeletion`.
    /// - Throws: `.usage` if there is no token, or a variable is malformed.
    public init(
        environment: [String: String], isForDeletion: Bool = false, context: RunContext = .live, say: @escaping @Sendable (String) -> Void
    ) throws {
        let api = try HetznerAPI(environment: environment, isForDeletion: isForDeletion, context: context, say: say)
        self.api = api
        actions = ActionPoller(api: api, context: context)
        self.context = context
        self.say = say
    }

    public static func isConfigured(_ environment: [String: String]) -> Bool { HetznerAPI.token(in: environment) != nil }

    public var calls: [String: Int]? { api.calls }
    public var loadBalancers: (any LoadBalancerService)? { self }
    public var persistentVolumes: (any VolumeService)? { self }

    // MARK: Errors

    /// Runs `work`, adding `address` to its errors and `doing` to Hetzner's.
    func at<Value>(_ address: Address?, doing: String, _ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as HetznerError {
            let reported = error.reported(doing: doing)
            throw address.map { reported.at($0) } ?? reported
        } catch let error as SlipwayError {
            throw address.map { error.at($0) } ?? error
        }
    }

    /// Like `at`, for work that makes earlier reads obsolete.
    func changing<Value>(_ address: Address, doing: String, _ work: () async throws -> Value) async throws -> Value {
        defer {
            known.withLock { known in
                known.changes += 1
                if address.kind == .machine { known.machineChanges += 1 }
            }
        }
        return try await at(address, doing: doing, work)
    }

    // MARK: Changes

    /// Creates a resource, or returns the cluster's own with this name, which an earlier run or a request without a response has created.
    /// - Returns: The resource and its unfinished actions, which are unknown for an existing one.
    /// - Throws: `.refused` if the name is taken by a resource that isn't the cluster's.
    func create<Item: LabeledResource>(
        _ kind: Item.Type, named name: String, of cluster: ClusterIdentity, tags: [String: String] = [:], _ fields: JSONValue
    ) async throws -> (item: Item, actions: [Hetzner.Action]?) {
        do {
            let body = fields.merging(["name": .string(name), "labels": Labels.json(tags, of: cluster)])
            let response: Envelope<Item> = try await api.send("POST", Item.collection, body: body)
            guard let item = response.items.first else {
                throw HetznerError(operation: "POST \(Item.collection)", missing: Item.key)
            }
            return (item, response.actions)
        } catch let error as HetznerError {
            // Any error can hide an earlier success: that may have used up a limit, or the last server of a type.
            guard let item = try await api.find(kind, named: name) else { throw error }
            guard item.belongs(to: cluster) else {
                throw SlipwayError(
                    .refused, doing: "creating \(name)",
                    cause: "the project has a \(Item.key) with this name (ID \(item.id)) that isn't labeled with the cluster's uid",
                    hint: "it is left alone; use another project or another cluster name")
            }
            return (item, nil)
        }
    }

    /// Starts an action on a resource, and waits for it.
    /// - Parameter isDone: Checks after an error whether the change has happened anyway.
    func perform<Item: Resource>(
        _ command: String, on item: Item, _ body: JSONValue = [:], unless isDone: (Item) -> Bool = { _ in false }
    ) async throws {
        do {
            let response: Envelope<Item> = try await api.send("POST", "\(item.path)/actions/\(command)", body: body)
            try await actions.wait(for: response.actions)
        } catch let error as HetznerError {
            guard let current = try await api.find(Item.self, id: item.id), isDone(current) else { throw error }
        }
    }

    /// Deletes a resource, if it still exists, and waits until it is gone.
    func delete<Item: Resource>(_ item: Item) async throws {
        do {
            let response: Envelope<Item> = try await api.send("DELETE", item.path)
            try await actions.wait(for: response.actions)
        } catch let error as HetznerError where error.code == "not_found" {
        }
    }

    /// Adds tags to a resource that was just read. Hetzner replaces all labels, so the request repeats the others.
    func tag<Item: LabeledResource>(_ item: Item, with tags: [String: String], of cluster: ClusterIdentity) async throws {
        let labels = Labels.json(item.tags.merging(tags) { $1 }, of: cluster)
        let _: Envelope<Item> = try await api.send("PUT", item.path, body: ["labels": labels])
    }
}
