import AWSAPI
import AWSRequests
import ClusterModel

extension AWSCloud {
    func prefixListProblems(_ spec: ClusterSpec, sizes: [String: Int]) throws -> [String] {
        let rules = try DesiredAWSNetwork(spec).rules
        let missing = Set(rules.compactMap(\.prefixList)).subtracting(sizes.keys)
        return missing.sorted().map { "\(aws.region) has no prefix list \($0) of IPv4 ranges" }
    }

    /// Returns the largest number of inbound rules in any group. A prefix list counts as its maximum number of entries.
    func maxInboundRules(_ desired: DesiredAWSNetwork, listSizes sizes: [String: Int]) -> Int {
        var counts: [MachineRole: Int] = [:]
        for rule in desired.rules where rule.direction == .ingress {
            let size: Int? = rule.prefixList.flatMap { sizes[$0] }
            counts[rule.group, default: 0] += size ?? 1
        }
        return counts.values.max() ?? 0
    }

    /// Returns the maximum size of each existing prefix list, by ID. AWS reports no size for its own lists.
    func prefixListSizes(_ spec: ClusterSpec) async throws -> [String: Int] {
        let ids = Set(try DesiredAWSNetwork(spec).rules.compactMap(\.prefixList)).sorted()
        guard !ids.isEmpty else { return [:] }
        let pages = try await aws.pages(EC2.DescribeManagedPrefixListsRequest(filters: [EC2.Filter(name: "prefix-list-id", values: ids)]))
        var sizes: [String: Int] = [:]
        for list in pages.flatMap(\.prefixLists) where list.addressFamily == "IPv4" {
            if let id = list.prefixListId { sizes[id] = list.maxEntries ?? 1 }
        }
        return sizes
    }
}

extension SecurityRule {
    var prefixList: String? { if case .prefixList(let id) = peer { id } else { nil } }
}
