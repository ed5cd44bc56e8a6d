import ClusterModel
import Foundation
import HostFiles

/// Renders a chart that `manifests[].files` names, with the guards of one that `chart` names.
struct ManifestChart {
    /// The chart's path in the spec.
    let name: String
    /// Its absolute path.
    let folder: String
    let boundary: SpecBoundary
    let environment: [String: String]

    /// - Parameter version: The Kubernetes version, which charts use to choose API versions.
    func render(for version: KubernetesVersion?) async throws -> [UInt8] {
        let release = URL(filePath: folder).lastPathComponent
        guard !release.hasPrefix("-") else {
            throw refusal("the folder's name is the release's name, which can't begin with '-'", "rename the folder")
        }
        let files = try files()
        let helm = try Helm(for: release, environment: environment)
        defer { helm.removeFiles() }
        let options = ["--include-crds"] + (version.map { ["--kube-version", "\($0)"] } ?? [])
        return try await helm.template(try helm.write(files), as: release, options: options)
    }

    private func files() throws -> [String: [UInt8]] {
        // A chart that is outside has had its warning, and may use the files of its own repository.
        var allowed = [boundary.sources]
        if !boundary.sources.contains(folder) { allowed.append(SourceFiles(repositoryOf: folder, environment: environment)) }
        return try ChartFolder(name: name) { path in
            guard let file = try? SourceFiles.resolved("\(folder)/\(path)") else { throw refusal("there is no such file") }
            guard !allowed.contains(where: { $0.contains(file) }) else { return file }
            let hint: Advice = "copy it into the chart"
            guard !boundary.isStrict, Self.isChartOrObjects(file) else {
                throw refusal("the link leads out of the spec's repository", hint)
            }
            try boundary.cross(at: name, "its link \(TerminalText.quoted(path)) leads out of the spec's repository", hint: hint)
            allowed.append(SourceFiles(folder: file))
            return file
        }.files()
    }

    /// A template can print any file of its chart, so a link may bring in only what `files` could name itself.
    private static func isChartOrObjects(_ file: String) -> Bool {
        if FileManager.default.fileExists(atPath: "\(file)/Chart.yaml") { return true }
        guard let bytes = try? SourceFiles.bytes(at: file, named: file, limit: .spec) else { return false }
        let lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
        let isObject = ["apiVersion:", "kind:", "metadata:"].allSatisfy { key in lines.contains { $0.hasPrefix(key) } }
        return isObject && !lines.contains { $0.contains("kind:") && $0.contains("Secret") }
    }

    private func refusal(_ cause: String, _ hint: Advice? = nil) -> SlipwayError {
        SlipwayError(.usage, doing: "reading \(name)", cause: cause, hint: hint)
    }
}
