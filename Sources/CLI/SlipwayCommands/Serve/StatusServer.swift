import ClusterModel
import NIOCore
import NIOHTTP1
import NIOPosix
import Operations

/// Serves a keeper's `/healthz` and `/metrics`. There is no authentication.
struct StatusServer: Sendable {
    private let channel: any Channel

    /// - Throws: `.failed` if the port can't be bound.
    init(address: String = "127.0.0.1", port: Int, board: KeeperBoard) async throws {
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(ChannelOptions.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(IdleStateHandler(readTimeout: .seconds(60)))
                    try pipeline.configureHTTPServerPipeline()
                    try pipeline.addHandler(Responder(board: board))
                }
            }
        do {
            channel = try await bootstrap.bind(host: address, port: port).get()
        } catch {
            let cause = (error as? IOError).map { SystemErrorText.text(errno: $0.errnoCode) } ?? "\(error)"
            throw SlipwayError(
                .failed, doing: "listening at \(address):\(port)", cause: cause, hint: "choose another --port or --address")
        }
    }

    var port: Int { channel.localAddress?.port ?? 0 }

    func close() { channel.close(promise: nil) }
}

private final class Responder: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let board: KeeperBoard

    init(board: KeeperBoard) { self.board = board }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let request) = unwrapInboundIn(data) else { return }
        let (status, text) = answer(to: request)
        let body = ByteBuffer(string: text)
        let headers: HTTPHeaders = [
            "Content-Type": "text/plain; version=0.0.4; charset=utf-8", "Content-Length": "\(body.readableBytes)", "Connection": "close",
        ]
        context.write(wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: status, headers: headers))), promise: nil)
        context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil)
        let channel = context.channel
        context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in channel.close(promise: nil) }
    }

    private func answer(to request: HTTPRequestHead) -> (HTTPResponseStatus, String) {
        guard request.method == .GET else { return (.methodNotAllowed, "only GET is answered\n") }
        switch String(request.uri.prefix(while: { $0 != "?" })) {
        case "/metrics": return (.ok, board.metrics)
        case "/healthz":
            let stuck = board.stuck
            return stuck.isEmpty ? (.ok, "ok\n") : (.serviceUnavailable, "stuck at: \(stuck.joined(separator: ", "))\n")
        default: return (.notFound, "there are /healthz and /metrics\n")
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) } else { context.fireUserInboundEventTriggered(event) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
