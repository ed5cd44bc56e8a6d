import ClusterModel
import Foundation

/// Searches for credentials in the same order as AWS's own tools, and caches them until shortly before they expire.
public actor CredentialChain {
    private let sources: [any CredentialSource]
    private let context: RunContext
    private var known: AWSCredentials?
    /// The lookup in progress, shared by concurrent callers.
    private var search: Task<AWSCredentials, any Error>?

    /// How long before expiry credentials are refreshed.
    static let margin = Duration.seconds(300)

    init(_ sources: [any CredentialSource], context: RunContext) {
        self.sources = sources
        self.context = context
    }

    /// Creates the default chain: environment, profile role, web identity, profile, container, instance.
    init(_ settings: AWSSettings, transport: any AWSTransport, context: RunContext) {
        let tokens = STSClient(settings: settings, transport: transport, context: context)
        self.init(
            [
                EnvironmentCredentials(settings: settings),
                ProfileCredentials(settings: settings, transport: transport, tokens: tokens, rolesOnly: true),
                WebIdentityCredentials(settings: settings, tokens: tokens),
                ProfileCredentials(settings: settings, transport: transport, tokens: tokens),
                ContainerCredentials(settings: settings, transport: transport),
                InstanceCredentials(settings: settings, transport: transport),
            ], context: context)
    }

    /// - Throws: `.unreachable` if no credentials are found, with a hint on how to provide them.
    func credentials() async throws -> AWSCredentials {
        if let known, !expiresSoon(known) { return known }
        let search = self.search ?? Task { try await self.find() }
        self.search = search
        defer { self.search = nil }
        do {
            let found = try await search.value
            known = found
            return found
        } catch {
            // Keep using the cached credentials until they actually expire.
            if let known, known.expiration.map({ $0 > context.now() }) ?? true { return known }
            throw error
        }
    }

    /// Drops credentials that were rejected, so that the next call searches again.
    func forget(_ credentials: AWSCredentials) {
        if known == credentials { known = nil }
    }

    private func expiresSoon(_ credentials: AWSCredentials) -> Bool {
        guard let end = credentials.expiration else { return false }
        return end.timeIntervalSince(context.now()) < Self.margin / .seconds(1)
    }

    private func find() async throws -> AWSCredentials {
        for source in sources {
            if let found = try await source.credentials() { return found }
        }
        throw Self.error(
            "there are none: not in the environment, not in ~/.aws, not from this machine's or container's role",
            hint: "set $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, or name a profile with $AWS_PROFILE")
    }

    static func error(_ cause: String, hint: Advice?) -> SlipwayError {
        SlipwayError(.unreachable, doing: "looking for AWS credentials", cause: cause, hint: hint)
    }
}
