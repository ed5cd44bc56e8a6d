public import ClusterModel

/// Replaces `$(slipway.NAME)` in a chart's values.
public enum ChartPlaceholders {
    /// A stand-in for the API's address during rendering, because a cloud assigns the real one only after planning.
    static let apiHost = "slipway-api-host.invalid"
    private static let start = "$(slipway."

    /// - Throws: `.invalidSpec` for an unknown placeholder.
    public static func expand(_ values: JSONValue, of name: String, in cluster: Cluster) throws -> JSONValue {
        let known: [String: String] = [
            "apiHost": apiHost, "apiPort": "\(NodePorts.api)", "clusterName": cluster.name, "podCIDR": "\(cluster.spec.network.podCIDR)",
            "serviceCIDR": "\(cluster.spec.network.serviceCIDR)",
        ]
        return try values.withWholeNumbers.mappingLeaves { path, leaf in
            guard var text = leaf.text, text.contains(start) else { return leaf }
            if text == "\(start)apiPort)" { return .int(Int(NodePorts.api)) }
            for (key, value) in known { text = text.replacing("\(start)\(key))", with: value) }
            guard text.contains(start) else { return .string(text) }
            throw SlipwayError(
                .invalidSpec, at: Address(.addon, name), doing: "reading the chart's values",
                cause: "\(TerminalText.clean(path.dropFirst())) has an unknown placeholder",
                hint: "use one of: " + known.keys.sorted().map { "\(start)\($0))" }.joined(separator: ", "))
        }
    }

    /// Returns a rendered object with the API's real address.
    package static func resolving(_ object: JSONValue, apiHost host: String) -> JSONValue {
        object.mappingLeaves { path, leaf in
            guard let text = leaf.text else { return leaf }
            guard object.isBase64(at: path) else { return .string(text.replacing(apiHost, with: host)) }
            guard let decoded = text.base64Decoded, decoded.contains(apiHost) else { return leaf }
            return .string(decoded.replacing(apiHost, with: host).base64Encoded)
        }
    }
}
