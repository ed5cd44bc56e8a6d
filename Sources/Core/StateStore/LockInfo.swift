public import ClusterModel
public import Foundation
import Glibc

/// The holder of a lock, with its start time and purpose. It is shown to other processes that request the lock.
public struct LockInfo: Codable, Sendable, Equatable {
    public var id: String
    /// The operation as the user typed it, for example `update cluster demo`.
    public var operation: String
    public var user: String
    public var host: String
    public var pid: Int32
    public var since: Date
    /// The version of Slipway.
    public var version: String
    /// The kind of command, which only the logs of its runs keep.
    @Transient public var kind: String?

    /// Returns the lock information for this process, starting now.
    public static func current(operation: String, version: String, context: RunContext = .live) -> LockInfo {
        LockInfo(
            id: context.randomHex(12), operation: operation, user: ProcessInfo.processInfo.userName, host: hostName(), pid: getpid(),
            since: context.now(), version: version)
    }

    /// The holder as `user@host`.
    public var who: String { "\(user)@\(host)" }

    /// A clause that names the holder's command and user, safe to print on a terminal.
    public var activity: String { TerminalText.clean("'\(operation)' is running, started by \(who)") }

    /// True if the holder ran on this host and has exited.
    public var isHolderDead: Bool {
        host == LockInfo.hostName() && kill(pid, 0) != 0 && errno == ESRCH
    }

    // ProcessInfo.hostName queries the resolver, which can take seconds.
    static func hostName() -> String {
        var name = [CChar](repeating: 0, count: 256)
        guard gethostname(&name, name.count - 1) == 0 else { return "localhost" }
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}

extension LockInfo: CustomStringConvertible {
    public var description: String {
        "\(who) (process \(pid)) since \(StateCoding.text(of: since)), for '\(operation)', lock \(id)"
    }
}
