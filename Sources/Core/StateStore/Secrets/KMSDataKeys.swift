import AWSAPI
import AWSRequests
import ClusterModel
import Foundation
import Synchronization

/// Data keys from AWS KMS. Credentials are resolved on first use, so creating an instance does no I/O.
final class KMSDataKeys: DataKeys {
    private let environment: [String: String]
    private let context: RunContext
    private let transport: (any AWSTransport)?
    /// The clients by region; nil is the region from the AWS settings.
    private let accounts = Mutex<[String?: AWSAccount]>([:])

    private static let timeout = Duration.seconds(20)
    /// The retry limit. It is short because the session holds a lock while it waits for KMS.
    private static let maxWait = Duration.seconds(20)

    /// - Parameter transport: A custom transport, or nil to use the network.
    init(environment: [String: String], context: RunContext, transport: (any AWSTransport)? = nil) {
        self.environment = environment
        self.context = context
        self.transport = transport
    }

    /// Returns the client for a key. A key specified by ARN is requested in its own region.
    private func account(for key: String) throws -> AWSAccount {
        let region = KMSKey.region(of: key)
        return try accounts.withLock { accounts in
            if let known = accounts[region] { return known }
            let account = try AWSAccount(
                settings: AWSSettings(environment), region: region, transport: transport, context: context, timeout: Self.timeout)
            accounts[region] = account
            return account
        }
    }

    func make(under key: String, context: [String: String]) async throws -> DataKey {
        let doing = "creating a data key under the KMS key \(key)"
        let answer = try await send(
            KMS.GenerateDataKeyRequest(encryptionContext: context, keyId: key, keySpec: "AES_256"), key: key, doing: doing)
        guard let encrypted = answer.ciphertextBlob, !encrypted.isEmpty else { throw Self.missingKeyError(doing) }
        return try Self.dataKey(answer.plaintext, encrypted, answer.keyId, doing)
    }

    func open(_ encrypted: [UInt8], under key: String, context: [String: String]) async throws -> DataKey {
        let doing = "opening a data key with the KMS key \(key)"
        let answer = try await send(
            KMS.DecryptRequest(ciphertextBlob: encrypted, encryptionContext: context, keyId: key), key: key, doing: doing)
        return try Self.dataKey(answer.plaintext, encrypted, answer.keyId, doing)
    }

    private static func dataKey(_ plaintext: [UInt8]?, _ encrypted: [UInt8], _ arn: String?, _ doing: String) throws -> DataKey {
        guard let plaintext, plaintext.count == StoreKey.byteCount, let arn, !arn.isEmpty else { throw missingKeyError(doing) }
        return DataKey(plaintext: Secret(plaintext), encrypted: encrypted, arn: arn)
    }

    private static func missingKeyError(_ doing: String) -> SlipwayError {
        SlipwayError(
            .failed, doing: doing, cause: "the response has no key of \(StoreKey.byteCount) bytes",
            hint: "check that the endpoint is compatible with AWS KMS")
    }

    private func send<Operation: AWSOperation>(_ request: Operation, key: String, doing: String) async throws -> Operation.Output {
        do {
            return try await account(for: key).send(request, maxWait: Self.maxWait)
        } catch let error as AWSError {
            // The caller reports errors that are specific to the data key.
            if Self.refusals.contains(error.code) { throw error }
            var reported = error.error(doing: doing)
            if let denial = error.denial {
                reported.hint =
                    "\(denial.principal ?? "the credentials' owner") needs the permission \(denial.permission) on \(denial.resource ?? key)"
                    + (denial.reason.map { ": \($0)" } ?? "") + "; the key's own policy must allow it, too"
            } else if error.isNotFound {
                reported.code = .notFound
                reported.hint =
                    "is it a key of this account and region (\(try account(for: key).region))? Specify other keys by their ARN"
            } else if Self.disabledCodes.contains(error.code) {
                reported.hint = "enable the key, or cancel its deletion: without it the secrets cannot be read"
            }
            throw reported
        }
    }

    static let wrongKey = "IncorrectKeyException"
    static let wrongData = "InvalidCiphertextException"
    private static let refusals: Set<String> = [wrongKey, wrongData]
    private static let disabledCodes: Set<String> = ["DisabledException", "KMSInvalidStateException"]
}
