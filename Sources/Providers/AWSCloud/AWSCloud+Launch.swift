import AWSAPI
import AWSRequests
import ClusterModel
import Foundation

/// How a machine is launched once, however often it is tried.
///
/// EC2 answers a client token that it knows with what it made under it, and goes on to know it for a day after that has ended. So
/// each machine has a row of tokens, always the same. The next one is taken only when EC2 says that the one before it has served:
/// whoever goes on after a kill comes by the same way to the same token, and to the machine that lives under it.
extension AWSCloud {
    /// Of one machine within a day.
    static let mostLaunches = 200

    func launch(_ request: MachineRequest) async throws -> EC2.Instance {
        var refusal: AWSError?
        var hasLooked = false
        for number in 1...Self.mostLaunches {
            let token = Self.clientToken(request.token, launch: number, type: request.market == .spot ? request.instanceType : nil)
            do {
                let instance = try await once(
                    find: { try await self.living(request) }, make: { try await self.run(request, token: token, $0) })
                guard instance.status == .terminated else { return instance }
            } catch let error as AWSError where error.code == "IdempotentInstanceTerminated" {
                refusal = error
            } catch let error as AWSError where error.code == "IdempotentParameterMismatch" {
                refusal = error
                guard !hasLooked else { continue }
                // Something else was asked for under it. What came of that may not be listed yet; it is after this, whatever the token.
                hasLooked = true
                let there = try await context.poll(every: .seconds(2), for: Self.consistency, ridingOut: { _ in }) {
                    try await self.living(request)
                }
                if let there { return there }
            }
        }
        throw SlipwayError(
            .failed, doing: "launching the machine",
            cause: "\(Self.mostLaunches) instances have ended since yesterday" + (refusal.map { ": \($0)" } ?? ""),
            hint: "find out why they end (its console, or the state reason that EC2 gives), and try again tomorrow")
    }

    private func living(_ request: MachineRequest) async throws -> EC2.Instance? {
        try await instances(request.cluster, token: request.token).first
    }

    /// At most 64 characters, and the machine's name is what tells it from others.
    /// - Parameter type: of a machine that is tried as several. Each has its own row: a token that EC2 has refused is used up for others.
    static func clientToken(_ token: String, launch number: Int, type: String? = nil) -> String {
        let row: String = type.map { "\($0)." } ?? ""
        let prefix: String = number == 1 ? row : "\(row)\(number)."
        return prefix + token.suffix(64 - prefix.count)
    }

    private func run(_ request: MachineRequest, token: String, _ account: OnceAccount) async throws -> EC2.Instance? {
        let names = AWSNames(cluster: request.cluster)
        guard let settings = request.cloud?.aws else {
            throw SlipwayError(.bug, doing: "creating the machine", cause: "there are no settings of AWS for it")
        }
        let (role, zone) = (request.role, request.zone)
        let subnet = try await part("subnet of \(zone)", of: request.cluster) { $0.subnets[$0.place(of: role).use]?[zone] }
        let group = try await part("security group", of: request.cluster) { $0.groups[role] }
        let place = try await ids(request.cluster).place(of: role)
        let debian = try await part("security group", of: request.cluster, \.debian)
        let image = try await image(settings.image, debian: debian, for: request.instanceType)
        var given = request.tags.merging(settings.tags ?? [:]) { ours, _ in ours }
        given[AWSTags.machine] = request.name
        let tags = AWSTags.owned(given, cluster: request.cluster, name: request.name)
        let userData = UserData(
            machine: request.name, hostKey: request.hostKey, authorizedKeys: request.authorizedKeys, toolsCheck: request.toolsCheck)
        let run = EC2.RunInstancesRequest(
            blockDeviceMappings: [
                EC2.BlockDeviceMapping(
                    deviceName: image.rootDevice,
                    ebs: EC2.EbsBlockDevice(
                        deleteOnTermination: true, encrypted: true, kmsKeyId: settings.volumeKey,
                        volumeSize: max(settings.volumeSize, image.smallestVolume), volumeType: "gp3"))
            ],
            clientToken: token,
            iamInstanceProfile: request.role.isOfNodes ? EC2.IamInstanceProfileSpecification(name: names.profile(request.role)) : nil,
            imageId: image.id,
            instanceInitiatedShutdownBehavior: request.market == .spot ? "terminate" : "stop",
            instanceMarketOptions: request.market.map(EC2.InstanceMarketOptionsRequest.init), instanceType: request.instanceType,
            // No key pair: its key lets root in besides those of the user data, and stays what it was when that is exchanged.
            maxCount: 1,
            metadataOptions: EC2.InstanceMetadataOptionsRequest(
                httpEndpoint: "enabled", httpPutResponseHopLimit: 1, httpTokens: "required"),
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
