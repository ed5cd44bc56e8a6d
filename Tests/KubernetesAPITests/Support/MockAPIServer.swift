import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import Synchronization

/// A real HTTPS server on loopback that requires a client certificate and follows a script.
/// Unexpected requests get a 501 and are recorded, so that the test can fail.
final class MockAPIServer: Sendable {
    let script: Script
    let port: Int
    private let listener: any Channel
    private let connections: Connections

    private init(script: Script, port: Int, listener: any Channel, connections: Connections) {
        self.script = script
        self.port = port
        self.listener = listener
        self.connections = connections
    }

    /// - Parameters:
    ///   - identity: the certificate presented to clients.
    ///   - port: 0 picks a free port.
    static func start(
        _ script: Script, as identity: TestCertificates.Leaf, trusting authority: String, port: Int = 0
    ) async throws -> MockAPIServer {
        var tls = TLSConfiguration.makeServerConfiguration(
            certificateChain: try NIOSSLCertificate.fromPEMBytes(Array(identity.certificate.utf8)).map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(bytes: Array(identity.key.utf8), format: .pem)))
        tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMBytes(Array(authority.utf8)))
        // Client certificates are required and verified, but have no host name to check.
        tls.certificateVerification = .noHostnameVerification
        tls.shutdownTimeout = .milliseconds(500)
        let context = try NIOSSLContext(configuration: tls)
        let connections = Connections()
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(ChannelOptions.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                connections.add(channel)
                return channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(NIOSSLServerHandler(context: context))
                    try pipeline.configureHTTPServerPipeline(withErrorHandling: true)
                    try pipeline.addHandler(ScriptHandler(script: script))
                }
            }
        while true {
            do {
                let listener = try await bootstrap.bind(host: "127.0.0.1", port: port).get()
                return MockAPIServer(script: script, port: listener.localAddress?.port ?? 0, listener: listener, connections: connections)
            } catch let error as IOError where error.errnoCode == EADDRINUSE && port != 0 {
                // A child process that another test is spawning may briefly hold a copy of the previous server's socket.
                try await Task.sleep(for: .milliseconds(10))
            }
        }
    }

    /// Closes the listener and all connections.
    func stop() async {
        try? await listener.close().get()
        for channel in connections.all { try? await channel.close().get() }
    }

    /// The total number of connections accepted.
    var accepted: Int { connections.all.count }
}

private final class Connections: Sendable {
    private let channels = Mutex<[any Channel]>([])

    func add(_ channel: any Channel) { channels.withLock { $0.append(channel) } }
    var all: [any Channel] { channels.withLock { $0 } }
}

/// Reads a complete request, then responds as scripted.
private final class ScriptHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let script: Script
    private var head: HTTPRequestHead?
    private var body = ByteBuffer()

    init(script: Script) { self.script = script }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            self.head = head
            body.clear()
        case .body(var part): body.writeBuffer(&part)
        case .end:
            guard let head else { return }
            play(
                script.answer(
                    to: ReceivedRequest(
                        method: head.method.rawValue, target: head.uri, contentType: head.headers.first(name: "Content-Type"),
                        body: String(buffer: body))),
                context)
        }
    }

    // Tests disconnect and present bad certificates on purpose.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    private func play(_ answer: MockResponse, _ context: ChannelHandlerContext) {
        switch answer {
        case .respond(let status, let type, let headers, let text):
            write(status, [("Content-Type", type), ("Content-Length", "\(text.utf8.count)")] + headers, text, context)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        case .gzip(let bytes):
            write(200, [("Content-Encoding", "gzip"), ("Content-Length", "\(bytes.count)")], "", context)
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: bytes)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        case .silence: break
        case .stall(let text): writePart(text, context)
        case .cut(let text):
            writePart(text, context)
            context.close(promise: nil)
        case .raw(let text):
            // Write from the encoder's context to bypass HTTP encoding but not TLS.
            if let encoder = try? context.pipeline.syncOperations.context(handlerType: HTTPResponseEncoder.self) {
                encoder.writeAndFlush(NIOAny(ByteBuffer(string: text)), promise: nil)
            }
            context.close(promise: nil)
        }
    }

    private func writePart(_ text: String, _ context: ChannelHandlerContext) {
        write(200, [("Content-Type", "application/json"), ("Content-Length", "\(text.utf8.count + 1000)")], text, context)
        context.flush()
    }

    private func write(_ status: Int, _ headers: [(String, String)], _ text: String, _ context: ChannelHandlerContext) {
        let head = HTTPResponseHead(version: .http1_1, status: .init(statusCode: status), headers: HTTPHeaders(headers))
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
    }
}
