import AWSAPI
import ClusterModel

extension AWSCloud {
    /// Creates a resource that must not be duplicated, after the caller has checked that it doesn't exist. If the response is lost, this
    /// polls `find` until AWS has had time to list the resource instead of resending, because not every API honors idempotency tokens.
    /// - Parameter make: must send its request through the given account, which doesn't retry.
    func once<Value: Sendable>(
        find: @Sendable () async throws -> Value?, make: @Sendable (NonRetryingAccount) async throws -> Value?
    ) async throws -> Value {
        do {
            return try requireValue(try await make(NonRetryingAccount(aws: aws)), "the created resource")
        } catch let error where Self.mayHaveSucceeded(error) {
            let there = try await context.poll(every: .seconds(2), for: Self.consistencyTimeout, onTransientError: { _ in }) {
                try await find()
            }
            if let there { return there }
            throw error
        }
    }

    /// Returns true if the request may have taken effect despite the error.
    static func mayHaveSucceeded(_ error: any Error) -> Bool {
        switch error {
        // Insufficient capacity has status 500 but is a definite rejection.
        case let error as AWSError: error.status >= 500 && !error.code.hasPrefix("Insufficient")
        case let error as SlipwayError: error.retry == .transient
        default: false
        }
    }

    /// Runs `work`, ignoring the error `code` with which AWS reports that there is nothing to do.
    func unlessDone(_ code: String, _ work: () async throws -> Void) async throws {
        do {
            try await work()
        } catch let error as AWSError where error.code == code {
        }
    }

    func requireValue<Value>(_ value: Value?, _ what: String) throws -> Value {
        guard let value else {
            throw SlipwayError(
                .failed, doing: "calling AWS", cause: "the response lacks \(what)", hint: "check that the endpoint is compatible with AWS",
                retry: .transient)
        }
        return value
    }
}

/// Sends each request once, retrying only if AWS reports that it wasn't carried out.
struct NonRetryingAccount: Sendable {
    let aws: AWSAccount

    func send<Operation: AWSOperation>(_ request: Operation) async throws -> Operation.Output { try await aws.once(request) }
}
