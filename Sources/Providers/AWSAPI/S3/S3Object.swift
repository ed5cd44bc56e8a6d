public import Foundation

/// An S3 object's contents and metadata.
public struct S3Object: Sendable, Equatable {
    public var bytes: [UInt8]
    /// The entity tag, which changes whenever the object does.
    public var etag: String
    /// The time of the last write by the service's clock, in whole seconds.
    public var modified: Date?
    /// The time of the response by the service's clock.
    public var answered: Date?

    public init(bytes: [UInt8], etag: String, modified: Date? = nil, answered: Date? = nil) {
        self.bytes = bytes
        self.etag = etag
        self.modified = modified
        self.answered = answered
    }
}

extension AWSError {
    /// True if the object doesn't exist. A missing bucket is a different error.
    var isMissingObject: Bool { status == 404 && code != "NoSuchBucket" }
}

/// The precondition for a write.
public enum S3Condition: Sendable, Equatable {
    case none
    /// The object must not exist.
    case absent
    /// The object must have this entity tag.
    case matches(etag: String)
}

/// The result of a write.
public enum S3Put: Sendable, Equatable {
    case stored(etag: String)
    /// The precondition failed. If an earlier attempt got no response, that attempt itself may be the cause.
    case conditionFailed
}

/// An object's entry in a listing.
public struct S3Entry: Sendable, Equatable {
    public var key: String
    public var size: Int
    public var etag: String

    public init(key: String, size: Int, etag: String) {
        self.key = key
        self.size = size
        self.etag = etag
    }
}

/// The combined pages of a listing.
public struct S3Listing: Sendable, Equatable {
    public var entries: [S3Entry]
    /// The common prefixes of keys that continue past the delimiter, if one was given.
    public var prefixes: [String]

    public init(entries: [S3Entry] = [], prefixes: [String] = []) {
        self.entries = entries
        self.prefixes = prefixes
    }
}
