/// The reason that a machine couldn't be inspected. It is encoded as its text.
public struct LoginFailure: TextCodable, ExpressibleByStringInterpolation, Sendable, Equatable {
    public var text: String
    /// What to do about a failure that won't clear by itself, such as a changed host key.
    @Transient public var advice: Advice?

    public init(text: String) { self.text = text }

    public init(stringLiteral text: String) { self.text = text }

    public init(_ error: SlipwayError) {
        text = error.cause
        advice = error.retry == .permanent ? error.hint : nil
    }

    public var description: String { text }
}
