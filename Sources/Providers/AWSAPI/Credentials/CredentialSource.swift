import ClusterModel

/// One place that credentials may come from.
public protocol CredentialSource: Sendable {
    /// Returns nil if this source isn't configured, so that the next one is tried. Throws if it is configured but unusable.
    func credentials() async throws -> AWSCredentials?
}

/// Credentials from `AWS_ACCESS_KEY_ID` and the related environment variables.
struct EnvironmentCredentials: CredentialSource {
    let settings: AWSSettings

    func credentials() throws -> AWSCredentials? {
        guard let id = settings.variable("AWS_ACCESS_KEY_ID") else { return nil }
        guard let secret = settings.variable("AWS_SECRET_ACCESS_KEY") else {
            throw CredentialChain.error("$AWS_ACCESS_KEY_ID is set and $AWS_SECRET_ACCESS_KEY is not", hint: "set both or neither")
        }
        return AWSCredentials(
            accessKeyID: id, secretAccessKey: Secret(secret), sessionToken: settings.variable("AWS_SESSION_TOKEN").map { Secret($0) })
    }
}
