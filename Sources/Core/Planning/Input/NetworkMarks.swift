public import ClusterModel

/// Safety marks that are stored as tags on the cluster's network and outlive the state. Unknown values are rejected: reading them as "none"
/// would make an initialised cluster look new and reuse machine names.
public enum NetworkMarks {
    /// - Throws: `.refused` if the tag's value is not a valid mark.
    public static func etcd(_ tags: [String: String], of cluster: String) throws -> EtcdMark {
        guard let tag = tags[Tag.etcdMark] else { return .none }
        guard let mark = EtcdMark(tag: tag) else { throw refusal(Tag.etcdMark, tag, cluster) }
        return mark
    }

    /// Returns the highest ordinal ever assigned, by pool.
    /// - Throws: `.refused` if a tag's value is not a number.
    public static func highWater(_ tags: [String: String], of cluster: String) throws -> [String: Int] {
        try tags.reduce(into: [:]) { ordinals, tag in
            guard tag.key.hasPrefix(Tag.highWaterPrefix) else { return }
            guard let ordinal = Int(tag.value) else { throw refusal(tag.key, tag.value, cluster) }
            ordinals[String(tag.key.dropFirst(Tag.highWaterPrefix.count))] = ordinal
        }
    }

    private static func refusal(_ key: String, _ value: String, _ cluster: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.network, cluster), doing: "reading its tags",
            cause: "this version does not know the value '\(value)' of \(key)",
            hint: "use the newest version that has worked on the cluster; if the tag was changed by hand, set it back")
    }
}
