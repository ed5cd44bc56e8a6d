import ArgumentParser
import Assets
import ClusterModel
import Operations

struct Load: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "load",
        abstract: "Load images without using a registry.", subcommands: [LoadImageCommand.self])
}

struct LoadImageCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "image",
        abstract: "Load container images onto all current and future machines that run pods.",
        usage: "slipway load image <name> <archive|image> ... [--yes] [options]",
        discussion: """
            The state store keeps the archives, so that new machines get the images, too. Nodes do not remove them. Run it again after \
            each build: pods created from then on use the new image, unless their imagePullPolicy is Always.

            With --replace, nodes remove other tags of the same images when their disk fills.

            Examples:
              docker build --tag web:1 .
              slipway load image demo web:1 --yes
              slipway load image demo web:2 --replace --yes
              # an archive from docker save, or podman save --format docker-archive
              slipway load image demo web.tar --yes
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(
        help: ArgumentHelp("A file created by docker save, or an image in this host's docker or podman.", valueName: "archive|image"),
        completion: .file())
    var images: [String]
    @Flag(help: "Stop keeping these images' other tags.") var replace = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await SavedImages.with(images) { archives in
            try await CommandContext.building(name, store, run: run) { context in
                let result = try await LoadImages(context)(
                    name, archives.map { ($0.file, $0.images) }, replacing: replace, yes: run.yes
                ) { preview.show($0) }
                try preview.finish(result)
            }
        }
    }
}
