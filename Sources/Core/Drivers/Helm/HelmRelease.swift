import Addons
package import ClusterModel
import Foundation
import HostFiles

/// Reads one Helm release, and runs Helm on it.
package struct HelmRelease: Sendable {
    /// The parts of a revision that Slipway compares. Helm stores and prints the same JSON.
    struct Content: Decodable {
        struct Hook: Decodable {
            var kind: String?
            var name: String?
            var manifest: String?
            var events: [String]?
        }

        struct Chart: Decodable { var metadata: JSONValue? }

        var manifest: String?
        var hooks: [Hook]?
        var chart: Chart?
        /// The user's values.
        var config: JSONValue?
    }

    let namespace: String
    let name: String
    let state: ClusterState
    let cluster: RetryingAccess
    private let api: APIConnection
    private let program: (any HelmAccess)?

    /// - Parameter id: `NAMESPACE/NAME`.
    package init(_ id: String, state: ClusterState, api: APIConnection, program: (any HelmAccess)?, run: RunContext) async throws {
        namespace = String(id.prefix { $0 != "/" })
        name = String(id.dropFirst(namespace.count + 1))
        self.state = state
        self.api = api
        self.program = program
        cluster = RetryingAccess(access: try await api.access(state), run: run)
    }

    var id: String { "\(namespace)/\(name)" }
    var entry: ManifestSpec? { state.desired.spec.helmReleases?.first { $0.releaseID == id } }
    var timeout: Seconds { entry?.helm.timeout ?? ManifestSpec.HelmOptions.defaultTimeout }

    /// Returns a command for the user to run.
    func command(_ verb: String) -> ShellCommand { "helm --kube-context \(state.name) --namespace \(namespace) \(verb) \(name)" }

    // MARK: Revisions

    /// Returns the revisions, oldest first.
    func history() async throws -> [HelmRevision] {
        try await cluster.metadata(at: "/api/v1/namespaces/\(namespace)/secrets?labelSelector=owner%3Dhelm,name%3D\(name)")
            .compactMap(HelmRevision.init(metadata:)).sorted { $0.number < $1.number }
    }

    func content(of revision: HelmRevision) async throws -> Content { try decode(Content.self, try await json(of: revision)) }

    /// A nil value removes the label.
    func label(_ revision: HelmRevision, _ labels: [HelmRevision.Label: String?]) async throws {
        let members = Dictionary(uniqueKeysWithValues: labels.map { ($0.key.rawValue, $0.value.map(JSONValue.string) ?? .null) })
        try await cluster.patch(path: revision.path, ["metadata": ["labels": .object(members)]])
    }

    /// Helm has no command for this.
    func change(_ revision: HelmRevision, status: String? = nil, manifest: String? = nil) async throws {
        let status = status ?? revision.status
        var changed = try decode(JSONValue.self, try await json(of: revision)).merging(["info": ["status": .string(status)]])
        if let manifest { changed = changed.merging(["manifest": .string(manifest)]) }
        let packed = Data(try Gzip.compress([UInt8](try JSONEncoder().encode(changed)))).base64EncodedData().base64EncodedString()
        try await cluster.patch(
            path: revision.path, ["metadata": ["labels": ["status": .string(status)]], "data": ["release": .string(packed)]])
    }

    private func json(of revision: HelmRevision) async throws -> [UInt8] {
        let text = try await cluster.get(path: revision.path)?["data"]?["release"]?.text
        let packed: Data? = text.flatMap { Data(base64Encoded: $0) }.flatMap { Data(base64Encoded: $0) }
        return packed.flatMap { Gzip.decompress([UInt8]($0)) } ?? []
    }

    private func decode<Value: Decodable>(_ type: Value.Type, _ json: [UInt8]) throws -> Value {
        guard let value = try? JSONDecoder().decode(type, from: Data(json)) else {
            throw SlipwayError(
                .failed, doing: "reading the Helm release", cause: "a revision is missing, or has a format that Slipway doesn't know",
                hint: "\(command: command("history"))")
        }
        return value
    }

    // MARK: Helm

    /// Returns what Helm would install now.
    func dryRun(_ operation: HelmRevision.Operation, _ chart: (files: [String: Data], values: JSONValue)) async throws -> Content {
        // The caller checks who owns the objects, so that it can name all of them.
        try decode(Content.self, try await run(operation, chart, ["--dry-run=server", "--take-ownership", "--output=json"]))
    }

    /// Renders the chart against the cluster. Unlike `dryRun`, this works while a revision is pending.
    /// - Throws: `HelmFailure` if the chart doesn't render.
    func renderTemplates(_ operation: HelmRevision.Operation, _ chart: (files: [String: Data], values: JSONValue)) async throws {
        let program = try Self.require(program)
        var arguments = ["template", name, "--namespace", namespace, "--dry-run=server", "--take-ownership"] + Self.options(for: chart)
        if operation == .upgrade { arguments.append("--is-upgrade") }
        // Helm 3 asks the cluster for its version and its kinds only with this option, which Helm 4 rejects next to `--dry-run`.
        if try await program.majorVersion() == 3 { arguments.append("--validate") }
        _ = try await program.run(HelmCommand(arguments, chart: chart, timeout: timeout.duration), against: try await api.endpoint(state))
    }

    /// - Throws: `HelmFailure` if Helm fails.
    @discardableResult
    func run(_ operation: HelmRevision.Operation, _ chart: (files: [String: Data], values: JSONValue)?, _ options: [String]) async throws
        -> [UInt8]
    {
        let program = try Self.require(program)
        var arguments = [operation.rawValue, name, "--namespace", namespace, "--timeout", "\(timeout)"] + options
        if operation != .uninstall {
            arguments += Self.options(for: chart) + [operation == .install ? "--replace" : "--reset-values"]
            // Server-side apply rejects changes that many charts make, and Helm 3 doesn't have it.
            if try await program.majorVersion() > 3 { arguments.append("--server-side=false") }
        }
        return try await program.run(
            HelmCommand(arguments, chart: chart, timeout: timeout.duration), against: try await api.endpoint(state))
    }

    private static func options(for chart: (files: [String: Data], values: JSONValue)?) -> [String] {
        // Slipway applies the CRDs.
        var options = ["--skip-crds"]
        if chart.map({ ChartContents($0.files).hasOnlyLocalSchemas }) != true { options.append("--skip-schema-validation") }
        return options
    }

    package static func require(_ program: (any HelmAccess)?) throws -> any HelmAccess {
        guard let program else { throw SlipwayError(.usage, doing: "running helm", cause: "this cloud has no API that Helm can reach") }
        return program
    }
}
