import Foundation
import Glibc

/// A small HTTP server on 127.0.0.1 that sends scripted responses, including invalid ones. Uses one thread per connection.
public final class LoopbackServer: Sendable {
    public struct Request: Sendable {
        public var method = "GET"
        public var path: String
        /// The number of requests for this path so far, including this one.
        public var count: Int
        /// The headers by lowercase name. Repeated headers are joined with commas.
        public var headers: [String: String]
        public var body: [UInt8] = []

        /// The offset in a `Range: bytes=OFFSET-` header.
        public var first: Int? {
            headers["range"].flatMap { $0.hasPrefix("bytes=") && $0.hasSuffix("-") ? Int($0.dropFirst(6).dropLast()) : nil }
        }
    }

    /// The raw response to one request. The connection is closed afterwards.
    public struct Response: Sendable {
        public enum End: Sendable {
            /// Closes the connection cleanly, even if the body is incomplete.
            case close
            /// Resets the connection like a crashed process, so the client gets ECONNRESET.
            case reset
            /// Keeps the connection open until the client closes it.
            case stall
        }

        public var head: String
        public var body: [UInt8] = []
        public var end = End.close
        /// Throttles the body: the chunk size and the pause after each chunk.
        public var pace: (bytes: Int, seconds: Double)?

        public init(head: String, body: [UInt8] = []) {
            self.head = head
            self.body = body
        }

        public static func ok(_ body: [UInt8]) -> Response { ok(body, length: body.count) }
        /// Returns a response whose Content-Length can differ from the body's real size.
        public static func ok(_ body: [UInt8], length: Int) -> Response {
            Response(head: "200 OK\r\nContent-Length: \(length)", body: body)
        }
        public static func ok(_ text: String) -> Response { ok(Array(text.utf8)) }
        public static let missing = status("404 Not Found")
        public static func status(_ line: String) -> Response { Response(head: "\(line)\r\nContent-Length: 0") }
        public static func redirect(_ location: String) -> Response {
            Response(head: "302 Found\r\nLocation: \(location)\r\nContent-Length: 0")
        }

        /// Serves a file with range support: the requested range if the ETag still matches, and the whole file otherwise.
        public static func file(_ body: [UInt8], tag: String, to request: Request) -> Response {
            let unchanged = request.headers["if-range"].map { $0 == tag } ?? true
            guard let first = request.first, unchanged else {
                return Response(head: "200 OK\r\nETag: \(tag)\r\nContent-Length: \(body.count)", body: body)
            }
            guard first < body.count else { return status("416 Range Not Satisfiable\r\nContent-Range: bytes */\(body.count)") }
            let head = """
                206 Partial Content\r\nETag: \(tag)\r\nContent-Length: \(body.count - first)\r\n\
                Content-Range: bytes \(first)-\(body.count - 1)/\(body.count)
                """
            return Response(head: head, body: Array(body[first...]))
        }

        /// Returns a copy that ends the connection after `count` bytes of the body.
        public func cut(after count: Int, _ end: End = .close) -> Response {
            var copy = self
            copy.body = Array(body.prefix(count))
            copy.end = end
            return copy
        }
    }

    public let url: String
    private let socket: Int32
    private let log: Log

    public convenience init(_ answer: @escaping @Sendable (_ path: String, _ count: Int) -> Response) throws {
        try self.init { request in answer(request.path, request.count) }
    }

    public init(answer: @escaping @Sendable (Request) -> Response) throws {
        let socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let result = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                bind(socket, address, length) | listen(socket, 64) | getsockname(socket, address, &length)
            }
        }
        guard socket >= 0, result == 0 else { throw POSIXError(.EADDRNOTAVAIL) }
        let log = Log()
        self.socket = socket
        self.log = log
        url = "http://127.0.0.1:\(UInt16(bigEndian: address.sin_port))"
        Thread.detachNewThread {
            while true {
                let connection = accept(socket, nil, nil)
                guard connection >= 0 else { break }
                // If a child process inherited the connection, it would stay open and the client would never see a reset.
                _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
                Thread.detachNewThread { Self.serve(connection, log, answer) }
            }
            close(socket)
        }
    }

    /// Stops the accepting thread, which closes the socket.
    public func stop() { shutdown(socket, Int32(SHUT_RDWR)) }

    /// Returns the number of requests for `path`.
    public func count(_ path: String) -> Int { log.requests.count { $0.path == path } }

    /// All requests so far.
    public var requests: [Request] { log.requests }

    private static func serve(_ connection: Int32, _ log: Log, _ answer: (Request) -> Response) {
        defer { close(connection) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 4096)
        func receive() -> Bool {
            let count = recv(connection, &piece, piece.count, 0)
            guard count > 0 else { return false }
            bytes += piece[..<count]
            return true
        }
        let end = Array("\r\n\r\n".utf8)
        while bytes.firstRange(of: end) == nil { guard receive() else { return } }
        guard let head = bytes.firstRange(of: end) else { return }
        guard var request = Request(head: String(decoding: bytes[..<head.lowerBound], as: UTF8.self)) else { return }
        // The body can arrive long after the headers, and in pieces.
        let length = request.headers["content-length"].flatMap { Int($0) } ?? 0
        while bytes.count < head.upperBound + length { guard receive() else { return } }
        request.body = Array(bytes[head.upperBound...].prefix(length))
        let answer = answer(log.add(request))
        guard send(connection, Array("HTTP/1.1 \(answer.head)\r\nConnection: close\r\n\r\n".utf8)) else { return }
        if let pace = answer.pace {
            for start in stride(from: 0, to: answer.body.count, by: pace.bytes) {
                guard send(connection, Array(answer.body[start..<min(answer.body.count, start + pace.bytes)])) else { return }
                usleep(UInt32(pace.seconds * 1_000_000))
            }
        } else {
            guard send(connection, answer.body) else { return }
        }
        switch answer.end {
        case .close: shutdown(connection, Int32(SHUT_WR))
        case .reset:
            // Let the data arrive before the reset.
            usleep(50_000)
            var linger = linger(l_onoff: 1, l_linger: 0)
            setsockopt(connection, SOL_SOCKET, SO_LINGER, &linger, socklen_t(MemoryLayout<Glibc.linger>.size))
            return
        case .stall: break
        }
        // Let the client finish reading before closing the connection.
        while recv(connection, &piece, piece.count, 0) > 0 {}
    }

    private static func send(_ connection: Int32, _ bytes: [UInt8]) -> Bool {
        var sent = 0
        while sent < bytes.count {
            let count = bytes.withUnsafeBytes {
                Glibc.send(connection, $0.baseAddress?.advanced(by: sent), bytes.count - sent, Int32(MSG_NOSIGNAL))
            }
            guard count > 0 else { return false }
            sent += count
        }
        return true
    }

    /// `@unchecked`: the lock guards the only variable.
    private final class Log: @unchecked Sendable {
        private let lock = NSLock()
        private var all: [Request] = []

        var requests: [Request] { lock.withLock { all } }

        /// Logs the request and returns it with `count` filled in.
        func add(_ request: Request) -> Request {
            lock.withLock {
                var request = request
                request.count = all.count { $0.path == request.path } + 1
                all.append(request)
                return request
            }
        }
    }
}

extension LoopbackServer.Request {
    /// Parses the request line and headers, leaving `body` and `count` unset. Returns nil if the text isn't HTTP.
    fileprivate init?(head: String) {
        let lines = head.split(separator: "\r\n")
        let words = lines.first?.split(separator: " ") ?? []
        guard words.count > 1 else { return nil }
        var headers: [String: String] = [:]
        for line in lines.dropFirst() {
            let parts = line.split(separator: ":", maxSplits: 1)
            guard parts.count == 2 else { continue }
            let (name, value) = (parts[0].lowercased(), parts[1].trimmingCharacters(in: .whitespaces))
            headers[name] = headers[name].map { "\($0), \(value)" } ?? value
        }
        self.init(method: String(words[0]), path: String(words[1]), count: 0, headers: headers)
    }
}
