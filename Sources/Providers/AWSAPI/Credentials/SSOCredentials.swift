import ClusterModel
import Crypto
import Foundation

/// Single sign-on credentials. `aws sso login` caches a token, which the portal exchanges for a role's credentials.
struct SSOCredentials: Sendable {
    let settings: AWSSettings
    let transport: any AWSTransport
    let context: RunContext

    private static let timeout = Duration.seconds(20)
    /// Seconds before expiry at which a token is renewed, matching AWS's own tools.
    private static let margin: TimeInterval = 900
    private static let names = ["sso_session", "sso_start_url", "sso_region", "sso_account_id", "sso_role_name"]

    /// A profile's single sign-on settings.
    private struct SSOProfile: Sendable {
        var account: String
        var role: String
        var region: String
        /// The string whose digest names the token's cache file.
        var key: String
        /// Only the token of an `sso_session` can be renewed.
        var isSession: Bool
    }

    /// The portal's response.
    private struct Answer: Decodable {
        struct Credentials: Decodable {
            var accessKeyId: String
            var secretAccessKey: String
            var sessionToken: String
            /// Milliseconds since 1970.
            var expiration: Int
        }
        var roleCredentials: Credentials
    }

    /// Returns nil if the profile doesn't use single sign-on.
    func credentials(_ profile: [String: String], _ name: String) async throws -> AWSCredentials? {
        guard let place = try place(profile, name) else { return nil }
        let token = try await token(place, name)
        let answer = try await ask(place, token)
        switch answer.status {
        case 200: break
        case 401: throw Self.error(name, SignInError(cause: "the portal no longer accepts its token"))
        case 403, 404:
            throw CredentialChain.error(
                "the single sign-on of profile \(name) gives no role \(place.role) in account \(place.account)",
                hint: "correct sso_role_name and sso_account_id, or have the role assigned")
        default: throw CredentialChain.error("the single sign-on's portal: status \(answer.status)", hint: nil)
        }
        guard let found = try? JSONDecoder().decode(Answer.self, from: Data(answer.body)).roleCredentials else {
            throw CredentialChain.error("the single sign-on's portal returned no credentials", hint: nil)
        }
        return AWSCredentials(
            accessKeyID: found.accessKeyId, secretAccessKey: Secret(found.secretAccessKey), sessionToken: Secret(found.sessionToken),
            expiration: Date(timeIntervalSince1970: Double(found.expiration) / 1000))
    }

    private func place(_ profile: [String: String], _ name: String) throws -> SSOProfile? {
        guard Self.names.contains(where: { profile[$0] != nil }) else { return nil }
        var all = profile
        let session = profile["sso_session"]
        if let session {
            guard let found = settings.shared.sessions[session] else {
                throw CredentialChain.error(
                    "sso_session of profile \(name) is '\(session)', which does not exist",
                    hint: "add [sso-session \(session.shellWord)] to ~/.aws/config")
            }
            all.merge(found) { $1 }
        }
        func need(_ setting: String) throws -> String {
            guard let value = all[setting], !value.isEmpty else {
                throw CredentialChain.error("profile \(name) has no \(setting)", hint: "\(command: "aws configure sso --profile \(name)")")
            }
            return value
        }
        let start = try need("sso_start_url")
        return SSOProfile(
            account: try need("sso_account_id"), role: try need("sso_role_name"), region: try need("sso_region"), key: session ?? start,
            isSession: session != nil)
    }

    private func token(_ place: SSOProfile, _ name: String) async throws -> Secret {
        let digest = Insecure.SHA1.hash(data: Data(place.key.utf8)).hexadecimal
        let cache = TokenCache(
            path: "\(settings.shared.home)/.aws/sso/cache/\(digest).json", margin: Self.margin, context: context,
            end: { Self.time($0["expiresAt"]) }, renew: { try await self.renew($0, place) })
        do {
            let found = try await cache.token()
            guard let text = found["accessToken"]?.text else { throw SignInError(cause: "you are not signed in") }
            return Secret(text)
        } catch let problem as SignInError {
            throw Self.error(name, problem)
        }
    }

    private static func time(_ value: JSONValue?) -> Date? {
        guard let text = value?.text else { return nil }
        // Older cache files end timestamps with UTC instead of Z.
        return AWSTime.read(text.replacing("UTC", with: "Z"))
    }

    private func renew(_ token: JSONValue, _ place: SSOProfile) async throws -> [String: JSONValue] {
        guard place.isSession else { throw SignInError(cause: "only profiles with an sso_session can be renewed") }
        guard let registered = Self.time(token["registrationExpiresAt"]), registered > context.now() else {
            throw SignInError(cause: "it has no valid registration to be renewed with")
        }
        let server = try AWSEndpoint.url(id: "SSO OIDC", region: place.region, settings: settings, host: { $0.regional("oidc") })
        let renewal = TokenRenewal(server: server, path: "/token", transport: transport)
        let (answer, end) = try await renewal.ask(with: ["refreshToken", "clientId", "clientSecret"], of: token, at: context.now())
        guard let access = answer["accessToken"]?.text else { throw TokenRenewal.noToken }
        var changes: [String: JSONValue] = ["accessToken": .string(access), "expiresAt": end]
        changes["refreshToken"] = answer["refreshToken"]?.text.map { JSONValue.string($0) }
        return changes
    }

    private func ask(_ place: SSOProfile, _ token: Secret) async throws -> AWSHTTPResponse {
        let server = try AWSEndpoint.url(id: "SSO", region: place.region, settings: settings, host: { $0.regional("portal.sso") })
            .absoluteString
        let query = CanonicalRequest.canonicalQuery([("account_id", place.account), ("role_name", place.role)])
        let base = server.hasSuffix("/") ? String(server.dropLast()) : server
        let message = HTTPMessage(
            method: "GET", url: "\(base)/federation/credentials?\(query)", headers: [("x-amz-sso_bearer_token", token.revealText())])
        do {
            return try await transport.send(message, within: Self.timeout)
        } catch let failure as TransportFailure {
            throw CredentialChain.error("the single sign-on's portal at \(base): \(failure)", hint: "check the network connection")
        }
    }

    private static func error(_ name: String, _ problem: SignInError) -> SlipwayError {
        problem.error("profile \(name) uses single sign-on", command: "\(command: "aws sso login --profile \(name)")")
    }
}
