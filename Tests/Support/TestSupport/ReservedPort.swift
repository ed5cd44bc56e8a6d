import Foundation
import Glibc

/// Reserves a port on 127.0.0.1 for the lifetime of this object. Connections are refused until a server that sets `SO_REUSEADDR` listens
/// there. That server can stop and start again.
public final class ReservedPort: Sendable {
    public let number: UInt16
    /// A socket that is bound but never listens. Linux still lets a server bind the port explicitly, but never assigns it automatically.
    private let socket: Int32

    public init() throws {
        socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var yes: Int32 = 1
        setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<Int32>.size))
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let socket = socket
        let result = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(socket, $0, length) | getsockname(socket, $0, &length) }
        }
        number = UInt16(bigEndian: address.sin_port)
        guard result == 0 else { throw POSIXError(.EADDRNOTAVAIL) }
    }

    deinit { close(socket) }
}
