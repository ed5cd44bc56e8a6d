import ClusterModel
import Foundation
import Glibc
import NIOCore
import NIOHPACK
import NIOHTTP2
import NIOPosix
import Synchronization

/// Serves unary gRPC calls on a Unix socket, without TLS or compression. Only the socket's owner can connect.
public struct RPCServer: Sendable {
    /// A request handler. It runs on an event loop, so it must not block. Returns nil for an unknown method.
    public typealias Answer = @Sendable (_ path: String, _ request: ProtobufMessage) throws -> ProtobufMessage?

    private let channel: any Channel
    private let connections: Connections

    /// Starts listening, replacing a stale socket file.
    /// - Throws: `.refused` if other users can access the folder, `.exists` if another process is listening, or a system error.
    public init(path: String, answer: @escaping Answer) async throws {
        let files = FileManager.default
        let doing = "listening at \(path)"
        let folder = URL(fileURLWithPath: path).deletingLastPathComponent().resolvingSymlinksInPath().path
        try files.createDirectory(atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        // The folder must be private, because the socket exists before its mode can be set.
        var about = stat()
        guard lstat(folder, &about) == 0, about.st_uid == geteuid(), about.st_mode & 0o077 == 0 else {
            throw SlipwayError(
                .refused, doing: doing, cause: "other users can access \(folder)", hint: "use a folder that you own, with mode 700")
        }
        guard path.utf8.count <= 107 else {
            throw SlipwayError(.usage, doing: doing, cause: "a socket path is limited to 107 bytes", hint: "use a shorter path")
        }
        let group = MultiThreadedEventLoopGroup.singleton
        if let other = try? await ClientBootstrap(group: group).connect(unixDomainSocketPath: path).get() {
            other.close(promise: nil)
            throw SlipwayError(.exists, doing: doing, cause: "another process listens there", hint: "stop it, or use another folder")
        }
        let connections = Connections()
        self.connections = connections
        let bootstrap = ServerBootstrap(group: group).childChannelInitializer { connection in
            connection.eventLoop.makeCompletedFuture {
                try connections.add(connection)
                try Self.configure(connection, answer: answer)
            }
        }
        channel = try await bootstrap.bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true).get()
        chmod(path, 0o600)
    }

    /// Serves one connection that has no socket file, until the caller closes it.
    /// - Returns: The client's end of the connection.
    public static func connect(answer: @escaping Answer) async throws -> Int32 {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw SlipwayError(.failed, doing: "creating a socket", cause: SystemErrorText.text(errno: errno))
        }
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).channelInitializer { connection in
            connection.eventLoop.makeCompletedFuture { try configure(connection, answer: answer) }
        }
        do {
            _ = try await bootstrap.withConnectedSocket(ends[0]).get()
        } catch {
            Glibc.close(ends[1])
            throw error
        }
        return ends[1]
    }

    private static func configure(_ connection: any Channel, answer: @escaping Answer) throws {
        let pipeline = connection.pipeline.syncOperations
        _ = try pipeline.configureHTTP2Pipeline(
            mode: .server, connectionConfiguration: NIOHTTP2Handler.ConnectionConfiguration(),
            streamConfiguration: NIOHTTP2Handler.StreamConfiguration(),
            inboundStreamInitializer: { stream in
                stream.eventLoop.makeCompletedFuture { try stream.pipeline.syncOperations.addHandler(Call(answer)) }
            })
        try pipeline.addHandler(NIOCloseOnErrorHandler())
    }

    /// Removes the socket and closes all connections. Clients redial, and find the next server, only once they are disconnected.
    public func close() async {
        try? await channel.close().get()
        for connection in connections.end() { try? await connection.close().get() }
    }
}

private final class Connections: Sendable {
    /// The open connections, or nil after the server is closed.
    private let channels = Mutex<[ObjectIdentifier: any Channel]?>([:])

    func add(_ connection: any Channel) throws {
        let id = ObjectIdentifier(connection)
        let isOpen = channels.withLock { channels -> Bool in
            channels?[id] = connection
            return channels != nil
        }
        guard isOpen else { throw ChannelError.ioOnClosedChannel }
        connection.closeFuture.whenComplete { _ in self.remove(id) }
    }

    func end() -> [any Channel] {
        channels.withLock { channels -> [any Channel] in
            let all: [ObjectIdentifier: any Channel] = channels ?? [:]
            channels = nil
            return Array(all.values)
        }
    }

    private func remove(_ id: ObjectIdentifier) { channels.withLock { _ = $0?.removeValue(forKey: id) } }
}

/// Handles one stream: reads headers and a message, then responds with headers, a message and trailers.
private final class Call: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame.FramePayload
    typealias OutboundOut = HTTP2Frame.FramePayload

    /// gRPC's default message size limit.
    private static let largest = 4 << 20

    private let answer: RPCServer.Answer
    private var path = ""
    private var body = ByteBuffer()

    init(_ answer: @escaping RPCServer.Answer) { self.answer = answer }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .headers(let frame):
            path = frame.headers.first(name: ":path") ?? path
            if frame.endStream { respond(context) }
        case .data(let frame):
            guard case .byteBuffer(let bytes) = frame.data, body.readableBytes + bytes.readableBytes <= Self.largest else {
                return context.close(promise: nil)
            }
            body.writeImmutableBuffer(bytes)
            if frame.endStream { respond(context) }
        default: break
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    private func respond(_ context: ChannelHandlerContext) {
        let head: HPACKHeaders = [":status": "200", "content-type": "application/grpc"]
        context.write(wrapOutboundOut(.headers(HTTP2Frame.FramePayload.Headers(headers: head))), promise: nil)
        // UNIMPLEMENTED
        var trailers: HPACKHeaders = ["grpc-status": "12"]
        do {
            if let bytes = try answer(path, try request())?.encoded {
                var message = ByteBuffer()
                message.writeInteger(UInt8(0))
                message.writeInteger(UInt32(bytes.count))
                message.writeBytes(bytes)
                context.write(wrapOutboundOut(.data(HTTP2Frame.FramePayload.Data(data: .byteBuffer(message)))), promise: nil)
                trailers = ["grpc-status": "0"]
            }
        } catch {
            let failure = SlipwayError(wrapping: error, doing: "handling the request")
            trailers = ["grpc-status": "\(Self.status(of: failure))", "grpc-message": Self.escaped("\(failure)")]
        }
        context.writeAndFlush(wrapOutboundOut(.headers(HTTP2Frame.FramePayload.Headers(headers: trailers, endStream: true))), promise: nil)
    }

    private func request() throws -> ProtobufMessage {
        guard body.readInteger(as: UInt8.self) == 0, let length = body.readInteger(as: UInt32.self), Int(length) == body.readableBytes
        else {
            throw SlipwayError(.usage, doing: "reading the request", cause: "it is not one uncompressed message")
        }
        return try ProtobufMessage(decoding: [UInt8](body.readableBytesView))
    }

    private static func status(of error: SlipwayError) -> Int {
        switch error.code {
        case .usage: 3  // INVALID_ARGUMENT
        case .notFound: 5  // NOT_FOUND
        case .refused: 9  // FAILED_PRECONDITION
        case .tryAgain: 14  // UNAVAILABLE
        default: 13  // INTERNAL
        }
    }

    /// Percent-encodes a status message, as gRPC requires.
    private static func escaped(_ text: String) -> String {
        var escaped = ""
        for byte in text.utf8.prefix(1000) {
            let isPlain = byte > 0x20 && byte < 0x7F && byte != UInt8(ascii: "%")
            escaped += isPlain ? String(UnicodeScalar(byte)) : String(format: "%%%02X", Int(byte))
        }
        return escaped
    }
}
