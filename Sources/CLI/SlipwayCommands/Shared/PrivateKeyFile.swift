import ClusterModel
import StateStore

/// A person's private key, as ssh itself would take it.
enum PrivateKeyFile {
    /// - Throws: `.notFound`; `.refused` when others may read it.
    static func read(_ path: String) throws -> Secret {
        let doing = "reading the SSH key \(path)"
        let bytes = try PrivateFile.contents(at: path) { throw SlipwayError(.refused, doing: doing, cause: $0, hint: $1) }
        guard let bytes else {
            throw SlipwayError(.notFound, doing: doing, cause: "there is no such file", hint: "name the private key, not the .pub file")
        }
        return Secret(TextFile.body(bytes))
    }
}
