import ClusterModel

/// The content of the lock object. It is only replaced by a write that is conditional on the last read, and no two writes have the same
/// bytes (see `renewed`).
struct LockDocument: Codable, Sendable, Equatable {
    static let formatVersion = 1

    enum Status: String, Codable, Sendable {
        case held
        /// The lock was released, or removed by `unlock`. Any process may take it.
        case free
    }

    var formatVersion = LockDocument.formatVersion
    var status = Status.held
    /// The current or last holder.
    var holder: LockInfo
    var process: ProcessIdentity?
    /// The number of seconds after the last renewal at which the lock expires.
    var lease: Double
    /// A counter that increases with each renewal.
    var beat = 0
    /// A value unique to each write. S3 derives ETags from content, so a delayed write could otherwise be mistaken for the next one.
    private(set) var nonce: String?
    /// The user who broke the lock, if its holder didn't release it.
    var removedBy: String?

    /// Returns the document for the next write.
    func renewed(_ context: RunContext) -> LockDocument {
        var next = self
        next.beat += 1
        next.nonce = context.randomHex(8)
        return next
    }

    func bytes() throws -> [UInt8] { try StateCoding.encode(self) + [UInt8(ascii: "\n")] }

    /// - Throws: `.refused` if a newer version wrote the object, or it isn't a lock document.
    init(_ bytes: [UInt8], cluster: String, key: String) throws {
        struct Version: Decodable { var formatVersion: Int }
        func refusal(_ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.refused, at: Address(.state, cluster), doing: "reading the lock", cause: cause, hint: hint)
        }
        if let version = try? StateCoding.decode(Version.self, bytes), version.formatVersion > Self.formatVersion {
            throw refusal(
                "its format version is \(version.formatVersion), this version of Slipway reads up to \(Self.formatVersion)",
                "use the version of Slipway that wrote it, or a newer one")
        }
        guard let document = try? StateCoding.decode(Self.self, bytes) else {
            throw refusal("\(key) is damaged", "if no command is running on the cluster, remove that object")
        }
        self = document
    }

    init(holder: LockInfo, lease: Duration) {
        self.holder = holder
        process = ProcessIdentity.current
        self.lease = lease / .seconds(1)
    }
}
