import ArgumentParser
import Bootstrap
import ClusterModel
import Foundation

struct GetVersions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "versions", abstract: "List the releases of Kubernetes that can be installed.",
        usage: "slipway get versions [-o <output>]",
        discussion: """
            Every patch release of them can be chosen with --kubernetes-version; TESTED is the one that was booted. A release gets no \
            fixes after the day in FIXES UNTIL.
            """)
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    struct Item: Encodable, Sendable {
        var release: String
        var tested: String
        /// What comes with it, by upstream. Empty: the machine's own packages serve.
        var companions: [String: String]
        var fixesUntil: String
        var getsFixes: Bool
    }

    func run() async throws {
        let items = try Self.items(now: Date())
        Console.current.print(try Render.text("VersionList", Render.List(items: items), as: output) { Self.table(items) })
    }

    static func items(now: Date) throws -> [Item] {
        try SupportedVersions.releases.reversed().map { release in
            let binaries = try NodeBinaries.all(for: .controlPlane, release.booted).filter { $0.upstream != .kubernetes }
            return Item(
                release: release.title, tested: "\(release.booted)",
                companions: Dictionary(binaries.map { ($0.upstream.rawValue, $0.version) }, uniquingKeysWith: { first, _ in first }),
                fixesUntil: release.supportedUntil, getsFixes: release.getsFixes(on: now))
        }
    }

    static func table(_ items: [Item]) -> String {
        var table = Table("RELEASE", "TESTED", "ETCD", "CONTAINERD", "FIXES UNTIL")
        for item in items {
            let companions = ["etcd", "containerd"].map { item.companions[$0] ?? "the machine's" }
            table.rows.append([item.release, item.tested] + companions + [item.fixesUntil + (item.getsFixes ? "" : " (over)")])
        }
        return table.text
    }
}
