import AWSAPI
import AWSRequests

extension AWSCloud {
    /// Returns the AWS account that the credentials belong to.
    public func account() async throws -> String? {
        try await at(nil, doing: "asking AWS for the account") {
            try await aws.send(STS.GetCallerIdentityRequest()).account.map { "AWS account \($0)" }
        }
    }
}
