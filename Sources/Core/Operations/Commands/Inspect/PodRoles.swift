public import ClusterModel
import PKI

/// Exports the data that users need to give IAM roles to pods. Read-only, and takes no lock.
public struct PodRoles: Sendable {
    public struct TrustPolicy: Sendable {
        public var policy: JSONValue
        public var region: String
        /// Whether an annotation on the service account is all that pods need.
        public var hasWebhook: Bool
    }

    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Returns the issuer's documents, with all of the cluster's current keys.
    /// - Throws: `.notFound` for a spec without an issuer, `.failed` while there are no keys.
    public func documents(_ name: String) async throws -> (url: String, uid: String, documents: [IssuerDocument]) {
        let doing = "exporting the issuer"
        let state = try await context.recoveredState(of: name)
        let issuer = try Self.issuer(of: state, doing: doing)
        guard let stored = try await context.secretsIfCreated(of: state, doing: doing) else { throw Self.notCreated(name, doing: doing) }
        return (issuer.url, state.uid, issuer.documents(try ClusterSecrets(decoding: stored).tokenKeys()))
    }

    /// Returns a trust policy for the spec's issuer, even before API servers use it, so that roles can be prepared for a switch.
    /// - Throws: `.notFound` for a spec without an issuer, `.failed` while the cluster's account is not known.
    public func trustPolicy(_ name: String, namespace: String, serviceAccount: String) async throws -> TrustPolicy {
        let doing = "exporting the trust policy"
        let state = try await context.recoveredState(of: name)
        let issuer = try Self.issuer(of: state, doing: doing)
        // The state stores a description of the account, which ends with its number.
        guard let account = state.account?.split(separator: " ").last, let region = state.desired.spec.cloud.aws?.region else {
            throw Self.notCreated(name, doing: doing)
        }
        return TrustPolicy(
            policy: issuer.trustPolicy(namespace: namespace, serviceAccount: serviceAccount, account: String(account), region: region),
            region: region, hasWebhook: state.desired.spec.lists(addon: AddonSpec.podIdentityWebhook))
    }

    private static func issuer(of state: ClusterState, doing: String) throws -> TokenIssuer {
        if let issuer = TokenIssuer(state.desired.spec, uid: state.uid) { return issuer }
        throw SlipwayError(
            .notFound, at: Address(.cluster, state.name), doing: doing, cause: "the spec names no issuer for the tokens of pods",
            hint: "on AWS, set spec.cloud.aws.issuerStore or issuerURL, then update the cluster")
    }

    private static func notCreated(_ name: String, doing: String) -> SlipwayError {
        SlipwayError(
            .failed, at: Address(.cluster, name), doing: doing, cause: "the cluster has not been created yet",
            hint: "run: \(slipway: "update cluster \(name) --yes")")
    }
}
