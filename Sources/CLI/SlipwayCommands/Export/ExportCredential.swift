import ArgumentParser
import ClusterModel
import Foundation
import Operations
import PKI

/// The credential plugin that kubeconfigs from `export kubeconfig --auth-plugin` run.
struct ExportCredential: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "credential",
        abstract: "Print a one-hour certificate and its key in kubectl's credential plugin format.",
        usage: "slipway export credential <name> [--as <person>] [options]")

    private static let lifetime: Duration = .seconds(3600)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(name: .customLong("as"), help: ArgumentHelp("Export for a user in spec.access.people.", valueName: "person"))
    var person: String?
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let entry = try await CommandContext.with(store) { context in
            try await AdminAccess(context).kubeconfig(name, ttl: Self.lifetime, for: person.map { .person($0) } ?? .administrator)
        }
        guard case .certificate(let certificate, let key) = entry.login else { return }
        let encoder = JSONEncoder()
        encoder.dateEncodingStrategy = .iso8601
        encoder.outputFormatting = .withoutEscapingSlashes
        console.printUnfiltered(
            String(decoding: try encoder.encode(ExecCredential(certificate: certificate, key: key)), as: UTF8.self) + "\n")
    }

    /// Returns a kubeconfig login that runs this command. It finds the store and key from any working directory.
    static func login(_ name: String, person: String?, store: StoreOptions) throws -> KubeconfigEntry.Login {
        let program: String
        do {
            program = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        } catch {
            throw SlipwayError(.failed, doing: "looking for the path of the slipway binary", cause: "/proc cannot be read")
        }
        let who = person.map { ["--as", $0] } ?? []
        return .program(program, arguments: ["export", "credential", name] + who + (try store.access.portableArguments()))
    }
}
