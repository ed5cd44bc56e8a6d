import ArgumentParser
import Operations

struct GetHosts: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hosts", abstract: "List your hosts that a cluster uses, has removed or has cleaned.",
        usage: "slipway get hosts <name> [-o <output>] [options]")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        try await options.print("HostList", from: store, { Render.List(items: try await $0.hosts(name)) }) { list in
            guard !list.items.isEmpty else { return "no hosts\n" }
            var table = Table("ADDRESS", "STATUS", "POOL", "MACHINE")
            table.rows = list.items.map { [$0.address, $0.status, $0.pool ?? "-", $0.machine ?? "-"] }
            return table.text
        }
    }
}
