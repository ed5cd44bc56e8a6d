import AWSAPI
import AWSRequests
public import ClusterModel

/// Volumes are encrypted with the spec's key, or the account's default. EC2 accepts a launch without asking whether the
/// key may be used, and ends the instance a moment later.
extension AWSCloud {
    /// What EC2 does with the key in the name of whoever asks for a volume.
    static let keyActions = ["CreateGrant", "Decrypt", "DescribeKey", "GenerateDataKeyWithoutPlaintext", "ReEncrypt*"].map { "kms:\($0)" }
    private static let usableKeyStates = ["Enabled", "Updating"]

    public func preflight(_ machines: [MachineDesign], of spec: Cluster) async throws {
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
            // Who may use a key through EC2 alone may not ask KMS about it.
            state = error.code == "NotFoundException" ? "unknown to KMS" : nil
        }
        guard let state, !Self.usableKeyStates.contains(state) else { return }
        throw SlipwayError(
            .refused, at: Address(.cluster, cluster), doing: "checking the key of volumes", cause: "the key \(arn) is \(state)",
            hint: "volumeKey must name a key that is enabled: aws kms describe-key --key-id \(arn)")
    }

    func volumeKeyRemarks(_ spec: ClusterSpec) async -> [String] {
        if let own = spec.cloud.aws?.volumeKey {
            return ["volumes are encrypted with \(own): its key policy must let you and the control plane's role use it"]
        }
        guard let key = await volumeKey() else { return [] }
        return [
            "volumes are encrypted with the account's default key \(key.id): "
                + "its key policy must let you and the control plane's role use it"
        ]
    }

    /// Nil for AWS' own key, which everybody in the account may use, and for whoever may not ask. Its state is nil for whoever may not
    /// ask KMS.
    private func volumeKey() async -> (id: String, state: String?)? {
        guard let id = try? await aws.send(EC2.GetEbsDefaultKmsKeyIdRequest()).kmsKeyId, !id.hasSuffix("alias/aws/ebs") else { return nil }
        let key = try? await aws.send(KMS.DescribeKeyRequest(keyId: id)).keyMetadata
        guard key?.keyManager != "AWS" else { return nil }
        return (id: id, state: key?.keyState)
    }
}

extension EC2.Instance {
    /// What helps against the reason that EC2 has ended it for.
    var remedy: String {
        let code = stateReason?.code ?? ""
        guard code == "Client.InternalError" || code.contains("KMS") else { return "fix that and run the same command again" }
        return "most likely you may not use the key that encrypts its volume (volumeKey, or aws ec2 get-ebs-default-kms-key-id): "
            + "your policy and the key's must allow \(AWSCloud.keyActions.joined(separator: ", "))"
    }
}
