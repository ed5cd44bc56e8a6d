import Addons
package import ClusterModel
import Foundation
import HostFiles
import Subprocess
import SystemPackage

/// Runs `helm` against a cluster, with the admin's credentials.
package actor HelmProgram: HelmAccess {
    /// Standard input has the kubeconfig in its first line, and then the values. Helm reads a kubeconfig several times, so the script puts
    /// it into a file that has no name by then. The loop stops Helm and cleans up if Slipway is killed.
    private static let script = """
        exec 3<>"$HOME/kubeconfig" && command -p rm "$HOME/kubeconfig" && IFS= read -r line && printf '%s\\n' "$line" >&3 || exit
        while kill -0 $$; do
          kill -0 $PPID || { kill $$; command -p sleep 3; command -p rm -rf "$HOME"; kill -KILL 0; }
          command -p sleep 0.2
        done 3<&- >/dev/null 2>&1 &
        KUBECONFIG=/proc/self/fd/3 exec helm "$@"
        """

    private let environment: [String: String]
    private let server: APIEndpoint?
    private var version: Int?

    /// - Parameter server: an API server to use in place of the cluster's.
    package init(environment: [String: String], server: APIEndpoint? = nil) {
        // Slipway's own client reaches the API without a proxy.
        self.environment = environment.filter { $0.key == "PATH" }
        self.server = server
    }

    package func majorVersion() async throws -> Int {
        if let version { return version }
        let helm = try Helm(for: "helm", environment: environment)
        defer { helm.removeFiles() }
        let doing = "checking the helm program, which helmReleases need"
        do {
            let text = String(decoding: try await helm.output(of: ["version", "--short"], doing: doing, failure: .failed), as: UTF8.self)
            guard let match = text.firstMatch(of: /v([0-9]+)\.([0-9]+)/), let major = Int(match.1), (major, Int(match.2) ?? 0) >= (3, 17)
            else {
                let found = TerminalText.quoted(text.prefix { !$0.isNewline })
                throw SlipwayError(.invalidSpec, doing: doing, cause: "its version is \(found)", hint: Helm.installation)
            }
            version = major
            return major
        } catch var error as SlipwayError {
            error.address = nil
            throw error
        }
    }

    package nonisolated func run(_ command: HelmCommand, against endpoint: APIEndpoint) async throws -> [UInt8] {
        let helm = try Helm(for: "helm", environment: environment)
        defer { helm.removeFiles() }
        var arguments = command.arguments
        // With pipes, Helm would die at its first message after Slipway's death, before it has recorded its revision as failed.
        let input = try TemporaryFile()
        let output = try TemporaryFile()
        let errors = try TemporaryFile()
        try input.append(try Self.kubeconfig(for: server ?? endpoint) + [UInt8(ascii: "\n")])
        if let (files, values) = command.chart {
            arguments += [try helm.write(files.mapValues { [UInt8]($0) }), "--values", "-"]
            try input.append(try Helm.yaml(values))
        }
        func descriptor(_ file: TemporaryFile) -> FileDescriptor { FileDescriptor(rawValue: file.descriptor.number) }
        try descriptor(input).seek(offset: 0, from: .start)
        var options = PlatformOptions()
        // Ctrl-C lets running steps finish. If they don't, Helm gets a moment to record its revision as failed.
        options.createSession = true
        options.teardownSequence = [.send(signal: .terminate, toProcessGroup: true, allowedDurationToNextStep: .seconds(5))]
        let variables = Dictionary(uniqueKeysWithValues: helm.variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })
        let result = try await Subprocess.run(
            .path("/bin/sh"), arguments: Arguments(["-c", Self.script, "helm"] + arguments), environment: .custom(variables),
            platformOptions: options, input: .fileDescriptor(descriptor(input), closeAfterSpawningProcess: false),
            output: .fileDescriptor(descriptor(output), closeAfterSpawningProcess: false),
            error: .fileDescriptor(descriptor(errors), closeAfterSpawningProcess: false))
        withExtendedLifetime(input) {}
        try Task.checkCancellation()
        guard !result.terminationStatus.isSuccess else { return try output.read(from: 0, count: output.size) }
        let text = String(decoding: try errors.read(from: 0, count: errors.size), as: UTF8.self)
        let line = ManifestFiles.errorMessage(in: text) ?? "no error message, \(result.terminationStatus)"
        let message = line.replacing(/^Error: ([A-Z]+ FAILED: )?/, with: "")
        throw HelmFailure(Helm.withoutExcerpts(message.replacing("\(helm.home)/", with: "")))
    }

    private static func kubeconfig(for endpoint: APIEndpoint) throws -> [UInt8] {
        func encoded(_ bytes: some Sequence<UInt8>) -> JSONValue { .string(Data(bytes).base64EncodedString()) }
        var cluster: [String: JSONValue] = [
            "server": .string(endpoint.url), "certificate-authority-data": encoded(endpoint.authority.utf8),
        ]
        if let address = endpoint.connectsTo, let url = URL(string: endpoint.url), let host = url.host() {
            cluster["server"] = .string("https://\(address):\(url.port ?? 443)")
            cluster["tls-server-name"] = .string(host)
        }
        let user: JSONValue = [
            "client-certificate-data": encoded(endpoint.certificate.utf8), "client-key-data": encoded(endpoint.key.reveal()),
        ]
        return try Helm.yaml([
            "apiVersion": "v1", "kind": "Config", "current-context": "slipway",
            "clusters": [["name": "slipway", "cluster": .object(cluster)]],
            "users": [["name": "slipway", "user": user]],
            "contexts": [["name": "slipway", "context": ["cluster": "slipway", "user": "slipway"]]],
        ])
    }
}
