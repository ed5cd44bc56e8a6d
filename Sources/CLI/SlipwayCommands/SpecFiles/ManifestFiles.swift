import Assets
import ClusterModel
import Foundation
import HostFiles
import SpecFormat

/// Reads the Kubernetes manifests that a spec refers to.
struct ManifestFiles: Sendable {
    /// The base folder for relative paths.
    let folder: String
    let environment: [String: String]
    /// Whether anything outside the spec's repository is an error.
    var isStrict = false
    var warn: @Sendable (Diagnostic) -> Void = { _ in }

    private var boundary: SpecBoundary {
        SpecBoundary(sources: SourceFiles(repositoryOf: folder, environment: environment), isStrict: isStrict, warn: warn)
    }

    /// Reads a file, a folder's YAML and JSON files (like `kubectl apply -f`), or the output of a kustomization or a chart.
    /// - Parameter release: The Kubernetes version, which charts use to choose API versions.
    func read(_ path: String, for release: KubernetesVersion? = nil) async throws -> [NamedText] {
        if path.contains("://") {
            return [try text(await PinnedFile.bytes(path, limit: ReadLimit.spec.bytes, environment: environment), of: path)]
        }
        let place = (path as NSString).expandingTildeInPath
        let whole = place.hasPrefix("/") ? place : "\(folder)/\(place)"
        var isFolder: ObjCBool = false
        guard FileManager.default.fileExists(atPath: whole, isDirectory: &isFolder), isFolder.boolValue else {
            return [try file(whole, of: path)]
        }
        let isOutside = try boundary.isOutside(whole, named: path)
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: whole).sorted() else {
            throw refusal(path, "this folder cannot be read")
        }
        let isKustomization = names.contains(where: KustomizationReferences.fileNames.contains)
        if isKustomization || names.contains("Chart.yaml") {
            let bytes =
                if isKustomization {
                    try await Kustomization(name: path, folder: whole, boundary: boundary, environment: environment).build()
                } else {
                    try await ManifestChart(name: path, folder: whole, boundary: boundary, environment: environment).render(for: release)
                }
            var text = try text(bytes, of: path)
            text.isChart = !isKustomization
            text.isOutside = isOutside
            return [text]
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
        let isOutside = try boundary.isOutside(file, named: path)
        do {
            var text = try text(UserFile.read(file, limit: .spec), of: path)
            text.isOutside = isOutside
            return text
        } catch let problem as UserFile.Problem {
            throw refusal(path, problem.readMessage)
        }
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
