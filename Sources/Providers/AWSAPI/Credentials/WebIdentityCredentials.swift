import ClusterModel
import Foundation
import HostFiles

/// Role credentials obtained with a token from another identity provider, such as a Kubernetes pod's token.
struct WebIdentityCredentials: CredentialSource {
    let settings: AWSSettings
    let tokens: STSClient

    func credentials() async throws -> AWSCredentials? {
        guard let file = settings.variable("AWS_WEB_IDENTITY_TOKEN_FILE") else { return nil }
        guard let role = settings.variable("AWS_ROLE_ARN") else {
            throw CredentialChain.error("$AWS_WEB_IDENTITY_TOKEN_FILE is set and $AWS_ROLE_ARN is not", hint: "set both or neither")
        }
        return try await Self.exchange(
            file, for: AssumedRole(arn: role, session: ProfileRole.session(settings.variable("AWS_ROLE_SESSION_NAME"), tokens.context)),
            tokens: tokens)
    }

    /// Exchanges the token in `file` for the role's credentials. The file is read every time, because its issuer rotates it.
    static func exchange(_ file: String, for role: AssumedRole, tokens: STSClient) async throws -> AWSCredentials {
        guard let text = try? SmallFile.text(at: file) else {
            throw CredentialChain.error("the web identity token in \(file) cannot be read", hint: "is the file there, and readable?")
        }
        return try await tokens.assume(role, token: Secret(text.trimmingCharacters(in: .whitespacesAndNewlines)))
    }
}
