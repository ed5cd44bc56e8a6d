import ArgumentParser
import ClusterModel

struct VersionCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Show the version, the commit and the supported Kubernetes releases.",
        usage: "slipway version [-o <output>]",
        discussion: "slipway --version prints only the version number. slipway get versions has details about each Kubernetes release.")

    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    private struct Details: Encodable {
        struct Releases: Encodable {
            var tested = SupportedVersions.tested.map(\.title)
            var checked = SupportedVersions.checked.map(\.title)
        }

        var version = SlipwayVersion.text
        var commit: String?
        var kubernetes = Releases()

        var text: String {
            let releases = kubernetes.tested + kubernetes.checked.map { "\($0) (untested)" }
            return """
                Version:     \(version)
                Commit:      \(commit ?? "unknown")
                Kubernetes:  \(releases.joined(separator: ", "))

                """
        }
    }

    func run() async throws {
        let details = Details(commit: CommandEnvironment.current.commit)
        Console.current.print(try Render.document("Version", details, as: output) { details.text })
    }
}
