import AWSAPI
import AWSRequests
public import ClusterModel

/// Volumes are encrypted with the account's default key. If that is the account's own, EC2 accepts a launch without asking whether the
/// key may be used, and ends the instance a moment later.
extension AWSCloud {
    /// What EC2 does with the key in the name of whoever asks for a volume.
    static let keyActions = ["CreateGrant", "Decrypt", "DescribeKey", "GenerateDataKeyWithoutPlaintext", "ReEncrypt*"].map { "kms:\($0)" }

    public func preflight(_ machines: [MachineDesign], of spec: Cluster) async throws {
        guard !machines.isEmpty, let key = await volumeKey(), let state = key.state, !["Enabled", "Updating"].contains(state) else {
            return
        }
        throw SlipwayError(
            .refused, at: Address(.cluster, spec.name), doing: "checking the key of volumes",
            cause: "the account's default key for EBS, \(key.id), is \(state)",
            hint: "enable it in KMS, or choose another: aws ec2 modify-ebs-default-kms-key-id --kms-key-id KEY")
    }

    func volumeKeyRemarks() async -> [String] {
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
        return "most likely you may not use the key that encrypts its volume (aws ec2 get-ebs-default-kms-key-id): "
            + "your policy and the key's must allow \(AWSCloud.keyActions.joined(separator: ", "))"
    }
}
