import AWSAPI
import AWSRequests
import Synchronization

extension AWSCloud {
    /// Returns the AWS account that the credentials belong to.
    public func account() async throws -> String {
        try await at(nil, doing: "asking AWS for the account") {
            "AWS account \(try requireValue(try await caller().account, "the account's id"))"
        }
    }

    /// Returns the identity behind the credentials. STS is called only until it has responded once.
    func caller() async throws -> STS.GetCallerIdentityResponse {
        if let caller = known.withLock({ $0.caller }) { return caller }
        let caller = try await aws.send(STS.GetCallerIdentityRequest())
        known.withLock { $0.caller = caller }
        return caller
    }
}
