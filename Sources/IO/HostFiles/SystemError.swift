import ClusterModel
import Glibc

/// The failure of a system call on a file.
public struct SystemError: Error, CustomStringConvertible {
    public let path: String
    public let number: Int32
    /// The limit that a file exceeded when it was read.
    public private(set) var exceededLimit: ReadLimit?

    /// Uses the calling thread's current `errno`.
    public init(_ path: String) { self.init(path, errno) }

    public init(_ path: String, _ number: Int32) {
        self.path = path
        self.number = number
    }

    init(_ path: String, exceeding limit: ReadLimit) {
        self.init(path, EFBIG)
        exceededLimit = limit
    }

    public var isMissing: Bool { number == ENOENT || number == ENOTDIR }

    /// The strerror(3) text, or the limit that was exceeded.
    public var reason: String { exceededLimit?.excess ?? SystemErrorText.text(errno: number) }

    public var description: String { "\(path): \(reason)" }

    /// Runs a system call, retrying on EINTR, and throws if it fails.
    @discardableResult
    public static func check<Result: SignedInteger>(_ path: String, _ call: () -> Result) throws(SystemError) -> Result {
        while true {
            let result = call()
            if result >= 0 { return result }
            guard errno == EINTR else { throw SystemError(path) }
        }
    }
}
