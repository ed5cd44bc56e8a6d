import AWSAPI
import AWSRequests
import ClusterModel

/// Checks the account's regional quotas in advance. Hitting one during a create would leave a half-built cluster.
extension AWSCloud {
    fileprivate enum Quota: String, CaseIterable {
        case processors = "ec2 L-1216C47A"
        case spotProcessors = "ec2 L-34B43A08"
        case addresses = "ec2 L-0263D0A3"
        case networks = "vpc L-F678F1CE"
        case loadBalancers = "elasticloadbalancing L-69A177A2"
        case routes = "vpc L-93826ACB"
        case rules = "vpc L-0EA8095F"

        var service: String { String(rawValue.prefix { $0 != " " }) }
        var code: String { String(rawValue.dropFirst(service.count + 1)) }

        var title: String {
            switch self {
            case .processors: "vCPUs of on-demand instances"
            case .spotProcessors: "vCPUs of spot instances"
            case .addresses: "elastic addresses"
            case .networks: "VPCs"
            case .loadBalancers: "network load balancers"
            case .routes: "routes in a route table"
            case .rules: "inbound rules in a security group"
            }
        }
    }

    /// An instance type and purchase option, which together determine price and quota.
    struct InstanceKind: Hashable {
        var type: String
        var isSpot: Bool

        fileprivate var quota: Quota { isSpot ? .spotProcessors : .processors }
    }

    /// Reports the quotas that the cluster would exceed, given the account's other resources.
    /// - Parameter listSizes: the result of `prefixListSizes`.
    func quotaProblems(_ cluster: Cluster, listSizes: [String: Int]) async throws -> [String] {
        func isOwn(_ tags: [EC2.Tag]) -> Bool { Self.isOwned(tags, by: cluster.name) }
        // A fully running cluster already fits, unless a prefix list is being added.
        guard let vCPUs = try await processorCounts(cluster) else { return try await listQuotaProblems(cluster.spec, listSizes) }

        let desired = try DesiredAWSNetwork(cluster.spec)
        return try await withChildTasks { tasks in
            let vpcs = tasks.start { try await self.aws.pages(EC2.DescribeVpcsRequest()).flatMap(\.vpcs) }
            let addresses = tasks.start { try await self.aws.send(EC2.DescribeAddressesRequest()).addresses }
            let loadBalancers = tasks.start { try await self.aws.pages(ELBv2.DescribeLoadBalancersRequest()).flatMap(\.loadBalancers) }
            let ownVPCs = Set(try await vpcs.value.filter { isOwn($0.tags) }.compactMap(\.vpcId))
            let inbound = maxInboundRules(desired, listSizes: listSizes)
            let ofNetwork: [Quota: Int] = [
                .addresses: desired.natZones.count, .networks: desired.sharedVPC == nil ? 1 : 0,
                .loadBalancers: desired.loadBalancers.count,
                .routes: Self.routes(of: cluster.spec), .rules: inbound,
            ]
            let needs = vCPUs.needed.merging(ofNetwork) { $1 }
            let uses = vCPUs.used.merging([
                .addresses: try await addresses.value.count { !isOwn($0.tags) && $0.usesQuota },
                .networks: try await vpcs.value.count - ownVPCs.count,
                .loadBalancers: try await loadBalancers.value.filter { $0.type == "network" && !ownVPCs.contains($0.vpcId ?? "") }.count,
            ]) { $1 }
            return try await withThrowingTaskGroup(of: String?.self) { tasks in
                for (quota, count) in needs where count > 0 {
                    let there: Int = uses[quota] ?? 0
                    tasks.addTask { [self] in await self.problem(needing: count, of: quota, beside: there) }
                }
                return try await tasks.reduce(into: []) { if let problem = $1 { $0.append(problem) } }.sorted()
            }
        }
    }

    private func listQuotaProblems(_ spec: ClusterSpec, _ listSizes: [String: Int]) async throws -> [String] {
        let desired = try DesiredAWSNetwork(spec)
        guard desired.rules.contains(where: { $0.prefixList != nil }) else { return [] }
        let inbound = maxInboundRules(desired, listSizes: listSizes)
        guard let found = await problem(needing: inbound, of: .rules, beside: 0) else { return [] }
        return [found]
    }

    private func problem(needing count: Int, of quota: Quota, beside there: Int) async -> String? {
        guard let limit = await most(quota), there + count > limit else { return nil }
        return
            "the cluster needs \(count) \(quota.title), "
            + "and of \(limit) that the account may have in \(aws.region) \(there) are in use"
            + " (quota \(quota.code))"
    }

    /// Returns the quota's limit, or nil if unknown. A caller that can't read quotas finds out when a request exceeds one.
    private func most(_ quota: Quota) async -> Int? {
        do {
            if let own = try await applied(quota) { return own }
        } catch {
            // The quota may have been raised, so falling back to the default could reject a cluster that fits.
            return nil
        }
        // EC2 raises vCPU quotas automatically with use, so their defaults are unreliable.
        guard ![Quota.processors, .spotProcessors].contains(quota) else { return nil }
        return await standard(quota)
    }

    /// Returns the account's applied quota value. AWS doesn't have one for every account.
    private func applied(_ quota: Quota) async throws -> Int? {
        let request = ServiceQuotas.GetServiceQuotaRequest(quotaCode: quota.code, serviceCode: quota.service)
        let value: Double? = try await AWSInventory.missing("NoSuchResourceException") { try await aws.send(request).quota?.value }
        return value.map { Int($0) }
    }

    private func standard(_ quota: Quota) async -> Int? {
        let answer = try? await aws.send(ServiceQuotas.GetAWSDefaultServiceQuotaRequest(quotaCode: quota.code, serviceCode: quota.service))
        return answer?.quota?.value.map { Int($0) }
    }

    /// Warns if the cluster needs more vCPUs than the default quota and AWS doesn't report the account's actual quota, or if the actual
    /// quota leaves no room for the machine that a rolling update adds.
    func quotaWarnings(_ cluster: Cluster) async -> [String] {
        let kinds = Self.machines(of: cluster.spec).keys
        guard let vCPUs = try? await processorCounts(cluster) else { return [] }
        var warnings: [String] = []
        for quota in [Quota.processors, .spotProcessors] {
            let count: Int = vCPUs.needed[quota] ?? 0
            let there: Int = vCPUs.used[quota] ?? 0
            guard count > 0 else { continue }
            let need = "the cluster needs \(count) \(quota.title)" + (there == 0 ? "" : " beside \(there) that are in use")
            if let most = try? await applied(quota) {
                let extra: Int = kinds.filter { $0.quota == quota }.compactMap { vCPUs.ofType[$0.type] }.max() ?? 0
                guard there + count + extra > most else { continue }
                warnings.append(
                    "\(need), and a rolling update up to \(extra) more for each machine that it adds, "
                        + "but the account may have only \(most) (quota \(quota.code))")
            } else if let most = await standard(quota), there + count > most {
                warnings.append("\(need); AWS does not say how many the account may have, and the default is \(most) (quota \(quota.code))")
            }
        }
        return warnings
    }

    /// Returns the vCPUs that the cluster needs and those that other instances use, or nil if all its machines are already running.
    private func processorCounts(_ cluster: Cluster) async throws -> (needed: [Quota: Int], used: [Quota: Int], ofType: [String: Int])? {
        let running = try await aws.instances([EC2.Filter(name: "instance-state-name", values: ["pending", "running"])])
        func isOwn(_ tags: [EC2.Tag]) -> Bool { Self.isOwned(tags, by: cluster.name) }
        func machines(_ isIncluded: (EC2.Instance) -> Bool) -> [InstanceKind: Int] {
            running.filter(isIncluded).reduce(into: [:]) {
                $0[InstanceKind(type: $1.instanceType ?? "", isSpot: $1.instanceLifecycle == "spot"), default: 0] += 1
            }
        }
        let own = machines { isOwn($0.tags) }
        let wanted = try await worstCaseMachines(of: cluster.spec, having: own)
        guard wanted.contains(where: { $0.value > own[$0.key] ?? 0 }) else { return nil }
        let others = machines { !isOwn($0.tags) }
        let processors = try await self.processors(of: Set(wanted.keys.map(\.type) + others.keys.map(\.type)))
        func counted(_ machines: [InstanceKind: Int]) -> [Quota: Int] {
            machines.reduce(into: [:]) { $0[$1.key.quota, default: 0] += $1.value * (processors[$1.key.type] ?? 0) }
        }
        return (needed: counted(wanted), used: counted(others), ofType: processors)
    }

    static func isOwned(_ tags: [EC2.Tag], by cluster: String) -> Bool {
        AWSTags.read(tags)[AWSTags.kubernetesClusterKey(cluster)] == "owned"
    }

    /// The hard limit on routes per table, which no quota increase lifts.
    static let maxRoutes = 1000

    /// Returns the number of routes needed: one for each node's pods, plus the table's own two.
    static func routes(of spec: ClusterSpec) -> Int { spec.controlPlane.count + spec.pools.map(\.count).reduce(0, +) + 2 }

    /// Returns the cluster's number of machines of each kind.
    static func machines(of spec: ClusterSpec) -> [InstanceKind: Int] {
        var machines = [InstanceKind(type: spec.controlPlane.instanceType, isSpot: false): spec.controlPlane.count]
        for pool in spec.pools where pool.count > 0 {
            machines[InstanceKind(type: pool.instanceType, isSpot: pool.spot), default: 0] += pool.count
        }
        if let bastion = spec.cloud.aws?.bastionType { machines[InstanceKind(type: bastion, isSpot: false), default: 0] += 1 }
        return machines
    }

    /// Returns the vCPUs of each type that the two standard quotas cover. Accelerated and other types have separate quotas.
    func processors(of types: Set<String>) async throws -> [String: Int] {
        let counted = types.filter { ["a", "c", "d", "h", "i", "im", "is", "m", "r", "t", "z"].contains($0.prefix(while: \.isLetter)) }
        var processors: [String: Int] = [:]
        for some in counted.sorted().batches(of: 100) {
            let found = try await AWSInventory.missing("InvalidInstanceType") {
                try await aws.pages(EC2.DescribeInstanceTypesRequest(instanceTypes: some)).flatMap(\.instanceTypes)
            }
            for info in found ?? [] { processors[info.instanceType ?? ""] = info.vCpuInfo?.defaultVCpus }
        }
        return processors
    }
}

extension EC2.Address {
    /// Addresses that load balancers and other services manage don't count, and neither do those of the account's own pools.
    fileprivate var usesQuota: Bool { serviceManaged == nil && publicIpv4Pool?.hasPrefix("ipv4pool-") != true }
}
