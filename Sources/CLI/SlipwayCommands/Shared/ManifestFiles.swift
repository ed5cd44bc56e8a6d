import Assets
import ClusterModel
import Foundation
import HostFiles
import SpecFormat
import Subprocess

/// Reads the Kubernetes manifests that a spec refers to.
struct ManifestFiles: Sendable {
    /// The base folder for relative paths.
    let folder: String
    let environment: [String: String]
    /// Called for each subfolder that is skipped.
    var warn: @Sendable (Diagnostic) -> Void = { _ in }

    /// The maximum size of a download or a program's output. A spec's total limit may be lower.
    private static let limit = ReadLimit.spec.bytes

    /// Reads a file, a folder's YAML and JSON files (like `kubectl apply -f`), or the output of a kustomization or a chart.
    /// - Parameter release: The Kubernetes version, which charts use to choose API versions.
    func read(_ path: String, for release: KubernetesVersion? = nil) async throws -> [NamedText] {
        if path.contains("://") {
            return [try text(await PinnedFile.bytes(path, limit: Self.limit, environment: environment), of: path)]
        }
        let place = (path as NSString).expandingTildeInPath
        let whole = place.hasPrefix("/") ? place : "\(folder)/\(place)"
        var isFolder: ObjCBool = false
        guard FileManager.default.fileExists(atPath: whole, isDirectory: &isFolder), isFolder.boolValue else {
            return [try file(whole, of: path)]
        }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: whole).sorted() else {
            throw refusal(path, "this folder cannot be read")
        }
        if names.contains(where: ["kustomization.yaml", "kustomization.yml", "Kustomization"].contains) {
            return [located(try await output(of: "kubectl", ["kustomize", whole], for: path, "a kustomization"), at: whole)]
        }
        if names.contains("Chart.yaml") {
            let version = release.map { ["--kube-version", "\($0)"] } ?? []
            var text = try await output(
                of: "helm", ["template", URL(filePath: whole).lastPathComponent, whole, "--include-crds"] + version, for: path, "a chart")
            text.isChart = true
            return [located(text, at: whole)]
        }
        let title = path.hasSuffix("/") ? String(path.dropLast()) : path
        let folders = names.filter {
            FileManager.default.fileExists(atPath: "\(whole)/\($0)", isDirectory: &isFolder) && isFolder.boolValue
        }
        for name in folders where hasManifests("\(whole)/\(name)") {
            warn(
                Diagnostic(
                    .warning, path: "", message: "the folder \(TerminalText.quoted(name)) in it is skipped, as with kubectl",
                    suggestion: "add \(TerminalText.clean("\(title)/\(name)")) to files", file: title))
        }
        let files = names.filter { Self.isManifestName($0) && !folders.contains($0) }
        guard !files.isEmpty else { throw refusal(path, "there is no YAML or JSON file in this folder") }
        return try files.map { name in
            do {
                return try file("\(whole)/\(name)", of: "\(title)/\(name)")
            } catch let error as SlipwayError {
                // The error is shown next to the spec's path, which is the folder, so include the file's name.
                throw refusal(path, "\(TerminalText.clean(name)): \(error.cause)", error.hint)
            }
        }
    }

    private static func isManifestName(_ name: String) -> Bool {
        [".yaml", ".yml", ".json"].contains { name.lowercased().hasSuffix($0) }
    }

    private func hasManifests(_ folder: String) -> Bool {
        FileManager.default.enumerator(atPath: folder)?.contains { ($0 as? String).map(Self.isManifestName) == true } == true
    }

    private func file(_ file: String, of path: String) throws -> NamedText {
        do {
            return located(try text(UserFile.read(file, limit: .spec), of: path), at: file)
        } catch let problem as UserFile.Problem {
            throw refusal(path, problem.readMessage)
        }
    }

    private func located(_ text: NamedText, at file: String) -> NamedText {
        var text = text
        text.isOutside = !SourceFiles(folder: folder).contains(file)
        return text
    }

    private func text(_ bytes: [UInt8], of path: String) throws -> NamedText {
        let bytes = TextFile.body(bytes)
        guard let text = String(validating: bytes, as: UTF8.self) else {
            let line = TextFile.validPart(bytes).utf8.count { $0 == UInt8(ascii: "\n") } + 1
            throw refusal(path, "its line \(line) is not UTF-8 text", "save it as UTF-8")
        }
        // Normalize line endings: YAML treats both alike, and the spec is easier to read with one kind.
        let plain = text.utf8.contains(UInt8(ascii: "\r")) ? text.replacing("\r\n", with: "\n") : text
        return NamedText(name: path, text: plain.utf8.last == UInt8(ascii: "\n") ? plain : plain + "\n")
    }

    private func output(of program: String, _ arguments: [String], for path: String, _ kind: String) async throws -> NamedText {
        let variables = Dictionary(
            uniqueKeysWithValues: CommandEnvironment.forChildProcesses(environment).map {
                (Environment.Key(stringLiteral: $0.key), $0.value)
            })
        do {
            let result = try await run(
                .name(program), arguments: Arguments(arguments), environment: .custom(variables), output: .bytes(limit: Self.limit),
                error: .string(limit: 1 << 16))
            guard result.terminationStatus.isSuccess else {
                let words = Self.errorMessage(in: result.standardError)
                throw refusal(path, "\(program) failed: \(words ?? "no error message, \(result.terminationStatus)")")
            }
            return try text(result.standardOutput, of: path)
        } catch let error as SubprocessError where error.code == .executableNotFound {
            throw refusal(
                path, "this is \(kind), but \(program) is not installed", "install \(program), or specify a file with the rendered objects")
        } catch is SubprocessError {
            throw refusal(path, "this is \(kind), and \(program) could not render it, or produced more than \(Self.limit >> 20) MiB")
        }
    }

    /// Extracts the error from a program's stderr. It may follow warnings and span several lines, and helm appends advice about flags.
    static func errorMessage(in text: String) -> String? {
        let lines = text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
            .filter { !$0.isEmpty && !$0.hasPrefix("Use --debug flag") }
        guard let first = lines.firstIndex(where: { $0.lowercased().hasPrefix("error:") }) else { return lines.last }
        return lines[first...].prefix(10).joined(separator: " ")
    }

    private func refusal(_ path: String, _ cause: String, _ hint: Advice? = nil) -> SlipwayError {
        SlipwayError(.usage, doing: "reading \(path)", cause: cause, hint: hint)
    }
}
