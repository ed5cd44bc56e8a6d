import Addons
import ClusterModel
import Foundation
import HostFiles
import Subprocess

/// Runs `helm` in a private folder, without the user's kubeconfig, repositories or plugins.
struct Helm: Sendable {
    /// The name of a packaged chart in the private folder.
    static let archive = "chart.tgz"
    /// The name of an unpacked one.
    static let folder = "chart"

    /// The variables that a download needs. A registry login is used only if the user names its file.
    private static let inherited: Set<String> = [
        "PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR", "HELM_REGISTRY_CONFIG",
    ]
    static let installation: Advice = "install Helm 3.17 or later: https://helm.sh/docs/intro/install/"

    private let entry: String
    let home: String
    let variables: [String: String]

    /// Creates the private folder. Call `removeFiles` afterwards.
    /// - Parameter entry: The name of the spec's entry, for errors.
    init(for entry: String, environment: [String: String]) throws {
        let home = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-helm-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: home, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
        self.entry = entry
        self.home = home
        variables = environment.filter { Self.inherited.contains($0.key.uppercased()) }
            .merging(["HOME": home, "TMPDIR": home, "KUBECONFIG": "/dev/null"]) { $1 }
    }

    func removeFiles() { try? FileManager.default.removeItem(atPath: home) }

    /// Writes a chart's files, and returns the path to pass to `template`.
    func write(_ files: [String: [UInt8]]) throws -> String {
        for (name, bytes) in files {
            let file = URL(filePath: "\(home)/\(name)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(bytes).write(to: file)
        }
        return "\(home)/\(files[Self.archive] == nil ? Self.folder : Self.archive)"
    }

    /// Returns the archive of a chart in a repository or registry.
    /// - Throws: `.unreachable` if the pull fails, or `.invalidSpec` if the source lacks the chart.
    func pull(_ settings: ManifestSpec.Settings) async throws -> [UInt8] {
        let chart = settings.chart ?? ""
        let destination = "\(home)/pulled"
        try FileManager.default.createDirectory(atPath: destination, withIntermediateDirectories: false)
        var arguments = ["pull", chart, "--version", settings.version ?? "", "--destination", destination]
        if let repository = settings.repository { arguments += ["--repo", repository] }
        // As with container runtimes, a registry on this computer needs no TLS.
        if chart.firstMatch(of: /^oci:\/\/(localhost|127\.0\.0\.1)[:\/]/) != nil { arguments.append("--plain-http") }
        let doing = "pulling the chart"
        do {
            _ = try await output(of: arguments, doing: doing, failure: .unreachable)
        } catch let error as SlipwayError where error.cause.contains(" not found in ") || error.cause.hasSuffix(": not found") {
            throw SlipwayError(
                .invalidSpec, at: Address(.addon, entry), doing: doing, cause: error.cause,
                hint: "check the entry's chart and version; the version is the chart's own, not that of its application")
        }
        do {
            let name = try FileManager.default.contentsOfDirectory(atPath: destination).first ?? Self.archive
            return try UserFile.read("\(destination)/\(name)", limit: .spec)
        } catch let problem as UserFile.Problem {
            throw SlipwayError(.invalidSpec, at: Address(.addon, entry), doing: doing, cause: problem.readMessage)
        }
    }

    /// Returns the chart's objects as YAML. The values go through standard input, so that they are in no file or argument.
    func template(_ chart: String, _ request: RenderRequest, options: [String]) async throws -> String {
        var options = ["--values", "-"] + options
        options += ["--namespace", request.namespace ?? "default", "--kube-version", request.kubernetesVersion]
        options += (BuiltInKinds.apiVersions(of: request.kubernetesVersion) + request.apiVersions).map { "--api-versions=\($0)" }
        let bytes = try await template(chart, as: request.release, options: options, input: Self.yaml(request.values))
        return String(decoding: bytes, as: UTF8.self)
    }

    func template(_ chart: String, as release: String, options: [String], input: [UInt8] = []) async throws -> [UInt8] {
        // A chart's schema can refer to any URL or file, which Helm would fetch to validate the values.
        let arguments = ["template", release, chart, "--skip-schema-validation"] + options
        do {
            return try await output(of: arguments, input: input, doing: "rendering the chart", failure: .invalidSpec)
        } catch var error as SlipwayError {
            error.cause = Self.withoutExcerpts(error.cause.withoutRejectedValues)
            throw error
        }
    }

    /// Returns the files of the `crds` folders, even those of subcharts that the values turn off.
    func definitions(of chart: String) async throws -> String {
        let text = String(
            decoding: try await output(of: ["show", "crds", chart], doing: "reading the chart", failure: .invalidSpec), as: UTF8.self)
        // Helm 3 puts nothing between the files.
        return text.replacing("\napiVersion:", with: "\n---\napiVersion:")
    }

    static func yaml(_ values: JSONValue) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let json = String(decoding: try encoder.encode(values), as: UTF8.self)
        return Array((JSONText.values(json)?.first ?? json).utf8)
    }

    func output(of arguments: [String], input: [UInt8] = [], doing: String, failure: SlipwayError.Code) async throws -> [UInt8] {
        func refusal(_ code: SlipwayError.Code, _ cause: String, _ hint: Advice?) -> SlipwayError {
            SlipwayError(code, at: Address(.addon, entry), doing: doing, cause: cause, hint: hint)
        }
        let custom = Dictionary(uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })
        do {
            let result = try await run(
                .name("helm"), arguments: Arguments(arguments), environment: .custom(custom), input: .array(input),
                output: .bytes(limit: ManifestRenderer.maximumBytes), error: .string(limit: 1 << 20))
            guard !result.terminationStatus.isSuccess else { return result.standardOutput }
            let words = ManifestFiles.errorMessage(in: result.standardError) ?? "no error message, \(result.terminationStatus)"
            throw refusal(failure, "helm failed: \(TerminalText.clean(words.replacing("\(home)/", with: "")))", Self.hint(for: words))
        } catch let error as SubprocessError where error.code == .executableNotFound {
            throw refusal(.invalidSpec, "helm is not installed", Self.installation)
        } catch let error as SubprocessError where error.code == .outputLimitExceeded {
            throw refusal(
                .invalidSpec, "its objects have more than \(ManifestRenderer.maximumBytes >> 20) MiB",
                "turn off the parts that you don't need in its values")
        } catch let error as SubprocessError {
            throw refusal(.failed, "helm could not be run: \(error)", Self.installation)
        }
    }

    /// Helm's YAML parser quotes pieces of the rendered text, which may be pieces of any value.
    static func withoutExcerpts(_ message: String) -> String {
        // A chart's `tpl` reads a value as a template.
        let message = message.contains("tpl") ? message.replacing(/function ".*" not defined/, with: "unknown function") : message
        guard let start = message.firstRange(of: "yaml: ")?.upperBound else { return message }
        let rest = String(message[start...]).replacing(/anchor '.*'/, with: "anchor <hidden>").replacing(/`.*`/, with: "<hidden>")
        return String(message[..<start]) + rest.replacing(/map key: .*/, with: "map key")
    }

    private static func hint(for message: String) -> Advice? {
        if message.contains("unknown flag") { return installation }
        if message.contains("unknown anchor") { return "the chart must quote a value that begins with '*'" }
        return message.contains("missing in charts/") ? "fetch its dependencies first: helm dependency build FOLDER" : nil
    }
}
