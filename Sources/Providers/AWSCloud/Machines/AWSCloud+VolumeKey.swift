import AWSAPI
import AWSRequests
public import ClusterModel

/// Checks the key that encrypts volumes: the spec's, or the account's default. EC2 accepts a launch with an unusable key, and terminates
/// the instance a moment later.
extension AWSCloud {
    /// The KMS actions that EC2 performs on behalf of the caller who creates a volume.
    static let keyActions = ["CreateGrant", "Decrypt", "DescribeKey", "GenerateDataKeyWithoutPlaintext", "ReEncrypt*"].map { "kms:\($0)" }
    private static let usableKeyStates = ["Enabled", "Updating"]

    public func checkNewMachines(_ machines: [DesiredMachine], of spec: Cluster) async throws {
        guard !machines.isEmpty else { return }
        if let own = spec.spec.cloud.aws?.volumeKey { return try await check(volumeKey: own, of: spec.name) }
        guard let key = await volumeKey(), let state = key.state, !Self.usableKeyStates.contains(state) else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, spec.name), doing: "checking the key of volumes",
            cause: "the account's default key for EBS, \(key.id), is \(state)",
            hint: "enable it in KMS, or choose another: aws ec2 modify-ebs-default-kms-key-id --kms-key-id KEY")
    }

    private func check(volumeKey arn: String, of cluster: String) async throws {
        var state: String?
        do {
            state = try await aws.send(KMS.DescribeKeyRequest(keyId: arn)).keyMetadata?.keyState
        } catch let error as AWSError {
            // A caller who may use the key only through EC2 isn't allowed to describe it.
            state = error.code == "NotFoundException" ? "unknown to KMS" : nil
        }
        guard let state, !Self.usableKeyStates.contains(state) else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, cluster), doing: "checking the key of volumes", cause: "the key \(arn) is \(state)",
            hint: "volumeKey must name a key that is enabled: \(command: "aws kms describe-key --key-id \(arn)")")
    }

    func volumeKeyWarnings(_ spec: ClusterSpec) async -> [String] {
        if let own = spec.cloud.aws?.volumeKey {
            return ["volumes are encrypted with \(own): its key policy must let you and the control plane's role use it"]
        }
        guard let key = await volumeKey() else { return [] }
        return [
            "volumes are encrypted with the account's default key \(key.id): "
                + "its key policy must let you and the control plane's role use it"
        ]
    }

    /// Returns the account's default EBS key. Returns nil for the AWS-managed key, which the whole account may use, or if the lookup is
    /// denied. The state is nil if the caller can't query KMS.
    private func volumeKey() async -> (id: String, state: String?)? {
        guard let id = try? await aws.send(EC2.GetEbsDefaultKmsKeyIdRequest()).kmsKeyId, !id.hasSuffix("alias/aws/ebs") else { return nil }
        let key = try? await aws.send(KMS.DescribeKeyRequest(keyId: id)).keyMetadata
        guard key?.keyManager != "AWS" else { return nil }
        return (id: id, state: key?.keyState)
    }
}

extension EC2.Instance {
    /// A hint based on the reason that EC2 terminated the instance.
    var remedy: Advice {
        let code = stateReason?.code ?? ""
        guard code == "Client.InternalError" || code.contains("KMS") else { return "fix that and run the same command again" }
        return "you probably lack permission to use the key that encrypts its volume (volumeKey, or aws ec2 get-ebs-default-kms-key-id): "
            + "your policy and the key's must allow \(AWSCloud.keyActions.joined(separator: ", "))"
    }
}
