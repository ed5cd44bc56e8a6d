/// The reason that a machine couldn't be inspected. It is encoded as its text.
public struct LoginFailure: TextCodable, ExpressibleByStringInterpolation, Sendable, Equatable {
    public var text: String
    /// The hint of the login's error, if that error is permanent, as with a changed host key. Nil if a retry may succeed.
    @Transient public var advice: Advice?

    public init(text: String) { self.text = text }

    public init(stringLiteral text: String) { self.text = text }

    public init(_ error: SlipwayError) {
        text = error.cause
        advice = error.retry == .permanent ? error.hint : nil
    }

    public var description: String { text }
}
