import ClusterModel
import Foundation

/// A client for the two STS calls that return credentials.
struct STSClient: Sendable {
    let settings: AWSSettings
    let transport: any AWSTransport
    let context: RunContext

    static let service = AWSService(
        name: "STS", id: "STS", endpointPrefix: "sts", signingName: "sts", version: "2011-06-15", wire: .query, isGlobal: false)
    private static let timeout = Duration.seconds(20)

    /// Assumes `role` using `credentials`.
    func assume(_ role: AssumedRole, by credentials: AWSCredentials) async throws -> AWSCredentials {
        try await ask(AssumeRole(role: role), as: credentials, role)
    }

    /// Assumes `role` using a web identity token.
    func assume(_ role: AssumedRole, token: Secret) async throws -> AWSCredentials {
        try await ask(AssumeRoleWithWebIdentity(role: role, token: token), as: nil, role)
    }

    /// Returns the region for STS calls: the configured one, or else the home region of the role's partition.
    /// - Throws: `.unreachable` if the role is in another partition, since keys and roles aren't valid across partitions.
    private func region(for role: AssumedRole) throws -> String {
        let partition = role.arn.split(separator: ":").dropFirst().first.flatMap { AWSPartition(rawValue: String($0)) }
        guard let region = settings.region else { return (partition ?? .standard).home(of: Self.service) }
        guard let partition, try settings.endpoint(of: Self.service.id) == nil else { return region }
        let own = try AWSPartition(region: region)
        guard own == partition else {
            throw CredentialChain.error(
                "role \(role.arn) is in partition \(partition.rawValue), and region \(region) is in \(own.rawValue)",
                hint: "name a profile for \(own.rawValue) with $AWS_PROFILE")
        }
        return region
    }

    private func ask<Operation: AWSOperation>(
        _ operation: Operation, as credentials: AWSCredentials?, _ role: AssumedRole
    ) async throws -> AWSCredentials where Operation.Output == AssumeRoleResult {
        let endpoint = try AWSEndpoint(Self.service, region: region(for: role), settings: settings)
        let chain = credentials.map { CredentialChain([FixedCredentials(value: $0)], context: context) }
        let client = AWSClient(
            endpoint: endpoint.url, region: endpoint.signingRegion, service: Self.service.signingName, pathStyle: .normalised,
            sendsDigest: false, chain: chain, transport: transport, attempts: try settings.attempts(), context: context)
        do {
            let lent = try await client.send(
                try Self.service.request(operation, token: "", timeout: Self.timeout), willTry: {},
                reading: { Operation.decode(try Self.service.node(of: $0, operation: Operation.name)) })
            guard let credentials = lent.credentials else {
                throw CredentialChain.error("\(client.server) returned no credentials for \(role.arn)", hint: nil)
            }
            return credentials
        } catch var error as AWSError {
            error.operation = Operation.fullName
            error.permission = "sts:\(Operation.name)"
            if let chain {
                let check = RegionCheck(settings: settings, transport: transport, context: context)
                error.advice = await check.advice(on: error, of: Self.service, in: endpoint.signingRegion, chain: chain)
            }
            var failure = error.error(doing: "looking for AWS credentials")
            failure.code = .unreachable
            failure.cause = "role \(role.arn) cannot be assumed: \(failure.cause)"
            throw failure
        } catch let failure as TransportFailure {
            throw SlipwayError(
                .unreachable, doing: "looking for AWS credentials", cause: "\(client.server): \(failure)",
                hint: "check the endpoint and the network connection", retry: .transient)
        }
    }

    struct AssumeRoleResult: AWSDecodableShape {
        var credentials: AWSCredentials?

        private struct Keys: AWSDecodableShape {
            var id: String?
            var secret: String?
            var token: String?
            var end: Date?

            init(_ node: AWSNode) {
                id = node.read("AccessKeyId")
                secret = node.read("SecretAccessKey")
                token = node.read("SessionToken")
                end = node.read("Expiration")
            }
        }

        init(_ node: AWSNode) {
            let keys: Keys? = node.read("Credentials")
            guard let keys, let id = keys.id, let secret = keys.secret else { return }
            credentials = AWSCredentials(
                accessKeyID: id, secretAccessKey: Secret(secret), sessionToken: keys.token.map { Secret($0) }, expiration: keys.end)
        }
    }

    private struct AssumeRole: AWSOperation {
        typealias Output = AssumeRoleResult
        static var service: AWSService { STSClient.service }
        static let name = "AssumeRole"
        static let isReadOnly = true
        var role: AssumedRole

        func encode(into fields: inout AWSFields) {
            role.encode(into: &fields)
            fields.put("ExternalId", role.externalID)
        }
    }

    private struct AssumeRoleWithWebIdentity: AWSOperation {
        typealias Output = AssumeRoleResult
        static var service: AWSService { STSClient.service }
        static let name = "AssumeRoleWithWebIdentity"
        static let isReadOnly = true
        var role: AssumedRole
        var token: Secret

        func encode(into fields: inout AWSFields) {
            role.encode(into: &fields)
            fields.put("WebIdentityToken", token.revealText())
        }
    }
}

/// A role to assume, with its session settings.
struct AssumedRole: Sendable, Equatable {
    var arn: String
    var session: String
    var externalID: String?
    /// Session duration in seconds.
    var duration: Int?

    func encode(into fields: inout AWSFields) {
        fields.put("RoleArn", arn)
        fields.put("RoleSessionName", session)
        fields.put("DurationSeconds", duration)
    }
}

/// A source that always returns the same credentials.
struct FixedCredentials: CredentialSource {
    let value: AWSCredentials
    func credentials() -> AWSCredentials? { value }
}
