import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation

/// The token issuer that lets pods assume IAM roles: two public documents and an IAM identity provider.
extension AWSCloud {
    public func difference(ofIssuer request: IssuerRequest) async throws -> String? {
        try await at(Address(.cluster, request.cluster.name), doing: "checking the issuer of its tokens") { () async throws -> String? in
            // Query IAM first, so that any result proves that the caller may read the provider.
            let found = try await identityProvider(try await providerARN(request.issuer.url))
            if let difference = try await documentProblem(request) { return difference }
            guard let provider = found else { return "IAM has no identity provider for it" }
            return provider.clientIDList.contains(TokenIssuer.audience) ? nil : Self.missingAudienceMessage
        }
    }

    public func publishIssuer(_ request: IssuerRequest) async throws {
        let doing = "publishing the issuer of its tokens"
        try await at(Address(.cluster, request.cluster.name), doing: doing) {
            try await putDocuments(request)
            if let difference = try await documentProblem(request) {
                let isUsers = request.issuer.store == nil
                let hint: Advice =
                    isUsers
                    ? "publish the output of this command at that URL: \(slipway: "export issuer \(request.cluster.name) --out FOLDER")"
                    : "make the documents publicly readable: a new bucket blocks that, and a cache in front of it must obey Cache-Control"
                throw SlipwayError(
                    .failed, doing: doing, cause: difference, hint: hint + "; then run the same command again",
                    retry: isUsers ? .permanent : .transient)
            }
            let arn = try await providerARN(request.issuer.url)
            guard let provider = try await identityProvider(arn) else { return try await createProvider(request) }
            guard !provider.clientIDList.contains(TokenIssuer.audience) else { return }
            throw SlipwayError(
                .failed, doing: doing, cause: Self.missingAudienceMessage,
                hint: "aws iam add-client-id-to-open-id-connect-provider --open-id-connect-provider-arn \(arn) "
                    + "--client-id \(TokenIssuer.audience)")
        }
    }

    public func withdrawIssuers(_ cluster: ClusterIdentity, providers: [String], stores: [String]) async throws {
        try await at(Address(.cluster, cluster.name), doing: "withdrawing the issuers of its tokens") {
            // Delete providers first. Anyone who later takes over an issuer's URL could sign tokens for the roles that trust it.
            for url in providers { try await removeProvider(try await providerARN(url), of: cluster) }
            for store in stores { try await removeDocuments(in: try S3Folder(store), of: cluster) }
        }
    }

    // MARK: Documents

    private func putDocuments(_ request: IssuerRequest) async throws {
        guard let store = request.issuer.store else { return }
        let bucket = try aws.bucket(store.bucket)
        let folder = TokenIssuer.folder(in: store, uid: request.cluster.uid)
        for document in request.issuer.documents(request.keys) {
            // A cache that kept the old keys would block a key rotation.
            _ = try await bucket.put("\(folder)/\(document.path)", try document.bytes(), type: "application/json", caching: "no-cache")
        }
    }

    /// Returns a problem with the published documents, if any. Fetches them without credentials, as AWS does.
    private func documentProblem(_ request: IssuerRequest) async throws -> String? {
        let base = try readAddress(request)
        for document in request.issuer.documents(request.keys) {
            let url = "\(base)/\(document.path)"
            do {
                let answer = try await aws.readPublic(url)
                guard answer.status == 200 else { return "\(url) answers with status \(answer.status)" }
                let served = try? JSONDecoder().decode(JSONValue.self, from: Data(answer.body))
                guard served == document.content else { return "\(url) is not what the cluster's keys need" }
            } catch let failure as TransportFailure {
                return "\(url) does not answer: \(failure)"
            }
        }
        return nil
    }

    /// Returns the URL to fetch the documents from. If the issuer's URL is the bucket's own, this uses the configured S3 endpoint.
    private func readAddress(_ request: IssuerRequest) throws -> String {
        let issuer = request.issuer
        guard let store = issuer.store, issuer.url == TokenIssuer.url(of: store, uid: request.cluster.uid, region: aws.region) else {
            return issuer.url
        }
        return try aws.bucket(store.bucket).address + "/" + TokenIssuer.folder(in: store, uid: request.cluster.uid)
    }

    /// Deletes the documents. They aren't secret, so a missing or foreign bucket doesn't block deleting the cluster.
    private func removeDocuments(in store: S3Folder, of cluster: ClusterIdentity) async throws {
        let bucket = try aws.bucket(store.bucket)
        let folder = TokenIssuer.folder(in: store, uid: cluster.uid)
        do {
            for path in TokenIssuer.paths { try await bucket.delete("\(folder)/\(path)") }
        } catch let error as SlipwayError where error.retry == .permanent {
            say("the issuer's documents may still be in s3://\(store.bucket)/\(folder): \(error.cause)")
        }
    }

    // MARK: The identity provider

    private static let missingAudienceMessage = "its identity provider in IAM lacks the audience \(TokenIssuer.audience)"

    /// Returns true if IAM has a provider for the issuer, and false if it doesn't or the lookup fails.
    func hasProvider(for issuer: TokenIssuer?) async -> Bool {
        guard let issuer, let arn = try? await providerARN(issuer.url) else { return false }
        return (try? await identityProvider(arn)) != nil
    }

    private func providerARN(_ url: String) async throws -> String {
        let account = try await caller().account
        return TokenIssuer.providerARN(of: url, account: try requireValue(account, "the account"), region: aws.region)
    }

    private func identityProvider(_ arn: String) async throws -> IAM.GetOpenIDConnectProviderRequest.Output? {
        do {
            return try await aws.send(IAM.GetOpenIDConnectProviderRequest(openIDConnectProviderArn: arn))
        } catch let error as AWSError where error.code == "NoSuchEntity" {
            return nil
        }
    }

    private func createProvider(_ request: IssuerRequest) async throws {
        let tags = AWSTags.iam(AWSTags.owned(request.tags, cluster: request.cluster, name: request.cluster.name))
        try await unlessDone("EntityAlreadyExists") {
            _ = try await aws.send(
                IAM.CreateOpenIDConnectProviderRequest(clientIDList: [TokenIssuer.audience], tags: tags, url: request.issuer.url))
        }
    }

    private func removeProvider(_ arn: String, of cluster: ClusterIdentity) async throws {
        guard let provider = try await identityProvider(arn) else { return }
        guard AWSTags.read(iam: provider.tags)[ClusterModel.Tag.clusterUID] == cluster.uid else {
            say("the identity provider \(arn) stays, as Slipway did not create it: roles trust that address until you remove it by hand")
            return
        }
        try await unlessDone("NoSuchEntity") {
            _ = try await aws.send(IAM.DeleteOpenIDConnectProviderRequest(openIDConnectProviderArn: arn))
        }
    }
}
