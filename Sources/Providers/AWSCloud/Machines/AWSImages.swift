import AWSAPI
import AWSRequests
public import ClusterModel
import Synchronization

/// Types for resolving machine images.
enum AWSImages {
    /// The cache key of an image lookup. One name may resolve to a different image for each architecture.
    struct Choice: Hashable {
        var image: AWSImage
        var architecture: Architecture
    }

    struct Resolved: Sendable {
        var id: String
        var name: String
        var architecture: Architecture?
        /// The device that the root volume is attached as.
        var rootDevice: String
        /// The size of the image's root volume in GiB, which is the minimum for a machine's.
        var smallestVolume: Int

        init?(_ image: EC2.Image) {
            guard let id = image.imageId else { return nil }
            self.id = id
            name = image.name ?? id
            architecture = image.architecture.flatMap(Architecture.init(ec2:))
            rootDevice = image.rootDeviceName ?? "/dev/xvda"
            smallestVolume = image.blockDeviceMappings.first { $0.deviceName == image.rootDeviceName }?.ebs?.volumeSize ?? 1
        }
    }
}

extension Architecture {
    /// Parses EC2's architecture name. Returns nil for architectures without upstream builds.
    init?(ec2 name: String) {
        guard let known = Self.allCases.first(where: { $0.ec2 == name }) else { return nil }
        self = known
    }

    /// EC2's name for the architecture.
    var ec2: String {
        switch self {
        case .amd64: "x86_64"
        case .arm64: "arm64"
        }
    }
}

extension AWSCloud {
    /// Returns the image for a machine of the given type. Results are cached.
    /// - Parameter debian: the Debian release to use if the spec names no image.
    /// - Throws: `.refused` if the image doesn't exist or doesn't match the type's architecture.
    func image(_ named: AWSImage?, debian: Int = AWSImage.debianRelease, for instanceType: String) async throws -> AWSImages.Resolved {
        let architecture = try await architecture(of: instanceType)
        let wanted = named ?? .debian(debian, architecture)
        let choice = AWSImages.Choice(image: wanted, architecture: architecture)
        if let known = known.withLock({ $0.images[choice] }) { return known }
        guard let image = try await find(wanted, architecture) else {
            throw SlipwayError(
                .refused, doing: "choosing the image",
                cause: "there is no image '\(wanted)' for \(architecture.ec2) in \(aws.region) (\(whyUnlisted(isDefault: named == nil)))",
                hint: "name another: \(slipway: "set cluster NAME spec.cloud.aws.image=ami-ID")")
        }
        if let its = image.architecture, its != architecture {
            throw SlipwayError(
                .refused, doing: "choosing the image",
                cause: "the image \(image.id) is for \(its.ec2), and \(instanceType) has \(architecture.ec2) processors",
                hint: "an image for \(architecture.ec2), or another instance type")
        }
        known.withLock { $0.images[choice] = image }
        return image
    }

    public func newerImages(_ cluster: ClusterIdentity, spec: ClusterSpec) async throws -> [String: String] {
        try await at(Address(.cluster, cluster.name), doing: "checking for a newer image") {
            let debian = try await ids(cluster).debian ?? AWSImage.debianRelease
            var newer: [String: String] = [:]
            for instance in try await inventory(cluster).instances where instance.state?.name == "running" {
                guard let name = instance.machineName, let type = instance.instanceType else { continue }
                let own = AWSTags.read(instance.tags)[Tag.pool].flatMap(spec.group)?.image
                let current = try await image(own ?? spec.cloud.aws?.image, debian: debian, for: type)
                if current.id != instance.imageId { newer[name] = current.name }
            }
            return newer
        }
    }

    private func whyUnlisted(isDefault: Bool) -> String {
        let partition = AWSPartition(assumedFor: aws.region)
        if isDefault, partition != .standard { return "accounts have other ids in China and GovCloud: set spec.cloud.aws.image" }
        return "or the account's Allowed AMIs hide it: aws ec2 get-allowed-images-settings"
    }

    private func find(_ wanted: AWSImage, _ architecture: Architecture) async throws -> AWSImages.Resolved? {
        switch wanted {
        case .id(let id): return try await image(id: id)
        case .parameter(let name):
            let id = try await AWSInventory.missing("ParameterNotFound") {
                try await self.aws.send(SSM.GetParameterRequest(name: name)).parameter?.value
            }
            guard let id else { return nil }
            return try await image(id: id)
        case .newest(let owner, let name):
            let request = EC2.DescribeImagesRequest(
                filters: [
                    AWSInventory.filter("name", name), AWSInventory.filter("architecture", architecture.ec2),
                    AWSInventory.filter("state", "available"),
                ], owners: [owner])
            // ISO 8601 dates sort correctly as strings.
            return try await aws.pages(request).flatMap(\.images).max {
                ($0.creationDate ?? "", $0.imageId ?? "") < ($1.creationDate ?? "", $1.imageId ?? "")
            }
            .flatMap(AWSImages.Resolved.init)
        }
    }

    private func image(id: String) async throws -> AWSImages.Resolved? {
        let found = try await AWSInventory.missing("InvalidAMIID.NotFound") {
            try await self.aws.pages(EC2.DescribeImagesRequest(imageIds: [id])).flatMap(\.images).first
        }
        return found.flatMap(AWSImages.Resolved.init)
    }

    /// Caches the architectures of several types with one call. Unknown types are reported later by `architecture(of:)`.
    func cacheArchitectures(of types: [String]) async throws {
        let found = try await AWSInventory.missing("InvalidInstanceType") {
            try await self.aws.pages(EC2.DescribeInstanceTypesRequest(instanceTypes: types)).flatMap(\.instanceTypes)
        }
        for info in found ?? [] {
            guard let type = info.instanceType, let architecture = info.architecture else { continue }
            known.withLock { $0.architectures[type] = architecture }
        }
    }

    /// Returns an instance type's CPU architecture.
    /// - Throws: `.refused` if the region doesn't offer the type.
    public func architecture(of instanceType: String) async throws -> Architecture {
        if let known = known.withLock({ $0.architectures[instanceType] }) { return known }
        let found = try await AWSInventory.missing("InvalidInstanceType") {
            try await self.aws.pages(EC2.DescribeInstanceTypesRequest(instanceTypes: [instanceType])).flatMap(\.instanceTypes).first
        }
        guard let architecture = found?.architecture else {
            throw SlipwayError(
                .refused, doing: "choosing the instance type", cause: "\(aws.region) has no '\(instanceType)'",
                hint: "list them: \(slipway: "get instance-types --cloud aws")")
        }
        known.withLock { $0.architectures[instanceType] = architecture }
        return architecture
    }
}

extension EC2.InstanceTypeInfo {
    fileprivate var architecture: Architecture? {
        processorInfo?.supportedArchitectures.lazy.compactMap(Architecture.init(ec2:)).first
    }
}
