import Foundation

/// One page of any list.
struct ListPage<Item: Decodable>: Decodable {
    var items: [Item]
    /// The continue token for the next page, or nil on the last page.
    var next: String?
    var resourceVersion: String?

    private enum CodingKeys: String, CodingKey { case metadata, items }
    private enum MetadataKeys: String, CodingKey { case next = "continue", resourceVersion }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let metadata = try container.nestedContainer(keyedBy: MetadataKeys.self, forKey: .metadata)
        // Go encodes an empty list as null. A missing key is an error, because then the response isn't a list.
        items = try container.decode([Item]?.self, forKey: .items) ?? []
        resourceVersion = try metadata.decodeIfPresent(String.self, forKey: .resourceVersion)
        let token = try metadata.decodeIfPresent(String.self, forKey: .next)
        next = token?.isEmpty == true ? nil : token
    }
}

extension APIResponse {
    struct SkippedItem: Decodable {
        init(from decoder: any Decoder) {}
    }

    /// Returns a page's continue token and version. The API writes them before the items, except for custom resources, so the first few
    /// bytes are usually enough.
    func listHead() throws -> ListPage<SkippedItem> {
        if let items = body.prefix(4096).firstRange(of: Data(#""items":"#.utf8)),
            let head = try? JSONDecoder().decode(ListPage<SkippedItem>.self, from: body[..<items.upperBound] + Data("null}".utf8))
        {
            return head
        }
        return try decoded(ListPage<SkippedItem>.self)
    }
}
