import Foundation

/// An object of a kind that has no namespaces, so that its name identifies it in a watch.
protocol WatchedObject: Decodable, Sendable {
    var metadata: ObjectMetadata { get }
}

extension KubernetesClient {
    /// The latest state of each object that has changed, and the version to continue from.
    struct Changes<Item: WatchedObject> {
        var version: String?
        var changed: [Item]
        var deleted: [String]
    }

    private struct Event<Item: WatchedObject>: Decodable {
        var type: String
        var object: Item
    }

    /// Watches a list from `version`. That takes a second: the API sends missed events at once, but has no shorter timeout.
    /// - Returns: nil if the caller has to read the list again, because the version has expired or the stream is incomplete.
    func changes<Item: WatchedObject>(to type: Item.Type, at path: String, since version: String) async throws -> Changes<Item>? {
        let query = [("watch", "true"), ("resourceVersion", version), ("timeoutSeconds", "1")]
        let stream: Data
        do {
            stream = try await send(APIRequest(.get, path, query: query)).body
        } catch KubernetesAPIError.refused(let failure) where failure.status == 410 {
            return nil
        }
        var latest: [String: Event<Item>] = [:]
        var version: String? = version
        for line in stream.split(separator: UInt8(ascii: "\n")) {
            // The API also reports an expired version as an event.
            guard let event = try? JSONDecoder().decode(Event<Item>.self, from: line), event.type != "ERROR" else { return nil }
            latest[event.object.metadata.name] = event
            version = event.object.metadata.resourceVersion
        }
        let events = latest.sorted { $0.key < $1.key }
        return Changes(
            version: version, changed: events.filter { $0.value.type != "DELETED" }.map(\.value.object),
            deleted: events.filter { $0.value.type == "DELETED" }.map(\.key))
    }
}
