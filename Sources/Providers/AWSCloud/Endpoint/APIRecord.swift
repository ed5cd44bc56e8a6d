import AWSAPI
import AWSRequests
import ClusterModel

/// The Route 53 record for a cluster's API. A tag on the cluster's VPC records its location before it is created, so clusters without a
/// record never query Route 53 and no record is orphaned.
struct APIRecord: Sendable, Equatable {
    /// The DNS name, such as `api.demo.example.com`.
    var name: String
    /// The ID of the hosted zone.
    var zone: String
    /// The name suffix of the load balancer that the record points to.
    var suffix: String

    static let tag = "slipway.dev/dns-record"

    init(name: String, zone: String, suffix: String) {
        self.name = name
        self.zone = zone
        self.suffix = suffix
    }

    init?(tag: String) {
        let parts = tag.split(separator: " ").map(String.init)
        guard parts.count == 3 else { return nil }
        self.init(name: parts[0], zone: parts[1], suffix: parts[2])
    }

    var tag: String { "\(name) \(zone) \(suffix)" }

    /// The name of the TXT record that identifies the owner, since an alias record can't be tagged.
    var ownerName: String { "\(DesiredAWSNetwork.ownerLabel).\(name)" }
}

/// The cluster that owns a record, as stored in the accompanying TXT record.
struct RecordOwner: Sendable, Equatable {
    var cluster: String
    var uid: String

    init(_ cluster: ClusterIdentity) {
        self.cluster = cluster.name
        uid = cluster.uid
    }

    /// Parses a TXT value. Returns nil if Slipway didn't write it.
    init?(text: String) {
        var fields: [String: String] = [:]
        for field in text.split(separator: "\"").joined().split(separator: ",") {
            let parts = field.split(separator: "=", maxSplits: 1).map(String.init)
            if parts.count == 2 { fields[parts[0]] = parts[1] }
        }
        guard let cluster = fields[Tag.cluster], let uid = fields[Tag.clusterUID] else { return nil }
        self.cluster = cluster
        self.uid = uid
    }

    /// The TXT value, quoted as Route 53 requires.
    var text: String { "\"\(Tag.cluster)=\(cluster),\(Tag.clusterUID)=\(uid)\"" }
}

/// The record sets that a hosted zone holds for an API record's name and its owner record.
struct RecordSets: Sendable {
    var record: APIRecord
    /// The A, AAAA and CNAME record sets.
    var addresses: [Route53.ResourceRecordSet] = []
    var texts: [Route53.ResourceRecordSet] = []

    /// The owning cluster, or nil if Slipway didn't create the record.
    var owner: RecordOwner? { texts.flatMap(\.resourceRecords).lazy.compactMap { $0.value.flatMap(RecordOwner.init(text:)) }.first }

    /// Record types that conflict with an alias or would send clients elsewhere.
    private static let leading: Set<String> = ["A", "AAAA", "CNAME"]

    static func read(_ record: APIRecord, _ aws: AWSAccount) async throws -> RecordSets {
        @Sendable func sets(_ name: String) async throws -> [Route53.ResourceRecordSet] {
            // Treat a deleted zone as empty.
            let page = try await AWSInventory.missing("NoSuchHostedZone") {
                try await aws.send(Route53.ListResourceRecordSetsRequest(hostedZoneId: record.zone, maxItems: "20", startRecordName: name))
            }
            return page?.resourceRecordSets.filter { $0.name.map(DNSName.plain) == name } ?? []
        }
        return try await withChildTasks { tasks in
            let here = tasks.start { try await sets(record.name) }
            let beside = tasks.start { try await sets(record.ownerName) }
            return RecordSets(
                record: record, addresses: try await here.value.filter { leading.contains($0.type ?? "") },
                texts: try await beside.value.filter { $0.type == "TXT" })
        }
    }

    /// Returns true if the name points to the load balancer and nowhere else.
    func points(to loadBalancer: ELBv2.LoadBalancer?) -> Bool {
        guard let target = loadBalancer?.dnsName.map(DNSName.plain), addresses.count == 1, let only = addresses.first else { return false }
        return only.type == "A" && only.aliasTarget?.dnsName.map(DNSName.plain) == target
    }

    /// The address record types for display, such as `A, AAAA`.
    var types: String { addresses.compactMap(\.type).sorted().joined(separator: ", ") }
}

/// Helpers for comparing DNS names from Route 53 and from users.
enum DNSName {
    /// Returns the name in lower case, without a trailing dot.
    static func plain(_ name: String) -> String {
        let name = name.lowercased()
        return name.hasSuffix(".") ? String(name.dropLast()) : name
    }

    /// Returns the name and all its parent domains, longest first.
    static func suffixes(_ name: String) -> [String] {
        let labels = name.split(separator: ".")
        return labels.indices.map { labels[$0...].joined(separator: ".") }
    }
}
