import ClusterModel
import StateStore

/// Reads a user's private key, with the same permission checks as ssh.
enum PrivateKeyFile {
    /// - Throws: `.notFound` if the file is missing; `.refused` if other users can read it.
    static func read(_ path: String) throws -> Secret {
        let doing = "reading the SSH key \(path)"
        let bytes = try PrivateFile.contents(at: path) { cause, hint in
            // A public key is readable by everyone, and changing that wouldn't help.
            let remedy = path.hasSuffix(".pub") ? "this looks like a public key; pass the private one: \(path.dropLast(4))" : hint
            throw SlipwayError(.refused, doing: doing, cause: cause, hint: remedy)
        }
        guard let bytes else {
            throw SlipwayError(
                .notFound, doing: doing, cause: "there is no such file",
                hint: "correct the path; SLIPWAY_SSH_IDENTITY overrides the spec's identity")
        }
        return Secret(TextFile.body(bytes))
    }
}
