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
