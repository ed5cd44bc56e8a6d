public import ClusterModel

/// Safety marks that the cluster's network carries as tags. They outlive the state, so a value that this version does not know is
/// refused: read as "none" it would make an initialised cluster look new, and give names twice.
public enum NetworkMarks {
    /// - Throws: `.refused` for a value that is no mark.
    public static func etcd(_ tags: [String: String], of cluster: String) throws -> EtcdMark {
        guard let tag = tags[Tag.etcdMark] else { return .none }
        guard let mark = EtcdMark(tag: tag) else { throw refusal(Tag.etcdMark, tag, cluster) }
        return mark
    }

    /// The highest ordinal ever given out, by pool.
    /// - Throws: `.refused` for a value that is no number.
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
