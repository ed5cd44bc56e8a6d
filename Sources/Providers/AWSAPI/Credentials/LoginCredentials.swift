import ClusterModel
import Crypto
import Foundation

/// Credentials from a console sign-in. `aws login` caches 15-minute credentials and a key for renewing them.
struct LoginCredentials: Sendable {
    let settings: AWSSettings
    let transport: any AWSTransport
    let context: RunContext

    /// Returns nil if the profile has no `login_session`.
    func credentials(_ profile: [String: String], _ name: String) async throws -> AWSCredentials? {
        guard let session = profile["login_session"], !session.isEmpty else { return nil }
        let folder = settings.expanded(settings.variable("AWS_LOGIN_CACHE_DIRECTORY") ?? "~/.aws/login/cache")
        let digest = SHA256.hash(data: Data(session.utf8)).hexadecimal
        let region = profile["region"].flatMap { $0.isEmpty ? nil : $0 } ?? settings.region
        let cache = TokenCache(
            path: "\(folder)/\(digest).json", margin: CredentialChain.margin / .seconds(1), context: context,
            end: { Self.keys($0["accessToken"])?.expiration }, renew: { try await self.renew($0, region: region) })
        do {
            let token = try await cache.token()
            return Self.keys(token["accessToken"])
        } catch let problem as SignInError {
            throw problem.error("profile \(name) has a login_session", command: "\(command: "aws login --profile \(name)")")
        }
    }

    private static func keys(_ value: JSONValue?) -> AWSCredentials? {
        guard let value, let id = value["accessKeyId"]?.text, let secret = value["secretAccessKey"]?.text,
            let session = value["sessionToken"]?.text
        else { return nil }
        let end = value["expiresAt"]?.text
        return AWSCredentials(
            accessKeyID: id, secretAccessKey: Secret(secret), sessionToken: Secret(session), expiration: end.flatMap(AWSTime.read))
    }

    /// - Parameter region: the fallback for cache files from older CLIs, which don't record the sign-in region.
    private func renew(_ token: JSONValue, region: String?) async throws -> [String: JSONValue] {
        guard let region = token["signInRegion"]?.text ?? region else {
            throw SignInError(cause: "no region is set in which it could be renewed", hint: "set $AWS_REGION, or region in the profile")
        }
        let server = try AWSEndpoint.url(id: "Signin", region: region, settings: settings, host: { $0.signIn })
        let renewal = TokenRenewal(server: server, path: "/v1/token", transport: transport)
        let signed = try proof(for: renewal.url, key: token["dpopKey"]?.text ?? "")
        let (answer, end) = try await renewal.ask(
            with: ["refreshToken", "clientId"], of: token, headers: [(name: "dpop", value: signed)], at: context.now())
        guard let fresh = answer["accessToken"], Self.keys(fresh) != nil else { throw TokenRenewal.noToken }
        // Merge with the old token, because the account ID is only in the file.
        var access: [String: JSONValue] = token["accessToken"]?.members ?? [:]
        access.merge(fresh.members) { $1 }
        access["expiresAt"] = end
        var changes: [String: JSONValue] = ["accessToken": .object(access)]
        changes["refreshToken"] = answer["refreshToken"]?.text.map { JSONValue.string($0) }
        return changes
    }

    /// Returns a DPoP proof (RFC 9449) that the caller holds the key that the refresh token is bound to.
    private func proof(for url: String, key pem: String) throws -> String {
        let body = pem.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("-----") }.joined()
        guard let der = Base64.decode(body), let key = try? P256.Signing.PrivateKey(derRepresentation: der) else {
            throw SignInError(cause: "its dpopKey is not a valid key")
        }
        let point = [UInt8](key.publicKey.rawRepresentation)
        let x = Base64.encodeForURL(Array(point.prefix(32)))
        let y = Base64.encodeForURL(Array(point.suffix(32)))
        let jwk: JSONValue = ["kty": "EC", "crv": "P-256", "x": .string(x), "y": .string(y)]
        let header: JSONValue = ["typ": "dpop+jwt", "alg": "ES256", "jwk": jwk]
        let time = Int(context.now().timeIntervalSince1970)
        let id = UUID().uuidString.lowercased()
        let claims: JSONValue = ["htm": "POST", "htu": .string(url), "iat": .int(time), "jti": .string(id)]
        let text = try "\(Self.part(header)).\(Self.part(claims))"
        let signature = try key.signature(for: Data(text.utf8))
        return "\(text).\(Base64.encodeForURL([UInt8](signature.rawRepresentation)))"
    }

    private static func part(_ value: JSONValue) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        return Base64.encodeForURL([UInt8](try encoder.encode(value)))
    }
}
