import ClusterModel

extension APIHealth {
    /// The progress line of a step that waits for the API. A starting server reports every check that it hasn't passed yet as failed.
    var progress: String {
        guard let detail = details.first else { return status.rawValue }
        let words = detail.split(separator: " ")
        guard status == .notReady, words.count > 1, words[1].hasPrefix("failed") else { return detail }
        return "waiting for the API server's \(words[0]) check"
    }
}
