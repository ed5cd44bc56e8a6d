import ArgumentParser
import Operations

struct GetAddons: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "addons", abstract: "List a cluster's available and installed add-ons.",
        usage: "slipway get addons <name> [-o <output>] [options]",
        discussion: "To install one, add it to spec.addons and update the cluster.")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        try await options.print("AddonList", from: store, { Render.List(items: try await $0.addons(name)) }) { list in
            var table = Table("NAME", "STATUS", "IMAGES")
            for addon in list.items { table.add(addon.name, addon.status, addon.images.joined(separator: ",")) }
            return table.text
        }
    }
}
