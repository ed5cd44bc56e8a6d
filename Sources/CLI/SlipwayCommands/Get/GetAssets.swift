import Addons
public import ArgumentParser
import Assets
import Bootstrap
import ClusterModel
import Foundation
import Operations
import SpecFormat

struct GetAssets: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "assets", abstract: "List or fetch the binaries and images that nodes need, and show where they come from.",
        usage: "slipway get assets [--fetch] [--mirror <folder>] [options]",
        discussion: """
            Lists the Kubernetes binaries, the pod sandbox image and the add-on images. --all adds the etcd, containerd, runc and CNI \
            plugins for that release, for machines whose image lacks them (local machines have them). --fetch downloads everything into \
            the cache, where create finds it, and verifies the upstream checksums. An interrupted fetch resumes where it stopped.

            --mirror writes everything to a folder in the layout of the official releases, for machines without internet access. \
            It has the images of every add-on, unless --cloud or -f narrows them down.

            Examples:
              slipway get assets --kubernetes-version 1.36.3 --all
              slipway get assets --assets https://mirror.example/kubernetes --fetch
              slipway get assets --kubernetes-version 1.36.3 --mirror /srv/kubernetes
              slipway get assets -f cluster.yaml --mirror /srv/kubernetes
            """)

    @Option(
        name: .shortAndLong, help: ArgumentHelp("Use this spec's release, components and add-ons. Repeatable.", valueName: "file"),
        completion: .file())
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Option(help: "Leave out the add-ons of other clouds.") var cloud: OfferedCloud?
    @Option(help: .kubernetesVersion, completion: NameCompletion.releases) var kubernetesVersion: String?
    @Option(help: ArgumentHelp("amd64 or arm64. Default: this machine's.", valueName: "arch")) var arch: Architecture?
    @Option(help: ArgumentHelp("official, or a mirror's folder or URL (or $SLIPWAY_ASSETS).", valueName: "source")) var assets: String?
    @Flag(help: "Include components that machine images may lack.") var all = false
    @Flag(help: "Include the ECR credential provider for nodes on AWS.") var ecr = false
    @Option(help: ArgumentHelp("Override the version of etcd, containerd, runc or cniPlugins. Repeatable.", valueName: "name=version"))
    var component: [String] = []
    @Flag(help: "Download to the cache.") var fetch = false
    @Option(
        help: ArgumentHelp("Download everything to this folder, as a mirror for --assets.", valueName: "folder"), completion: .directory)
    var mirror: String?
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    /// One row of the list.
    struct Item: Encodable, Sendable {
        var component: String
        var version: String?
        var architecture: Architecture
        /// A URL or a path.
        var source: String
        /// The cached file; nil without --fetch.
        var path: String?
        var sha256: String?
        var size: Int?
    }

    func validate() throws {
        if cloud != nil, !file.isEmpty { throw ValidationError("--cloud can't be used with -f") }
    }

    func run() async throws {
        let commandEnvironment = CommandEnvironment.current
        let console = commandEnvironment.console
        let spec = file.isEmpty ? nil : try await SpecFile.read(file, console: console).spec
        if let spec, spec.kubernetesVersion == nil, kubernetesVersion == nil {
            console.say(
                "the spec has no kubernetesVersion, so this is the newest release; for an existing cluster, add --kubernetes-version")
        }
        let board = output == .table ? DownloadDisplay(console, page: commandEnvironment.terminal) : nil
        let lines = DownloadLog { console.quote($0) }
        let source = try AssetSources.resolve(
            assets ?? commandEnvironment.variable("SLIPWAY_ASSETS") ?? AssetSources.official, architecture: arch ?? .host,
            cacheRoot: AssetCache.defaultRoot(environment: commandEnvironment.environment), environment: commandEnvironment.environment
        ) { progress in
            if let board { board.show(progress) } else { lines.show(progress) }
        }
        let interrupt = Interrupt()
        let signals = commandEnvironment.handlesSignals ? Signals(interrupt) { console.quote($0) } : nil
        defer { signals?.stop() }
        let items: [Item]
        do {
            items = try await interrupt.cancelling { try await self.items(of: source, for: spec) }
        } catch {
            await source.close()
            throw error
        }
        await source.close()
        console.print(try Render.document("AssetList", Render.List(items: items), as: output) { table(items) })
    }

    private func items(of source: any ClosableAssetSource, for spec: ClusterSpec?) async throws -> [Item] {
        let version = try await version(of: source, for: spec)
        let held = try await mirrorVersions(of: source, for: version)
        let companions = try ReleaseTable.row(for: version).companions.applying(version.usesSystemPackages ? nil : held)
            .applying(spec?.components).applying(try pins())
        let addons = Addon.all(on: spec?.cloud.provider ?? cloud?.provider, with: version).filter { addon in
            guard let spec else { return true }
            return spec.hasDefaultAddons && Addon.isDefault(addon.name) || spec.wantedAddons.contains { $0.name == addon.name }
        }
        // Two add-ons can share an image.
        var seen: Set<ContainerImage> = []
        var images = addons.flatMap { $0.images(version, tags: held?.images) }.filter { seen.insert($0).inserted }
        if fetch || mirror != nil {
            // Older mirrors don't contain the add-on images.
            var there: [ContainerImage] = []
            for image in images where try await source.has(image) { there.append(image) }
            images = there
        }
        let extras: [NodeBinary] = ecr ? NodeBinaries.forECR(version) : []
        let listed = try await source.assets(
            for: version, companions: all || mirror != nil || !component.isEmpty ? companions : nil, extras: extras, images: images)
        if let mirror {
            try await MirrorFolder.add(
                version, companions: companions, imageNamed: NodeImages.pause, extras: extras, images: images, from: source,
                to: URL(fileURLWithPath: mirror).path)
        }
        guard fetch else { return listed.map { item($0, nil) } }
        return try await withThrowingTaskGroup(of: (Int, AssetFile).self) { group in
            for (index, asset) in listed.enumerated() {
                group.addTask { (index, try await source.fetch(asset, for: version, imageNamed: NodeImages.pause)) }
            }
            var files: [Int: AssetFile] = [:]
            for try await (index, file) in group { files[index] = file }
            return listed.enumerated().map { item($1, files[$0]) }
        }
    }

    /// Returns nil if the source is unreachable or lacks the release. The list then shows what a mirror must contain.
    private func mirrorVersions(of source: any ClosableAssetSource, for version: KubernetesVersion) async throws -> MirrorVersions? {
        do {
            return try await source.versions(for: version)
        } catch let error as SlipwayError where error.code == .unreachable {
            return nil
        }
    }

    private func pins() throws -> ComponentsSpec {
        var pins = ComponentsSpec()
        for text in component {
            let parts = text.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, let field = ComponentsSpec.all.first(where: { $0.name == parts[0] }),
                let version = ComponentVersion(parts[1])
            else {
                throw SlipwayError(
                    .usage, doing: "reading --component", cause: "\(TerminalText.quoted(text)) is not a component with a version",
                    hint:
                        "write NAME=VERSION, for example runc=1.4.3; the names are \(ComponentsSpec.all.map(\.name).joined(separator: ", "))"
                )
            }
            if let oldest = ComponentsSpec.oldestVersion(of: field.name), version < oldest {
                throw SlipwayError(
                    .usage, doing: "reading --component", cause: "\(field.name) \(version) is too old", hint: "use \(oldest) or later")
            }
            pins[keyPath: field.path] = ComponentSpec(version: version)
        }
        return pins
    }

    private func version(of source: any ClosableAssetSource, for spec: ClusterSpec?) async throws -> KubernetesVersion {
        if kubernetesVersion == nil, let version = spec?.kubernetesVersion { return version }
        guard let kubernetesVersion else { return try await source.newestVersion() }
        guard let choice = ReleaseChoice(kubernetesVersion) else {
            throw SlipwayError(
                .usage, doing: "reading --kubernetes-version", cause: "'\(kubernetesVersion)' is not a release",
                hint: "for example \(ArgumentHelp.releaseExamples)")
        }
        return try await choice.version(in: source)
    }

    private func item(_ asset: NodeAsset, _ file: AssetFile?) -> Item {
        Item(
            component: asset.component, version: asset.version.isEmpty ? nil : asset.version, architecture: arch ?? .host,
            source: asset.location,
            path: file?.path, sha256: file?.sha256, size: file?.size)
    }

    private func table(_ items: [Item]) -> String {
        var table = fetch ? Table("COMPONENT", "VERSION", "SIZE", "FILE") : Table("COMPONENT", "VERSION", "SOURCE")
        for item in items {
            let size = item.size.map { Megabytes.text($0) } ?? "-"
            table.rows.append([item.component, item.version ?? "-"] + (fetch ? [size, item.path ?? "-"] : [item.source]))
        }
        return table.text
    }
}

extension Architecture: ExpressibleByArgument {}
