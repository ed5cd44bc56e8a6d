import Addons
import Assets
import ClusterModel
import Crypto
import Drivers
import Foundation
import HostFiles
import SpecFormat

/// Reads the charts that a spec names.
struct ChartFiles: Sendable {
    /// The spec's folder, at which the paths of local charts start.
    let folder: String
    let environment: [String: String]

    /// Reads a local chart, or prepares to fetch a remote one. Blocks.
    func read(_ manifest: ManifestSpec) throws -> ChartSource {
        let chart = manifest.settings.chart ?? ""
        let isRemote = manifest.settings.isPulled || chart.contains("://")
        let files: [String: [UInt8]]? = try isRemote ? nil : local(chart)
        var hash = SHA256()
        for file in ChartContents((files ?? [:]).mapValues { Data($0) }).files {
            hash.update(data: Array("\(file.path)\0\(file.bytes.count)\0".utf8))
            hash.update(data: file.bytes)
        }
        let copy = ChartCopy(manifest, files: files, environment: environment)
        return ChartSource(digest: isRemote ? "" : hash.finalize().hexadecimal) { try await copy.render($0, isRelease: $1) }
    }

    /// Returns the chart's files by the paths that `Helm` expects.
    private func local(_ chart: String) throws -> [String: [UInt8]] {
        let sources = SourceFiles(repositoryOf: folder, environment: environment)
        func refusal(_ cause: String, _ hint: Advice? = nil) -> SlipwayError {
            SlipwayError(.usage, doing: "reading \(chart)", cause: cause, hint: hint)
        }
        func isFolder(_ path: String) -> Bool { FileSystem().status(path, followsLinks: true)?.isFolder == true }
        let root = try sources.resolve(chart)
        guard isFolder(root) else { return [Helm.archive: try sources.bytes(chart, limit: .spec)] }
        guard FileManager.default.fileExists(atPath: "\(root)/Chart.yaml") else { throw refusal("this folder has no Chart.yaml") }
        guard !"\(try sources.resolve("."))/".hasPrefix("\(root)/") else {
            throw refusal("this is the spec's own folder", "give the chart a folder of its own")
        }
        return try ChartFolder(name: chart) { try sources.resolve("\(chart)/\($0)") }.files()
    }
}

/// A chart's files in memory. A remote chart is fetched at its first rendering.
private actor ChartCopy {
    private let manifest: ManifestSpec
    private let environment: [String: String]
    private var files: [String: [UInt8]]?

    init(_ manifest: ManifestSpec, files: [String: [UInt8]]?, environment: [String: String]) {
        self.manifest = manifest
        self.files = files
        self.environment = environment
    }

    func render(_ request: RenderRequest, isRelease: Bool) async throws -> ManifestRenderer.Output {
        let helm = try Helm(for: manifest.name, environment: environment)
        defer { helm.removeFiles() }
        let settings = manifest.settings
        if files == nil, settings.isPulled {
            files = [Helm.archive: try await helm.pull(settings)]
        } else if files == nil {
            let archive = try await PinnedFile.bytes(settings.chart ?? "", limit: ReadLimit.spec.bytes, environment: environment)
            files = [Helm.archive: archive]
        }
        let chart = try helm.write(files ?? [:])
        let pulled: [UInt8]? = settings.isPulled ? files?[Helm.archive] : nil
        let sha256 = pulled.map { SHA256.hash(data: $0).hexadecimal }
        let options = settings.crds == .skip ? [] : ["--include-crds"]
        guard !isRelease else { return try await release(chart, request, options: options, sha256: sha256, with: helm) }
        let first = try await helm.template(chart, request, options: options)
        var output = ManifestRenderer.Output(
            first: first, second: try await helm.template(chart, request, options: options), sha256: sha256)
        // Some charts insist on their current passwords in an upgrade.
        let upgrade = try? await helm.template(chart, request, options: options + ["--is-upgrade"])
        try Task.checkCancellation()
        output.upgrade = (upgrade ?? "", StoredObjects.Gaps(inTemplatesOf: files ?? [:], renderedWith: request))
        return output
    }

    /// Renders a Helm release's chart only to learn its CRDs and the names of its objects, so it may need a cluster.
    private func release(_ chart: String, _ request: RenderRequest, options: [String], sha256: String?, with helm: Helm) async throws
        -> ManifestRenderer.Output
    {
        var stored = StoredObjects.Chart(files: (files ?? [:]).mapValues { Data($0) })
        var text: String
        do {
            text = try await helm.template(chart, request, options: options)
        } catch let error as SlipwayError {
            // This fails too if Helm is missing or the chart is damaged.
            text = try await helm.definitions(of: chart)
            if options.isEmpty { text = "" }
            stored.renderingProblem = error.cause
        }
        // The files of `crds` come first, each after a comment with its path.
        var templates = text.endIndex
        var rest = text[...]
        while let mark = rest.range(of: "---\n# Source: ") {
            rest = rest[mark.upperBound...]
            guard rest.prefix(while: { $0 != "\n" }).contains("/templates/") else { continue }
            templates = mark.lowerBound
            break
        }
        var output = ManifestRenderer.Output(first: text, second: text, sha256: sha256)
        output.release = (stored, String(text[..<templates]))
        return output
    }
}
