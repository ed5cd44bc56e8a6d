import AWSAPI
import AWSRequests
import ClusterModel
import Foundation

/// Launches each machine exactly once, no matter how often the launch is retried.
///
/// EC2 responds to a known client token with the instance launched under it, and remembers the token for a day after that instance
/// terminates. Each machine therefore has a fixed sequence of tokens, and moves to the next only when EC2 reports the previous one as used
/// up. A run that resumes after a kill reaches the same token and finds the live instance.
extension AWSCloud {
    /// The maximum number of launches of one machine within a day.
    static let maxLaunches = 200

    func launch(_ request: MachineRequest) async throws -> EC2.Instance {
        var refusal: AWSError?
        var hasWaited = false
        let type = request.market == .spot || request.hasOtherTypes ? request.instanceType : nil
        for number in 1...Self.maxLaunches {
            let token = Self.clientToken(request.token, launch: number, type: type)
            do {
                let instance = try await once(
                    find: { try await self.living(request) }, make: { try await self.run(request, token: token, $0) })
                guard instance.status == .terminated else { return instance }
            } catch let error as AWSError where error.code == "IdempotentInstanceTerminated" {
                refusal = error
            } catch let error as AWSError where error.code == "IdempotentParameterMismatch" {
                refusal = error
                guard !hasWaited else { continue }
                // The token was used with other parameters, and that instance may not be listed yet. Waiting once covers all tokens.
                hasWaited = true
                let there = try await context.poll(every: .seconds(2), for: Self.consistencyTimeout, onTransientError: { _ in }) {
                    try await self.living(request)
                }
                if let there { return there }
            }
        }
        throw SlipwayError(
            .failed, doing: "launching the machine",
            cause: "\(Self.maxLaunches) instances have terminated since yesterday" + (refusal.map { ": \($0)" } ?? ""),
            hint: "find out why from the console output or EC2's state reason, and try again tomorrow")
    }

    /// Runs `work` and marks the errors that another instance type may not get.
    func explainingShortage<Value>(_ request: MachineRequest, _ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as AWSError where request.market == .spot {
            guard var refusal = error.spotError(type: request.instanceType, zone: request.zone) else { throw error }
            refusal.lacksCapacity = !error.code.contains("ServiceLinkedRole")
            throw refusal
        } catch let error as AWSError where request.hasOtherTypes && Self.shortageCodes.contains(error.code) {
            var refusal = error.error(doing: "creating the machine")
            refusal.lacksCapacity = true
            if error.code != "VcpuLimitExceeded" { refusal.hint = "try again later, or give the pool more types or other zones" }
            throw refusal
        }
    }

    /// A zone may lack a type for now or for good, and each family of types has its own quota.
    static let shortageCodes = ["InsufficientInstanceCapacity", "Unsupported", "VcpuLimitExceeded"]

    private func living(_ request: MachineRequest) async throws -> EC2.Instance? {
        try await instances(request.cluster, token: request.token).first
    }

    /// Returns a client token of at most 64 characters. Keeps the end of `token`, where the machine's name makes it unique.
    /// - Parameter type: the instance type, for a machine that may try several. Each type has its own token sequence, because a token that
    ///   EC2 has rejected can't be reused for another type.
    static func clientToken(_ token: String, launch number: Int, type: String? = nil) -> String {
        let row: String = type.map { "\($0)." } ?? ""
        let prefix: String = number == 1 ? row : "\(row)\(number)."
        return prefix + token.suffix(64 - prefix.count)
    }

    private func run(_ request: MachineRequest, token: String, _ account: NonRetryingAccount) async throws -> EC2.Instance? {
        let names = AWSNames(cluster: request.cluster)
        guard let settings = request.cloud?.aws else {
            throw SlipwayError(.bug, doing: "creating the machine", cause: "the request has no AWS settings")
        }
        let role = request.role
        let zone = request.zone
        let subnet = try await part("subnet of \(zone)", of: request.cluster) { $0.subnets[$0.place(of: role).use]?[zone] }
        let group = try await part("security group", of: request.cluster) { $0.groups[role] }
        let place = try await ids(request.cluster).place(of: role)
        let debian = try await part("security group", of: request.cluster, \.debian)
        let image = try await image(settings.image, debian: debian, for: request.instanceType)
        let custom = (settings.tags ?? [:]).merging(request.poolTags) { _, pool in pool }
        var given = request.tags.merging(custom) { ours, _ in ours }
        if !request.poolTags.isEmpty { given[AWSTags.ownKeys] = TrackedList(Array(request.poolTags.keys)).ec2Text }
        given[AWSTags.machine] = request.name
        let tags = AWSTags.owned(given, cluster: request.cluster, name: request.name)
        let userData = UserData(
            machine: request.name, hostKey: request.hostKey, authorizedKeys: request.authorizedKeys, toolsCheck: request.toolsCheck,
            proxy: request.proxy)
        let template = MachineTemplate(tags: request.tags)
        let run = EC2.RunInstancesRequest(
            blockDeviceMappings: [
                EC2.BlockDeviceMapping(
                    deviceName: image.rootDevice,
                    ebs: EC2.EbsBlockDevice(
                        deleteOnTermination: true, encrypted: true, iops: template?.volumeIOPS, kmsKeyId: settings.volumeKey,
                        throughput: template?.volumeThroughput, volumeSize: max(settings.volumeSize, image.smallestVolume),
                        volumeType: "gp3"))
            ],
            clientToken: token,
            iamInstanceProfile: request.role.isNodeRole ? EC2.IamInstanceProfileSpecification(name: names.profile(request.role)) : nil,
            imageId: image.id,
            instanceInitiatedShutdownBehavior: request.market == .spot ? "terminate" : "stop",
            instanceMarketOptions: request.market.map(EC2.InstanceMarketOptionsRequest.init), instanceType: request.instanceType,
            // No key pair: its key would also grant root access, and wouldn't change when the keys from the user data are rotated.
            maxCount: 1,
            // An account can turn tags in the metadata on by default, and EC2 then refuses tag keys with a slash.
            metadataOptions: EC2.InstanceMetadataOptionsRequest(
                httpEndpoint: "enabled", httpPutResponseHopLimit: template?.metadataHopLimit ?? 1, httpTokens: "required",
                instanceMetadataTags: "disabled"),
            minCount: 1,
            networkInterfaces: [
                EC2.InstanceNetworkInterfaceSpecification(
                    associatePublicIpAddress: place.isPublic, deleteOnTermination: true, deviceIndex: 0,
                    groups: [group] + settings.securityGroups(of: role), subnetId: subnet)
            ],
            tagSpecifications: [
                AWSTags.spec("instance", tags), AWSTags.spec("volume", tags), AWSTags.spec("network-interface", tags),
            ],
            userData: Data(userData.text.utf8).base64EncodedString())
        return try await account.send(run).instances.first
    }
}
