import Foundation

/// Under whose name the API signs the tokens of service accounts, so that AWS takes them for IAM roles.
public struct TokenIssuer: Sendable, Equatable {
    /// Ends with the cluster's uid: no two clusters share documents or a provider, not even a copy and its original.
    public var url: String
    /// Where Slipway puts the documents. Nil: the user does.
    public var store: S3Folder?

    /// The issuer of a cluster that names none, and the audience of all tokens that are meant for the API.
    public static let inCluster = "https://kubernetes.default.svc.cluster.local"
    /// Of tokens that are meant for AWS.
    public static let audience = "sts.amazonaws.com"
    /// Of the documents, below the URL. The keys come first, as the other one leads to them.
    public static let paths = [keysPath, discoveryPath]
    private static let keysPath = "openid/v1/jwks"
    private static let discoveryPath = ".well-known/openid-configuration"

    /// Nil for a spec that names none.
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

    /// Where the bucket itself serves a cluster's documents.
    public static func url(of store: S3Folder, uid: String, region: String) -> String {
        let address = S3Folder.address(of: store.bucket, region: region)
        return "\(address.server)\(address.root)/\(folder(in: store, uid: uid))"
    }

    /// What the keys of a cluster's documents begin with, without a slash at its end.
    public static func folder(in store: S3Folder, uid: String) -> String { store.prefix.isEmpty ? uid : "\(store.prefix)/\(uid)" }

    /// Whether its API servers accept further issuers besides the one that they sign as.
    public static func areSeveralAccepted(by version: KubernetesVersion) -> Bool { version.isAtLeast(1, 22) }

    /// What AWS reads to check a token, in the order of `paths`.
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

    /// Of the identity provider in IAM for the issuer at `url`.
    public static func providerARN(of url: String, account: String, region: String) -> String {
        let partition = AWSPartition(assumedFor: region).rawValue
        return "arn:\(partition):iam::\(account):oidc-provider/\(name(of: url))"
    }

    /// What IAM calls the issuer at `url`.
    public static func name(of url: String) -> String { String(url.dropFirst("https://".count)) }

    /// Lets the pods of one service account take on the role that has it.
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

/// The public half of a P-256 key that signs tokens. All three are base64url without padding.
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
    /// Below the issuer's URL.
    public var path: String
    public var content: JSONValue

    public func bytes() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return [UInt8](try encoder.encode(content)) + [UInt8(ascii: "\n")]
    }
}

/// An issuer as it is to be published.
public struct IssuerRequest: Sendable {
    public var cluster: ClusterIdentity
    public var issuer: TokenIssuer
    public var keys: [TokenKey]
    /// The user's own.
    public var tags: [String: String]

    /// Nil for a spec that names no issuer.
    public init?(_ cluster: ClusterIdentity, spec: ClusterSpec, keys: [TokenKey]) {
        guard let issuer = TokenIssuer(spec, uid: cluster.uid) else { return nil }
        self.cluster = cluster
        self.issuer = issuer
        self.keys = keys
        tags = spec.cloud.aws?.tags ?? [:]
    }
}
