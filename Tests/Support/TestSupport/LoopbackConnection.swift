public import Foundation
import Glibc
import HostFiles

/// A blocking connection to a server on 127.0.0.1. It stays open until this object is released.
public final class LoopbackConnection: Sendable {
    private let socket: Int32

    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    init(port: UInt16) throws {
        // Child processes must not keep the connection open.
        socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
        }
        guard result == 0 else { throw Failure(description: "127.0.0.1:\(port): \(String(cString: strerror(errno)))") }
    }

    deinit { close(socket) }

    /// Sends an HTTP request to a mock. FoundationNetworking would need libcurl's development files in a release build.
    /// - Returns: The response's body, which must be one line that ends with a newline.
    /// - Throws: An error with that body if the status isn't 200.
    public static func request(_ method: String, _ path: String, body: String = "", port: UInt16) async throws -> Data {
        try await BlockingWork.run {
            let connection = try LoopbackConnection(port: port)
            // The connection adds a newline, which belongs to the body.
            try connection.write(line: "\(method) \(path) HTTP/1.0\r\nContent-Length: \(body.utf8.count + 1)\r\n\r\n\(body)")
            let status = try connection.line()
            while try connection.line() != "\r" {}
            let response = try connection.line()
            guard status.contains(" 200 ") else { throw Failure(description: "the mock refused \(path): \(response)") }
            return Data(response.utf8)
        }
    }

    /// Writes a line, and adds its newline.
    func write(line: String) throws {
        let bytes = Array("\(line)\n".utf8)
        // A blocking socket takes all bytes, unless it fails.
        guard send(socket, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count else {
            throw Failure(description: "the server closed the connection")
        }
    }

    /// Reads the next line, without its newline.
    func line() throws -> String {
        var bytes: [UInt8] = []
        var byte: UInt8 = 0
        while read(socket, &byte, 1) == 1 {
            if byte == UInt8(ascii: "\n") { return String(decoding: bytes, as: UTF8.self) }
            bytes.append(byte)
        }
        throw Failure(description: "the server closed the connection")
    }
}
