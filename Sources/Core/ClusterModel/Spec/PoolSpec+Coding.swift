/// Older states have no `spot` field, and it is still omitted when false.
extension PoolSpec {
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            name: try fields.decode(String.self, forKey: .name), zones: try fields.decode([String].self, forKey: .zones),
            count: try fields.decode(Int.self, forKey: .count), instanceType: try fields.decode(String.self, forKey: .instanceType),
            labels: try fields.decode([String: String].self, forKey: .labels), taints: try fields.decode([Taint].self, forKey: .taints),
            spot: try fields.decodeIfPresent(Bool.self, forKey: .spot) ?? false,
            update: try fields.decode(UpdateSpec.self, forKey: .update))
        minimum = try fields.decodeIfPresent(Int.self, forKey: .min)
        maximum = try fields.decodeIfPresent(Int.self, forKey: .max)
        otherInstanceTypes = try fields.decodeIfPresent([String].self, forKey: .otherInstanceTypes)
        onDemandFallback = try fields.decodeIfPresent(Bool.self, forKey: .onDemandFallback)
        hosts = try fields.decodeIfPresent([HostSpec].self, forKey: .hosts)
        kubelet = try fields.decodeIfPresent([String: JSONValue].self, forKey: .kubelet)
        files = try fields.decodeIfPresent([FileSpec].self, forKey: .files)
        setupScript = try fields.decodeIfPresent(String.self, forKey: .setupScript)
        runtimes = try fields.decodeIfPresent([RuntimeSpec].self, forKey: .runtimes)
        image = try fields.decodeIfPresent(AWSImage.self, forKey: .image)
        volumeSize = try fields.decodeIfPresent(Int.self, forKey: .volumeSize)
        volumeIOPS = try fields.decodeIfPresent(Int.self, forKey: .volumeIOPS)
        volumeThroughput = try fields.decodeIfPresent(Int.self, forKey: .volumeThroughput)
        metadataHopLimit = try fields.decodeIfPresent(Int.self, forKey: .metadataHopLimit)
        repair = try fields.decodeIfPresent(Bool.self, forKey: .repair)
        tags = try fields.decodeIfPresent([String: String].self, forKey: .tags)
    }

    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(name, forKey: .name)
        try fields.encode(zones, forKey: .zones)
        try fields.encode(count, forKey: .count)
        try fields.encodeIfPresent(minimum, forKey: .min)
        try fields.encodeIfPresent(maximum, forKey: .max)
        try fields.encode(instanceType, forKey: .instanceType)
        try fields.encodeIfPresent(otherInstanceTypes, forKey: .otherInstanceTypes)
        try fields.encodeIfPresent(onDemandFallback, forKey: .onDemandFallback)
        try fields.encode(labels, forKey: .labels)
        try fields.encode(taints, forKey: .taints)
        if spot { try fields.encode(spot, forKey: .spot) }
        try fields.encode(update, forKey: .update)
        try fields.encodeIfPresent(hosts, forKey: .hosts)
        try fields.encodeIfPresent(kubelet, forKey: .kubelet)
        try fields.encodeIfPresent(files, forKey: .files)
        try fields.encodeIfPresent(setupScript, forKey: .setupScript)
        try fields.encodeIfPresent(runtimes, forKey: .runtimes)
        try fields.encodeIfPresent(image, forKey: .image)
        try fields.encodeIfPresent(volumeSize, forKey: .volumeSize)
        try fields.encodeIfPresent(volumeIOPS, forKey: .volumeIOPS)
        try fields.encodeIfPresent(volumeThroughput, forKey: .volumeThroughput)
        try fields.encodeIfPresent(metadataHopLimit, forKey: .metadataHopLimit)
        try fields.encodeIfPresent(repair, forKey: .repair)
        try fields.encodeIfPresent(tags, forKey: .tags)
    }

    private enum CodingKeys: CodingKey {
        case name, zones, count, min, max, instanceType, otherInstanceTypes, labels, taints, spot, update, repair, hosts
        case kubelet, files, setupScript, image, volumeSize, volumeIOPS, volumeThroughput, metadataHopLimit, tags, onDemandFallback
        case runtimes
    }
}
