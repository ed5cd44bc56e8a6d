import AWSAPI
import AWSRequests
import ClusterModel

extension AWSCloud {
    /// Chooses the hosted zone for a record: the specified zone, or else the longest-named one that contains `name`. Prefers a private zone
    /// for an internal API and a public zone otherwise.
    /// - Throws: `.refused` if the account has no such zone.
    func place(_ name: String, zone wanted: String?, exposure: AWSAPIExposure) async throws -> APIRecord {
        var zones: [Route53.HostedZone] = []
        for suffix in DNSName.suffixes(name) {
            // Zones are listed in name order, starting with this name.
            let page = try await aws.send(Route53.ListHostedZonesByNameRequest(dnsName: suffix, maxItems: "20"))
            zones += page.hostedZones.filter { $0.name.map(DNSName.plain) == suffix }
        }
        let fitting = zones.filter { wanted == nil || $0.plainID == wanted }
        let preferred = fitting.first { $0.isPrivate == (exposure == .internal) } ?? fitting.first
        guard let zone = preferred?.plainID, let isPrivate = preferred?.isPrivate else {
            let others = zones.compactMap(\.plainID).sorted().joined(separator: ", ")
            throw SlipwayError(
                .refused, doing: "looking for the hosted zone of \(name)",
                cause: wanted.map {
                    "the account has no hosted zone \($0) that could hold \(name)" + (others.isEmpty ? "" : " (but \(others))")
                }
                    ?? "no hosted zone of the account holds \(name)",
                hint: "create the zone first, or change spec.cloud.aws.dnsName or hostedZone")
        }
        // A private zone only resolves inside the VPC, where the public load balancer would be a detour.
        let isInside = isPrivate || exposure == .internal
        return APIRecord(name: name, zone: zone, suffix: (isInside ? AWSAPIExposure.internal : .internetFacing).suffix)
    }

    /// Reports conflicts with the spec's DNS record. Only the owner's cluster name is compared here; `NetworkBuilder` checks the uid.
    func recordProblems(_ cluster: Cluster) async throws -> [String] {
        guard let aws = cluster.spec.cloud.aws, let name = aws.dnsName else { return [] }
        do {
            let sets = try await RecordSets.read(try await place(name, zone: aws.hostedZone, exposure: aws.apiExposure), self.aws)
            return sets.foreign { $0.cluster == cluster.name }.map { [$0.cause] } ?? []
        } catch let error as SlipwayError where error.code == .refused {
            return [error.cause]
        }
    }
}

extension RecordSets {
    /// Returns an error if the name belongs to another owner, or nil if it is free or `isOurs` accepts its owner.
    func foreign(_ isOurs: (RecordOwner) -> Bool) -> SlipwayError? {
        let doing = "creating the record \(record.name)"
        let hint: Advice = "give the cluster another spec.cloud.aws.dnsName; or remove the record, if the name is no longer in use"
        if let owner, !isOurs(owner) {
            return SlipwayError(
                .refused, doing: doing,
                cause: "\(record.name) in the hosted zone \(record.zone) belongs to the cluster '\(owner.cluster)' (\(owner.uid))",
                hint: hint)
        }
        if owner == nil, !addresses.isEmpty {
            return SlipwayError(
                .refused, doing: doing,
                cause: "\(record.name) has a record \(types) in the hosted zone \(record.zone) that Slipway has not created", hint: hint)
        }
        return nil
    }
}

extension Route53.HostedZone {
    /// The zone ID without Route 53's path prefix.
    var plainID: String? { id?.split(separator: "/").last.map(String.init) }
    var isPrivate: Bool { config?.privateZone == true }
}
