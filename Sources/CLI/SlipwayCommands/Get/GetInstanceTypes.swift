import ArgumentParser
import ClusterModel
import Operations

struct GetInstanceTypes: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "instance-types", abstract: "List instance types and their allocatable resources.",
        usage: "slipway get instance-types [--cloud <cloud>] [-o <output>]",
        discussion: """
            A node reserves part of its machine for the system and for Kubernetes itself. The rest is allocatable: the amount that its \
            pods can request.
            """)
    @Option(help: ArgumentHelp("The cloud provider: \(CloudProvider.offeredText)."), completion: NameCompletion.clouds)
    var cloud = CloudProvider.byDefault.rawValue
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    /// CPU and memory in Kubernetes quantity notation.
    struct Quantities: Encodable, Sendable {
        var cpu: String
        var memory: String

        init(_ resources: ComputeResources) {
            cpu = resources.cpuQuantity
            memory = resources.memoryQuantity
        }
    }

    /// The reserved and allocatable resources for one role on one instance type.
    struct Share: Encodable, Sendable {
        var reserved: Quantities
        var allocatable: Quantities

        init(_ type: InstanceType, _ role: MachineRole, sharesHost: Bool) {
            reserved = Quantities(NodeReservation.total(role, on: sharesHost ? nil : type))
            allocatable = Quantities(type.allocatable(role, sharesHost: sharesHost))
        }
    }

    struct Summary: Encodable, Sendable {
        var name: String
        var capacity: Quantities
        var controlPlane: Share
        var worker: Share
        var fits: Bool
        /// The reason why the type doesn't fit.
        var obstacle: String?

        init(_ offer: InstanceOffer, sharesHost: Bool) {
            name = offer.type.name
            capacity = Quantities(offer.type.resources)
            controlPlane = Share(offer.type, .controlPlane, sharesHost: sharesHost)
            worker = Share(offer.type, .worker, sharesHost: sharesHost)
            fits = offer.obstacle == nil
            obstacle = offer.obstacle
        }
    }

    func run() async throws {
        guard let provider = CloudProvider.offered.first(where: { $0.rawValue == cloud }) else {
            throw SlipwayError(
                .usage, doing: "reading --cloud", cause: "unknown cloud '\(cloud)'",
                hint: "one of: \(CloudProvider.offered.map(\.rawValue).joined(separator: ", "))")
        }
        let commandEnvironment = CommandEnvironment.current
        let infrastructure = try commandEnvironment.infrastructure(CloudLocation(provider), { commandEnvironment.console.say($0) })
        let offers = try await infrastructure.cloud.instanceTypes()
        await infrastructure.hosts.close()
        let list = Render.List(items: offers.map { Summary($0, sharesHost: provider.traits.sharesHost) })
        commandEnvironment.console.print(try Render.document("InstanceTypeList", list, as: output) { Self.table(list.items) })
    }

    static func table(_ items: [Summary]) -> String {
        func text(_ quantities: Quantities) -> String { "\(quantities.cpu), \(quantities.memory)" }
        var table = Table("NAME", "CPU", "MEMORY", "WORKER PODS", "CONTROL PLANE PODS", "FITS")
        for item in items {
            table.add(
                item.name, item.capacity.cpu, item.capacity.memory, text(item.worker.allocatable), text(item.controlPlane.allocatable),
                item.fits ? "yes" : "no")
        }
        let workers = Array(Set(items.map { text($0.worker.reserved) }))
        let worker = workers.count == 1 ? workers[0] : "\(text(Quantities(NodeReservation.total(.worker)))) and 3.4Mi for each pod"
        let controlPlaneNode = Quantities(NodeReservation.total(.controlPlane))
        let reserved = "A worker reserves \(worker) for its system, a control plane node \(text(controlPlaneNode)).\n"
        let blockers = items.compactMap { item in item.obstacle.map { "\(item.name) does not fit: \($0)\n" } }
        return table.text + "\n" + reserved + blockers.joined()
    }
}
