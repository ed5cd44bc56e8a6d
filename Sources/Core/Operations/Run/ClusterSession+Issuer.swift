import ClusterModel
import Drivers
import PKI
import Planning

extension ClusterSession {
    /// Returns the status of the token issuer. Queries the cloud only if the spec has an issuer.
    func issuerFacts(_ state: ClusterState, desired: Cluster) async throws -> IssuerFacts {
        var facts = IssuerFacts()
        guard state.issuers != nil || TokenIssuer(desired.spec, uid: state.uid) != nil, let secrets = try await secretsCache.existing()
        else { return facts }
        if let rotation = secrets.rotation { facts.retiresOldKey = rotation.stage == .ended && rotation.kinds.contains(.serviceAccountKey) }
        guard let request = IssuerRequest(state.identity, spec: desired.spec, keys: try secrets.tokenKeys()) else { return facts }
        do {
            facts.difference = try await cloud.issuerService?.difference(ofIssuer: request)
        } catch let error as SlipwayError where error.code != .tryAgain {
            // The step that publishes the issuer then fails with the full error, and the rest of the plan continues.
            facts.difference = "not known"
        }
        return facts
    }
}
