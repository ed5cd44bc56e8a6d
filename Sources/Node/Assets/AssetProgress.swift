/// The progress of one file's download.
public struct AssetProgress: Sendable, Equatable {
    public enum Kind: Sendable, Equatable {
        /// Part of the file has arrived.
        case received
        /// The file is complete and matches its checksum.
        case finished
        /// The download was interrupted for the given reason and is being retried.
        case retrying(String)
    }

    /// The file's base name.
    public var file: String
    public var kind: Kind
    /// The bytes received so far, including those from earlier attempts.
    public var received: Int
    /// The size in bytes, or nil if the server didn't report it.
    public var total: Int?

    public init(file: String, kind: Kind, received: Int, total: Int?) {
        self.file = file
        self.kind = kind
        self.received = received
        self.total = total
    }
}
