import ArgumentParser
import ClusterModel
import Foundation
import HostFiles
import Operations

struct ExportIssuer: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "issuer", abstract: "Write the OIDC documents that AWS uses to verify pod tokens.",
        usage: "slipway export issuer <name> --out <folder> [options]",
        discussion: """
            For a cluster with spec.cloud.aws.issuerURL and no issuerStore. Serve the folder at that URL. The documents hold no secret. \
            They change twice when the service account key is rotated, and rotate then stops until you serve the new ones.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(help: ArgumentHelp("The folder that you serve at issuerURL.", valueName: "folder"), completion: .directory) var out: String
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        if out.isEmpty { throw ValidationError("--out needs the name of a folder") }
    }

    func run() async throws {
        let console = Console.current
        let issuer = try await CommandContext.with(store) { try await PodRoles($0).documents(name) }
        for document in issuer.documents {
            let file = "\(out)/\(issuer.uid)/\(document.path)"
            do {
                try Folders.create(URL(fileURLWithPath: file).deletingLastPathComponent().path)
                try UserFile.write(try document.bytes(), to: file)
            } catch let error where !(error is SlipwayError) {
                throw SlipwayError(
                    .failed, doing: "writing \(file)", cause: (error as? UserFile.Problem)?.writeMessage ?? SystemErrorText.of(error),
                    hint: "choose another folder with --out")
            }
            console.say("wrote \(file): serve it at \(issuer.url)/\(document.path)")
        }
    }
}
