import ClusterModel
import Mustache
import Synchronization

/// Renders a Mustache template. A tag without a value is reported as a bug instead of rendering as empty.
enum UnitTemplate {
    /// Parsed templates, cached because parsing takes longer than rendering.
    private static let known = Mutex<[String: (tags: Set<String>, template: MustacheTemplate)]>([:])

    /// - Parameters:
    ///   - values: Values that are already quoted for their context.
    ///   - flags: Whether each named section is included.
    static func render(_ template: String, values: [String: String], flags: [String: Bool] = [:]) throws -> String {
        let (tags, read) = try read(template)
        let unknown = tags.subtracting(values.keys).subtracting(flags.keys)
        guard unknown.isEmpty else {
            throw SlipwayError(
                .bug, doing: "rendering a unit", cause: "no value for \(unknown.sorted().joined(separator: ", "))")
        }
        var object: [String: Any] = values
        for (name, value) in flags { object[name] = value }
        return read.render(object)
    }

    private static func read(_ template: String) throws -> (tags: Set<String>, template: MustacheTemplate) {
        if let read = known.withLock({ $0[template] }) { return read }
        do {
            let read = (tags(in: template), try MustacheTemplate(string: "{{% CONTENT_TYPE:TEXT}}" + template))
            known.withLock { $0[template] = read }
            return read
        } catch {
            throw SlipwayError(.bug, doing: "reading a template", cause: "\(error)")
        }
    }

    private static func tags(in template: String) -> Set<String> {
        Set(
            template.split(separator: "{{", omittingEmptySubsequences: false).dropFirst().compactMap { part in
                part.firstRange(of: "}}").map { String(part[..<$0.lowerBound].drop { "#/^".contains($0) }) }
            })
    }
}
