/// The login fields are flattened as in YAML, so that a spec printed as JSON can be read back as a spec file.
extension HostSpec {
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            address: try fields.decode(IPv4Address.self, forKey: .address), login: try HostLogin(from: decoder),
            hostKey: try fields.decodeIfPresent(String.self, forKey: .hostKey),
            zone: try fields.decodeIfPresent(String.self, forKey: .zone),
            clusterAddress: try fields.decodeIfPresent(IPv4Address.self, forKey: .clusterAddress))
        name = try fields.decodeIfPresent(String.self, forKey: .name)
    }

    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(address, forKey: .address)
        try fields.encodeIfPresent(name, forKey: .name)
        try fields.encodeIfPresent(hostKey, forKey: .hostKey)
        try fields.encodeIfPresent(zone, forKey: .zone)
        try fields.encodeIfPresent(clusterAddress, forKey: .clusterAddress)
        try login.encode(to: encoder)
    }

    private enum CodingKeys: CodingKey { case address, name, hostKey, zone, clusterAddress }
}
