import ClusterModel
import Foundation
import HostFiles
import Subprocess

/// Builds a kustomization with kubectl, after checking where it leads.
struct Kustomization {
    /// The environment variables that kubectl and Git need to download a remote base.
    private static let networkVariables: Set<String> = [
        "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR", "SSH_AUTH_SOCK", "XDG_CONFIG_HOME",
    ]

    /// The kustomization's path in the spec.
    let name: String
    /// Its absolute path.
    let folder: String
    let boundary: SpecBoundary
    let environment: [String: String]

    func build() async throws -> [UInt8] {
        // Kustomize would take a `..` after a link for another folder than the one that was checked.
        let folder = try SourceFiles.resolved(folder)
        let needsNetwork = try KustomizationReferences(in: folder, name: name, boundary: boundary).needsNetwork
        // Version managers install kubectl as a wrapper that needs HOME.
        let variables = environment.filter { key, _ in
            ["PATH", "HOME", "TMPDIR"].contains(key)
                || needsNetwork && (Self.networkVariables.contains(key.uppercased()) || key.hasPrefix("GIT_"))
        }.merging(["KUBECONFIG": "/dev/null"]) { $1 }
        let custom = Dictionary(uniqueKeysWithValues: variables.map { (Environment.Key(stringLiteral: $0.key), $0.value) })
        do {
            let result = try await run(
                .name("kubectl"), arguments: ["kustomize", folder], environment: .custom(custom),
                output: .bytes(limit: ReadLimit.spec.bytes), error: .string(limit: 1 << 16))
            guard !result.terminationStatus.isSuccess else { return result.standardOutput }
            throw refusal("kubectl failed: \(Self.message(in: result.standardError) ?? "no error message, \(result.terminationStatus)")")
        } catch let error as SubprocessError where error.code == .executableNotFound {
            throw refusal(
                "this is a kustomization, but kubectl is not installed", "install kubectl, or specify a file with the rendered objects")
        } catch is SubprocessError {
            throw refusal("this is a kustomization, and kubectl could not render it, or produced more than \(ReadLimit.spec.rawValue) MiB")
        }
    }

    /// Returns kustomize's error without the parts that quote a generator, which may make a Secret.
    private static func message(in errors: String) -> String? {
        // Some builds of kubectl wrap the error in a log entry.
        let text = errors.replacing(/(?m)^E\d{4} .*"command failed" err=<?/, with: "error: ").replacing(/(?m)^ >$/, with: "")
            .replacing(/`[^`]*`/, with: SecretFilter.marker)
            .replacing(/(?s)literal sources \[.*/, with: "a literal is not KEY=VALUE")
            .replacing(/(?s)(env source files: \[[^\]]*\]): (?!evalsymlink|security|Get ).*/) { "\($0.1): a line is not KEY=VALUE" }
        return ManifestFiles.errorMessage(in: text).map { Helm.withoutExcerpts($0.withoutRejectedValues) }
    }

    private func refusal(_ cause: String, _ hint: Advice? = nil) -> SlipwayError {
        SlipwayError(.usage, doing: "reading \(name)", cause: cause, hint: hint)
    }
}
