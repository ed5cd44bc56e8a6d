import Glibc

/// A system call on a file that failed.
public struct SystemError: Error, CustomStringConvertible {
    public let path: String
    public let number: Int32

    /// Takes the number that the last call of this thread left.
    public init(_ path: String) { self.init(path, errno) }

    public init(_ path: String, _ number: Int32) {
        self.path = path
        self.number = number
    }

    public var isMissing: Bool { number == ENOENT || number == ENOTDIR }

    /// In the system's words.
    public var reason: String { String(cString: strerror(number)) }

    public var description: String { "\(path): \(reason)" }

    /// Makes the call again as long as a signal interrupts it; throws when it fails.
    @discardableResult
    public static func check<Result: SignedInteger>(_ path: String, _ call: () -> Result) throws(SystemError) -> Result {
        while true {
            let result = call()
            if result >= 0 { return result }
            guard errno == EINTR else { throw SystemError(path) }
        }
    }
}
