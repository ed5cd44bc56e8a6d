import AWSAPI
import ClusterModel
import Testing

@testable import AWSCloud

struct TerminationProtectionTests {
    @Test func `A protected instance is named, with the command that lifts the protection`() throws {
        let message = "The instance 'i-02' may not be terminated. Modify its 'disableApiTermination' instance attribute and try again."
        let refusal = AWSError(status: 400, code: "OperationNotPermitted", message: message)
        let error = try #require(refusal.terminationError(of: ["i-01", "i-02"], region: "eu-west-1"))
        #expect(error.code == .refused)
        #expect(error.hint?.contains("--region eu-west-1 --instance-id i-02 --no-disable-api-termination") == true)
        let other = AWSError(status: 400, code: "OperationNotPermitted", message: "another reason")
        #expect(other.terminationError(of: ["i-01"], region: "eu-west-1") == nil)
    }
}
