import AWSAPI
import ClusterModel

extension AWSCloud {
    /// Runs `work` and adds hints to errors that only new accounts get. These can't be detected before the first launch.
    func explainingNewAccount<Value>(_ instanceType: String, _ work: () async throws -> Value) async throws -> Value {
        let doing = "requesting a \(instanceType)"
        do {
            return try await work()
        } catch let error as AWSError where error.code == "PendingVerification" {
            throw SlipwayError(
                .failed, doing: doing, cause: "AWS is still verifying the account for \(aws.region): \(error)",
                hint: "wait for AWS's email, which can take some hours, and run the same command again")
        } catch let error as AWSError where error.code.hasPrefix("FreeTier") || error.message.contains("Free Tier") {
            throw SlipwayError(
                .failed, doing: doing, cause: "the account is on AWS's free plan, which does not include \(instanceType): \(error)",
                hint: "upgrade the account to a paid plan, or choose one of these types: aws ec2 describe-instance-types "
                    + "--filters Name=free-tier-eligible,Values=true --query 'InstanceTypes[].InstanceType'")
        }
    }

    /// Runs `work`, which creates a load balancer, and explains the refusal that many new accounts get.
    func explainingLoadBalancerBlock<Value>(_ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as AWSError where error.code == "OperationNotPermitted" {
            throw SlipwayError(
                .failed, doing: "creating the API's load balancer", cause: "AWS doesn't allow this account to create one yet: \(error)",
                hint: "ask AWS Support to enable load balancers for the account, then run the same command again")
        }
    }
}
