extension SlipwayError {
    /// Wraps any error. A `SlipwayError` is kept as it is, a cancellation becomes an interruption, and any other error becomes a permanent
    /// failure with its description.
    public init(wrapping error: any Error, doing: String) {
        switch error {
        case let known as SlipwayError: self = known
        case is CancellationError: self.init(.tryAgain, doing: doing, cause: "interrupted", hint: "run the same command again")
        default: self.init(.failed, doing: doing, cause: SystemErrorText.of(error))
        }
    }
}
