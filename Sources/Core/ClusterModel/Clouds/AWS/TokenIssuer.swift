import Foundation

/// The issuer of service account tokens that AWS accepts for assuming IAM roles.
public struct TokenIssuer: Sendable, Equatable {
    /// The issuer's URL. It ends with the cluster's uid, so no two clusters share documents or a provider, not even a clone and its source.
    public var url: String
    /// The folder that Slipway publishes the documents to, or nil if the user publishes them.
    public var store: S3Folder?

    /// The default issuer, and the audience of all tokens for the Kubernetes API.
    public static let inCluster = "https://kubernetes.default.svc.cluster.local"
    /// The audience of tokens for AWS.
    public static let audience = "sts.amazonaws.com"
    /// The documents' paths below the URL. The keys come first, because the discovery document refers to them.
    public static let paths = [keysPath, discoveryPath]
    private static let keysPath = "openid/v1/jwks"
    private static let discoveryPath = ".well-known/openid-configuration"

    /// Returns nil if the spec has no issuer.
    public init?(_ spec: ClusterSpec, uid: String) {
        guard let aws = spec.cloud.aws else { return nil }
        let folder: S3Folder? = aws.issuerStore.flatMap { try? S3Folder($0) }
        if let given = aws.issuerURL {
            url = "\(given)/\(uid)"
        } else if let folder {
            url = Self.url(of: folder, uid: uid, region: aws.region)
        } else {
            return nil
        }
        store = folder
    }

    /// Returns the URL at which the bucket itself serves a cluster's documents.
    public static func url(of store: S3Folder, uid: String, region: String) -> String {
        let address = S3Folder.address(of: store.bucket, region: region)
        return "\(address.server)\(address.root)/\(folder(in: store, uid: uid))"
    }

    /// Returns the key prefix of a cluster's documents, without a trailing slash.
    public static func folder(in store: S3Folder, uid: String) -> String { store.prefix.isEmpty ? uid : "\(store.prefix)/\(uid)" }

    /// Whether API servers of this version can accept other issuers besides the one that they sign as.
    public static func supportsMultipleIssuers(by version: KubernetesVersion) -> Bool { version.isAtLeast(1, 22) }

    /// Returns the documents that AWS reads to verify a token, in the order of `paths`.
    public func documents(_ keys: [TokenKey]) -> [IssuerDocument] {
        let listed: [JSONValue] = keys.sorted { $0.id < $1.id }.map { key -> JSONValue in
            ["kty": "EC", "crv": "P-256", "use": "sig", "alg": "ES256", "kid": .string(key.id), "x": .string(key.x), "y": .string(key.y)]
        }
        let discovery: JSONValue = [
            "issuer": .string(url), "jwks_uri": .string("\(url)/\(Self.keysPath)"), "response_types_supported": ["id_token"],
            "subject_types_supported": ["public"], "id_token_signing_alg_values_supported": ["ES256"],
            "claims_supported": ["aud", "exp", "iat", "iss", "sub"],
        ]
        return [
            IssuerDocument(path: Self.keysPath, content: ["keys": .array(listed)]),
            IssuerDocument(path: Self.discoveryPath, content: discovery),
        ]
    }

    /// Returns the ARN of the IAM identity provider for the issuer at `url`.
    public static func providerARN(of url: String, account: String, region: String) -> String {
        let partition = AWSPartition(assumedFor: region).rawValue
        return "arn:\(partition):iam::\(account):oidc-provider/\(name(of: url))"
    }

    /// Returns IAM's name for the issuer at `url`.
    public static func name(of url: String) -> String { String(url.dropFirst("https://".count)) }

    /// Returns a trust policy that lets the pods of one service account assume a role.
    public func trustPolicy(namespace: String, serviceAccount: String, account: String, region: String) -> JSONValue {
        let name = Self.name(of: url)
        let claims: [String: JSONValue] = [
            "\(name):aud": .string(Self.audience), "\(name):sub": .string("system:serviceaccount:\(namespace):\(serviceAccount)"),
        ]
        let statement: JSONValue = [
            "Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity",
            "Principal": ["Federated": .string(Self.providerARN(of: url, account: account, region: region))],
            "Condition": ["StringEquals": .object(claims)],
        ]
        return ["Version": "2012-10-17", "Statement": [statement]]
    }
}

/// The public part of a P-256 key that signs tokens. All fields are base64url without padding.
public struct TokenKey: Sendable, Equatable {
    /// The `kid` of its tokens.
    public var id: String
    public var x: String
    public var y: String

    public init(id: String, x: String, y: String) {
        self.id = id
        self.x = x
        self.y = y
    }
}

public struct IssuerDocument: Sendable, Equatable {
    /// The path below the issuer's URL.
    public var path: String
    public var content: JSONValue

    public func bytes() throws -> [UInt8] {
        [UInt8](try JSONEncoder.stable().encode(content)) + [UInt8(ascii: "\n")]
    }
}

/// An issuer to publish.
public struct IssuerRequest: Sendable {
    public var cluster: ClusterIdentity
    public var issuer: TokenIssuer
    public var keys: [TokenKey]
    /// The user's custom tags.
    public var tags: [String: String]

    /// Returns nil if the spec has no issuer.
    public init?(_ cluster: ClusterIdentity, spec: ClusterSpec, keys: [TokenKey]) {
        guard let issuer = TokenIssuer(spec, uid: cluster.uid) else { return nil }
        self.cluster = cluster
        self.issuer = issuer
        self.keys = keys
        tags = spec.cloud.aws?.tags ?? [:]
    }
}
