/// The fields of a core/v1 `Event` that Slipway reads. Old and new event writers set different timestamps.
struct EventObject: Decodable, Sendable {
    struct Series: Decodable, Sendable {
        var lastObservedTime: String?
    }

    var metadata: ObjectMetadata
    var type: String?
    var reason: String?
    var message: String?
    var firstTimestamp: String?
    var lastTimestamp: String?
    var eventTime: String?
    var series: Series?

    /// A UTC timestamp that sorts as text. Dropping the `Z` makes times with and without fractions compare correctly.
    var lastSeen: String {
        let times = [series?.lastObservedTime, lastTimestamp, eventTime, firstTimestamp, metadata.creationTimestamp]
        let time = times.compactMap(\.self).first { !$0.isEmpty } ?? ""
        return time.hasSuffix("Z") ? String(time.dropLast()) : time
    }

    var summary: String {
        let words = (message ?? "").split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return "\(type ?? "Normal") \(reason ?? "Unknown"): \(words)"
    }
}
