import ClusterModel
import HostFiles
import Operations
import Planning
import UnaryRPC

/// Implements cluster-autoscaler's `externalgrpc` provider. Field numbers come from `externalgrpc.proto` and Kubernetes' `v1.Node`.
struct AutoscalerService: Sendable {
    private static let service = "/clusterautoscaler.cloudprovider.v1.externalgrpc.CloudProvider/"

    let scaler: PoolScaler

    func listen(at path: String) async throws -> RPCServer {
        // The server reports a folder that can't be created.
        do { _ = try OutputPath(path, creatingFolders: 0o700, for: nil) } catch is SystemError {}
        return try await RPCServer(path: path) { try route($0, $1) }
    }

    /// Returns the client's socket of a new connection.
    func connect() async throws -> Int32 { try await RPCServer.connect { try route($0, $1) } }

    private func route(_ path: String, _ request: ProtobufMessage) throws -> ProtobufMessage? {
        path.hasPrefix(Self.service) ? try answer(String(path.dropFirst(Self.service.count)), request) : nil
    }

    private func answer(_ method: String, _ request: ProtobufMessage) throws -> ProtobufMessage? {
        switch method {
        case "Refresh": try scaler.checkKeeperIsActive()
        case "GPULabel", "GetAvailableGPUTypes", "Cleanup": break
        case "NodeGroups": return scaler.pools.map { Self.group($0) }
        case "NodeGroupForNode":
            let id: String = try request.messages(1).last?.text(1) ?? ""
            return scaler.pools.filter { $0.has(id) }.prefix(1).map { Self.group($0) }
        case "NodeGroupTargetSize": return [.int(1, try scaler.pool(request.text(1)).size)]
        case "NodeGroupNodes": return try scaler.pool(request.text(1)).instances.map { Self.instance($0) }
        case "NodeGroupTemplateNodeInfo":
            let node = Self.node(try scaler.template(of: request.text(1)))
            // Older releases read the first field, and later ones the second.
            return [.message(1, node), .message(2, node)]
        case "NodeGroupIncreaseSize": try scaler.requestChange(request.text(2)) { try $0.grow(by: request.int32(1)) }
        case "NodeGroupDecreaseTargetSize": try scaler.requestChange(request.text(2)) { $0.cancel(-request.int32(1)) }
        case "NodeGroupDeleteNodes":
            let ids: [String] = try request.messages(1).map { $0.text(1) }
            try scaler.requestChange(request.text(2)) { try $0.remove(ids) }
        // Pricing and per-pool options must be unimplemented, or the autoscaler won't use its own defaults.
        default: return nil
        }
        return []
    }

    private static func group(_ pool: ScaledPool) -> ProtobufField {
        .message(1, [.text(1, pool.spec.name), .int(2, pool.smallestSize), .int(3, pool.spec.largestSize)])
    }

    private static func instance(_ instance: ScaledPool.Instance) -> ProtobufField {
        let status: ProtobufMessage
        switch instance.status {
        case .running: status = [.int(1, 1)]
        case .creating: status = [.int(1, 2)]
        case .deleting: status = [.int(1, 3)]
        case .failed(let failure):
            // Error class 1 is "out of resources", and 99 is "other".
            let errorClass: Int = failure.lacksCapacity ? 1 : 99
            let code: String = failure.lacksCapacity ? "no-capacity" : "failed"
            status = [.int(1, 2), .message(2, [.text(1, code), .text(2, failure.cause), .int(3, errorClass)])]
        }
        return .message(1, [.text(1, instance.id), .message(2, status)])
    }

    private static func node(_ node: TemplateNode) -> ProtobufMessage {
        var metadata: ProtobufMessage = [.text(1, node.name)]
        for (key, value) in node.labels { metadata.append(.message(11, [.text(1, key), .text(2, value)])) }
        var spec: ProtobufMessage = []
        for taint in node.taints {
            spec.append(.message(5, [.text(1, taint.key), .text(2, taint.value ?? ""), .text(3, taint.effect.rawValue)]))
        }
        var status: ProtobufMessage = [.message(4, [.text(1, "Ready"), .text(2, "True")])]
        for (name, amount) in node.capacity { status.append(.message(1, [.text(1, name), .message(2, [.text(1, amount)])])) }
        for (name, amount) in node.allocatable { status.append(.message(2, [.text(1, name), .message(2, [.text(1, amount)])])) }
        return [.message(1, metadata), .message(2, spec), .message(3, status)]
    }
}
