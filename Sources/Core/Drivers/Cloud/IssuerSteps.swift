import ClusterModel
import PKI

/// The cloud steps that publish and withdraw a cluster's token issuer.
struct IssuerSteps {
    let cloud: any Cloud
    let context: StepContext

    func publish(_ secrets: ClusterSecrets) async throws -> StepOutcome {
        let state = await context.state()
        guard let request = IssuerRequest(state.identity, spec: state.desired.spec, keys: try secrets.tokenKeys()) else {
            throw SlipwayError(.bug, doing: "publishing the issuer of its tokens", cause: "the stored spec has no issuer")
        }
        // Record the intent first, so that a delete finds the issuer even after a crash or a spec change.
        let entry = state.issuerRecord.publishing(request.issuer)
        if entry != state.issuers {
            // Fail early without read permission: the caller could create nothing, and a delete could never confirm that the recorded
            // issuer is gone.
            _ = try await cloud.issuerService?.difference(ofIssuer: request)
            try await context.record(.issuers(entry))
        }
        try await cloud.issuerService?.publishIssuer(request)
        return .changed
    }

    func withdraw(providers: [String], stores: [String]) async throws -> StepOutcome {
        let state = await context.state()
        try await cloud.issuerService?.withdrawIssuers(state.identity, providers: providers, stores: stores)
        var entry = state.issuerRecord
        entry.providers.removeAll { providers.contains($0) }
        entry.stores.removeAll { stores.contains($0) }
        if entry != state.issuerRecord { try await context.record(.issuers(entry)) }
        return .changed
    }
}
