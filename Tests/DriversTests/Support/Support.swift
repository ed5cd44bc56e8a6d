import ClusterModel
import Foundation
import PKI
import TestSupport
import Testing

@testable import Drivers

/// Shared test data. The secrets are generated once, because key generation is slow.
enum Sample {
    static let start = Date(timeIntervalSince1970: 1_800_000_000)
    static let secrets: Result<ClusterSecrets, any Error> = Result { try ClusterSecrets.generate(clusterName: "demo", now: start) }

    static let controlPlaneNode = "demo-control-plane-a-1"
    static let worker = "demo-nodes-a-1"

    /// Returns a cache that holds the sample secrets and fails to save.
    static func secretsCache() throws -> SecretsCache {
        let encoded = try secrets.get().encoded()
        return SecretsCache(load: { encoded }, save: { _ in throw UnexpectedCall("secrets.save") })
    }

    /// An empty cache that fails to save.
    static var emptySecrets: SecretsCache { SecretsCache(load: { nil }, save: { _ in throw UnexpectedCall("secrets.save") }) }

    static func step(_ kind: Address.Kind, _ name: String, _ action: Action, guards: [Guard] = []) -> Step {
        Step(Address(kind, name), action, guards: guards, reason: Reason("test"))
    }

    static func transient(_ cause: String) -> SlipwayError {
        SlipwayError(.unreachable, doing: "testing", cause: cause, retry: .transient)
    }
}

/// Runs `body`, which must throw a `SlipwayError` with this code, and returns the error.
@discardableResult
func expectError(
    _ code: SlipwayError.Code, sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Void
) async throws -> SlipwayError {
    do {
        try await body()
    } catch let error as SlipwayError {
        #expect(error.code == code, "\(error)", sourceLocation: sourceLocation)
        return error
    }
    Issue.record("nothing was thrown", sourceLocation: sourceLocation)
    throw CancellationError()
}
