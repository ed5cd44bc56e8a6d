import ClusterModel
import Foundation

/// The anonymous token that some registries require even for public images. Docker Hub's expires after five minutes.
actor RegistryToken {
    private(set) var value: String?

    private struct Grant: Decodable {
        var token: String?
        // swift-format-ignore: AlwaysUseLowerCamelCase
        var access_token: String?
    }

    /// Fetches a new token from the server that a refusal names. Throws the refusal if it names none.
    func renew(after refusal: RequestFailure, with requests: Requests) async throws {
        guard let url = refusal.challenge.flatMap(Self.url) else { throw refusal }
        let bytes = try await requests.bytes(url, limit: 1 << 20)
        let grant = try? JSONDecoder().decode(Grant.self, from: Data(bytes))
        guard let token = grant?.token ?? grant?.access_token else {
            let beginning = ChecksumText.beginning(String(decoding: bytes.prefix(400), as: UTF8.self))
            throw RequestFailure(url, "the response has no token: \(beginning)", .permanent)
        }
        value = token
    }

    private static func url(in challenge: String) -> String? {
        guard challenge.lowercased().hasPrefix("bearer ") else { return nil }
        let pairs = challenge.matches(of: /([a-z]+)="([^"]*)"/).map { (String($0.1), String($0.2)) }
        let fields = Dictionary(pairs) { first, _ in first }
        guard var place = fields["realm"].flatMap({ URLComponents(string: $0) }) else { return nil }
        let items = ["service", "scope"].compactMap { key in fields[key].map { URLQueryItem(name: key, value: $0) } }
        place.queryItems = (place.queryItems ?? []) + items
        return place.string
    }
}
