import ClusterModel
import SpecFormat

/// Reports a spec's references to files outside its repository. Earlier releases accepted them, so they are warnings, unless
/// `--strict-files` makes them errors.
struct SpecBoundary: Sendable {
    let sources: SourceFiles
    let isStrict: Bool
    let warn: @Sendable (Diagnostic) -> Void

    /// - Parameters:
    ///   - path: the name in the spec.
    ///   - cause: a sentence that says what is outside.
    /// - Throws: `.invalidSpec` with `--strict-files`.
    func cross(at path: String, _ cause: String, hint: Advice) throws {
        guard !isStrict else {
            throw SlipwayError(.invalidSpec, doing: "reading \(path)", cause: "\(cause), which --strict-files forbids", hint: hint)
        }
        warn(Diagnostic(.warning, path: "", message: cause, suggestion: hint, file: path))
    }

    /// Returns whether a file or folder is outside.
    /// - Throws: with `--strict-files`, the error that a `chart` or a values file would get there.
    func isOutside(_ file: String, named path: String) throws -> Bool {
        guard !sources.contains(file) else { return false }
        if isStrict { _ = try sources.resolve(path) }
        return true
    }
}
