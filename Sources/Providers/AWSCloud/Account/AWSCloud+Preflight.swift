import AWSAPI
import AWSRequests
public import ClusterModel

extension AWSCloud {
    public func checkSetup(for spec: Cluster) async throws {
        try await at(Address(.cluster, spec.name), doing: "checking the spec against the AWS account") {
            let kinds = spec.spec.machineKinds
            // This is the first call, so invalid credentials are reported before anything else.
            let zones = try await zoneStates()
            var problems: [String] = []
            problems += try await sharedVPCProblems(spec)
            problems += try await ownGroupProblems(spec)
            if spec.spec.pools.count > Self.maxPools {
                problems.append(
                    "the cluster has \(spec.spec.pools.count) pools: each has a tag on the network, "
                        + "and AWS allows only \(AWSTags.maxTags)"
                        + " (at most \(Self.maxPools) pools)")
            }
            if Self.routes(of: spec.spec) > Self.maxRoutes {
                problems.append(
                    "each node needs a route, and AWS allows \(Self.maxRoutes) per route table (at most \(Self.maxRoutes - 2) nodes)")
            }
            try await cacheArchitectures(of: Set(kinds.map(\.instanceType)).sorted())
            problems += mixedPoolProblems(spec.spec)
            problems += try await recordProblems(spec)
            // The desired network can't always be computed for a zone that doesn't exist.
            var listSizes: [String: Int] = [:]
            let hasZones = kinds.allSatisfy { zones[$0.zone] != nil }
            if hasZones {
                listSizes = try await prefixListSizes(spec.spec)
                problems += try prefixListProblems(spec.spec, sizes: listSizes)
                problems += try policySizeProblems(spec)
            }
            if problems.isEmpty, hasZones { problems = try await quotaProblems(spec, listSizes: listSizes) }
            guard problems.isEmpty else {
                throw SlipwayError(
                    .refused, doing: "checking the spec against the AWS account", cause: problems.joined(separator: "; "),
                    hint: "change the spec, or have it made available to the account (quotas: AWS' console, Service Quotas)")
            }
        }
    }

    /// Clusters share nothing on AWS.
    public func prepare() {}

    private func policySizeProblems(_ cluster: Cluster) throws -> [String] {
        // A new cluster has no uid yet, and only its length matters.
        let identity = ClusterIdentity(name: cluster.name, uid: String(repeating: "0", count: 8))
        let desired = try DesiredAWSNetwork(cluster.spec)
        let size = try RolePermissions.size(of: desired.permitted + desired.nodePermissions, cluster: identity, region: aws.region)
        guard size > RolePermissions.sizeLimit else { return [] }
        return [
            "the control plane's role needs policies of \(size) characters, and IAM allows \(RolePermissions.sizeLimit) "
                + "(shorten the paths of keeper.store and backups.store, or leave out an add-on)"
        ]
    }

    static let maxPools = AWSCloudSpec.spareTags

    public func warnings(on spec: Cluster) async throws -> [String] {
        let spot = spec.spec.pools.filter(\.spot).map(\.count).reduce(0, +)
        let nodes = spec.spec.controlPlane.count + spec.spec.pools.map(\.count).reduce(0, +)
        let bastions = spec.spec.hasBastion ? 1 : 0
        let machines = nodes + bastions
        let desired = try DesiredAWSNetwork(spec.spec)
        let counts =
            [(MachineRole.controlPlanePool, spec.spec.controlPlane.count), (MachineRole.bastionPool, bastions)]
            + spec.spec.pools.map { ($0.name, $0.count) }
        let gibibytes = counts.map { pool, count in count * (spec.spec.template(of: pool)?.volumeSize ?? 0) }.reduce(0, +)
        func count(_ number: Int, _ what: String) -> String { "\(number) \(what)\(number == 1 ? "" : "s")" }
        let which = spot == 0 ? "" : " (\(spot) of them spot)"
        let addresses =
            desired.isPrivate ? (bastions == 0 ? "" : ", one of them the bastion with a public address") : " with a public address each"
        let gateways =
            desired.natZones.isEmpty ? "no NAT gateway" : "\(count(desired.natZones.count, "NAT gateway")) with a public address each"
        var warnings = [
            "AWS will charge for \(count(machines, "instance"))\(which)\(addresses), \(count(desired.loadBalancers.count, "load balancer"))"
                + ", \(gateways) and \(gibibytes) GiB of volumes"
        ]
        warnings += Self.bill(spec.spec, desired, gibibytes: gibibytes) + spotWarnings(spec.spec)
        warnings += Self.accessWarnings(spec.spec, desired)
        warnings += await volumeKeyWarnings(spec.spec)
        warnings += await quotaWarnings(spec)
        return warnings
    }

    /// Returns an estimate of the monthly cost.
    private static func bill(_ spec: ClusterSpec, _ desired: DesiredAWSNetwork, gibibytes: Int) -> [String] {
        let machines = Self.machines(of: spec).filter { !$0.key.isSpot }
        var hour = Double(desired.loadBalancers.count) * AWSPrices.loadBalancer + Double(desired.natZones.count) * AWSPrices.natGateway
        var unknown: Set<String> = []
        for (kind, count) in machines {
            if let price = AWSPrices.instance(kind.type) { hour += Double(count) * price } else { unknown.insert(kind.type) }
        }
        let all = spec.controlPlane.count + spec.pools.map(\.count).reduce(0, +)
        // An internet-facing load balancer has a public address in each zone.
        let zones = desired.loadBalancers.contains { $0.exposure == .internetFacing } ? desired.controlPlaneZones.count : 0
        hour += Double((desired.isPrivate ? (spec.hasBastion ? 1 : 0) + desired.natZones.count : all) + zones) * AWSPrices.publicAddress
        let month = hour * AWSPrices.hoursOfMonth + Double(gibibytes) * AWSPrices.gibibyte
        let without = ["traffic"] + (spec.pools.contains { $0.spot && $0.count > 0 } ? ["spot instances"] : []) + unknown.sorted()
        var warnings = [
            "that is about \(Int((month / 5).rounded()) * 5) USD a month at the list prices of \(AWSPrices.region) (\(AWSPrices.date)), without "
                + without.joined(separator: ", ")
        ]
        let bursting = Set(machines.keys.map(\.type).filter { type in ["t3.", "t3a.", "t4g."].contains { type.hasPrefix($0) } }).sorted()
        if !bursting.isEmpty {
            warnings.append(
                "\(bursting.joined(separator: ", ")): AWS charges more when its processors are busy for long (\"unlimited\" credits)")
        }
        return warnings
    }

    public func instanceTypes() async throws -> [InstanceOffer] {
        try await at(nil, doing: "listing the instance types of \(aws.region)") {
            let all = try await aws.pages(EC2.DescribeInstanceTypesRequest()).flatMap(\.instanceTypes)
            return all.compactMap { info -> InstanceOffer? in
                guard let name = info.instanceType, let cpus = info.vCpuInfo?.defaultVCpus, let memory = info.memoryInfo?.sizeInMiB else {
                    return nil
                }
                let type = InstanceType(name: name, cpus: cpus, memoryMiB: memory)
                let architectures = info.processorInfo?.supportedArchitectures ?? []
                let fits = architectures.contains { Architecture(ec2: $0) != nil }
                return InstanceOffer(type, obstacle: fits ? nil : "its processors are \(architectures.joined(separator: ", "))")
            }.sorted { ($0.type.cpus, $0.type.memoryMiB, $0.type.name) < ($1.type.cpus, $1.type.memoryMiB, $1.type.name) }
        }
    }
}
