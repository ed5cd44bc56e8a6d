import ArgumentParser
import Assets
import ClusterModel
import Foundation

struct GetVersions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "versions", abstract: "List the Kubernetes releases that can be installed.",
        usage: "slipway get versions [-o <output>]",
        discussion: """
            Choose any of their patch releases with --kubernetes-version. TESTED is the one that was booted. A release that was \
            only checked against its sources is accepted with a warning. Newer ones need spec.allowUntestedVersion. A release gets no \
            fixes after the day in FIXES UNTIL.
            """)
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    struct Item: Encodable, Sendable {
        var release: String
        var status: SupportedVersions.Status?
        /// The patch release that was booted.
        var tested: String?
        /// Component versions by upstream project. Empty if the machine's own packages are used.
        var companions: [String: String]
        var fixesUntil: String
        var getsFixes: Bool

        init(_ release: SupportedVersions.Release, now: Date) throws {
            self.release = release.title
            status = SupportedVersions.status(of: release.version)
            tested = status == .tested ? "\(release.version)" : nil
            let row = try ReleaseTable.row(for: release.version).companions
            let files = release.version.usesSystemPackages ? [] : ReleaseFile.companions(row, .host)
            companions = Dictionary(files.map { ($0.upstream.rawValue, $0.version) }, uniquingKeysWith: { first, _ in first })
            fixesUntil = release.supportedUntil
            getsFixes = release.getsFixes(on: now)
        }
    }

    /// Releases, newest first. Scripts treat the first of `items` as the newest tested release, so `checked` is a separate list.
    struct List: Encodable, Sendable {
        var items: [Item]
        var checked: [Item]

        init(now: Date) throws {
            items = try SupportedVersions.tested.reversed().map { try Item($0, now: now) }
            checked = try SupportedVersions.checked.reversed().map { try Item($0, now: now) }
        }
    }

    func run() async throws {
        let list = try List(now: Date())
        Console.current.print(try Render.document("VersionList", list, as: output) { Self.table(list) })
    }

    static func table(_ list: List) -> String {
        var table = Table("RELEASE", "TESTED", "ETCD", "CONTAINERD", "FIXES UNTIL")
        for item in list.checked + list.items {
            let companions = ["etcd", "containerd"].map { item.companions[$0] ?? "the machine's" }
            table.rows.append(
                [item.release, item.tested ?? "only checked"] + companions + [item.fixesUntil + (item.getsFixes ? "" : " (over)")])
        }
        return table.text
    }
}
