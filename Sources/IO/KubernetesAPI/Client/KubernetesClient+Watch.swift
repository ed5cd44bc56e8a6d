public import ClusterModel
import Foundation

extension KubernetesClient {
    /// A shorter list is faster to read again than to watch.
    private static let fewestWatchedNodes = 100

    /// Lists the nodes, or watches from `version`. A watch takes a second: the API sends missed events at once, but has no shorter timeout.
    public func nodeChanges(since version: String?) async throws -> NodeChanges? {
        try await reporting("listing the nodes") { () async throws -> NodeChanges? in
            guard let version else {
                let list = try await versionedList(APIRequest(.get, APIPath.nodes), keeping: \NodeObject.observation)
                let isWatched = list.items.count >= Self.fewestWatchedNodes
                return NodeChanges(version: isWatched ? list.version : nil, changed: list.items)
            }
            let query = [("watch", "true"), ("resourceVersion", version), ("timeoutSeconds", "1")]
            do {
                return Self.changes(in: try await send(APIRequest(.get, APIPath.nodes, query: query)).body, since: version)
            } catch KubernetesAPIError.refused(let failure) where failure.status == 410 {
                return nil
            }
        }
    }

    private struct NodeEvent: Decodable {
        var type: String
        var object: NodeObject
    }

    /// Returns nil if the stream is incomplete or has an error event, which is how the API reports an expired version.
    private static func changes(in stream: Data, since version: String) -> NodeChanges? {
        var latest: [String: NodeEvent] = [:]
        var version: String? = version
        for line in stream.split(separator: UInt8(ascii: "\n")) {
            guard let event = try? JSONDecoder().decode(NodeEvent.self, from: line), event.type != "ERROR" else { return nil }
            latest[event.object.metadata.name] = event
            version = event.object.metadata.resourceVersion
        }
        let events = latest.sorted { $0.key < $1.key }
        return NodeChanges(
            version: version, changed: events.filter { $0.value.type != "DELETED" }.map(\.value.object.observation),
            deleted: events.filter { $0.value.type == "DELETED" }.map(\.key))
    }
}
