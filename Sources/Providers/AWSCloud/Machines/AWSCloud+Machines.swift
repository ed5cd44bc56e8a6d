import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation
import Synchronization

extension AWSCloud {
    public func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        try await at(Address(.machine, request.name), doing: "creating the machine") {
            let earlier = try await instances(request.cluster, token: request.token)
            if let instance = earlier.first {
                try await removeDuplicates(earlier.dropFirst().compactMap(\.instanceId), of: request.name)
                try await wake(instance, request.cluster)
                return try await settle(instance, request.cluster)
            }
            let launched = try await explainingNewAccount(request.instanceType) {
                try await self.explainingShortage(request) { try await self.launch(request) }
            }
            return try await settle(launched, request.cluster)
        }
    }

    public func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        try await at(Address(.machine, name), doing: "starting the machine") {
            let instance = try await existing(cluster, name)
            do {
                try await wake(instance, cluster)
            } catch let error as AWSError where Self.shortageCodes.contains(error.code) {
                var refusal = error.error(doing: "starting the machine")
                refusal.lacksCapacity = true
                throw refusal
            }
            return try await settle(instance, cluster)
        }
    }

    public func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await at(Address(.machine, name), doing: "stopping the machine") {
            let instance = try await existing(cluster, name)
            // EC2 can't stop spot instances. Slipway only stops those that are about to be removed anyway, so terminate them.
            guard instance.market != .spot else { return try await end([instance], cluster) }
            _ = try await aws.send(EC2.StopInstancesRequest(instanceIds: [instance.instanceId ?? ""]))
            try await wait(for: "stopped", instance, cluster) { $0.state?.name == "stopped" }
        }
    }

    public func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        let doing = "changing the machine's size"
        try await at(Address(.machine, name), doing: doing) {
            let instance = try await existing(cluster, name)
            guard instance.instanceType != instanceType else { return }
            guard instance.status == .stopped else {
                throw SlipwayError(.refused, doing: doing, cause: "the machine is running", hint: "stop it first")
            }
            let change = EC2.ModifyInstanceAttributeRequest(
                instanceId: instance.instanceId, instanceType: EC2.AttributeValue(value: instanceType))
            _ = try await explainingNewAccount(instanceType) { try await self.aws.send(change) }
        }
    }

    public func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await at(Address(.machine, name), doing: "terminating the machine") {
            let all = try await aws.instances(of: cluster, tag: AWSTags.machine, name)
            let living = all.filter { $0.state?.name != "terminated" }
            known.withLock { $0.instances[cluster.uid]?[name] = nil }
            guard !living.isEmpty else { return }
            if living.contains(where: { $0.role == .controlPlane }) {
                try await leave(cluster, instances: living.compactMap(\.instanceId))
            }
            try await end(living, cluster)
        }
    }

    public func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await at(Address(.machine, name), doing: "tagging the machine") {
            _ = try await aws.send(EC2.CreateTagsRequest(resources: [try await id(of: name, cluster)], tags: AWSTags.ec2(tags)))
        }
    }

    public func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try await at(Address(.machine, name), doing: "reading the console") {
            let output = try await console(of: try await id(of: name, cluster))
            guard let bytes = output.flatMap({ Data(base64Encoded: $0, options: .ignoreUnknownCharacters) }) else { return [] }
            return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).suffix(lines).map(String.init)
        }
    }

    // MARK: Parts

    /// Returns the console output in Base64. Older instance types only have the output from the last start or stop.
    private func console(of instance: String) async throws -> String? {
        do {
            return try await aws.send(EC2.GetConsoleOutputRequest(instanceId: instance, latest: true)).output
        } catch let error as AWSError where error.code == "UnsupportedOperation" {
            return try await aws.send(EC2.GetConsoleOutputRequest(instanceId: instance)).output
        }
    }

    /// Starts a stopped instance. EC2 can't start one that is still stopping, so this waits for that first.
    private func wake(_ instance: EC2.Instance, _ cluster: ClusterIdentity) async throws {
        guard instance.status == .stopped else { return }
        if instance.state?.name == "stopping" { try await wait(for: "stopped", instance, cluster) { $0.state?.name == "stopped" } }
        _ = try await aws.send(EC2.StartInstancesRequest(instanceIds: [instance.instanceId ?? ""]))
    }

    private func end(_ instances: [EC2.Instance], _ cluster: ClusterIdentity) async throws {
        // Don't retry: if the response is lost, the next observation shows the outcome.
        let ids = instances.compactMap(\.instanceId)
        do {
            _ = try await aws.once(EC2.TerminateInstancesRequest(instanceIds: ids))
        } catch let error as AWSError {
            guard let explained = error.terminationError(of: ids, region: aws.region) else { throw error }
            throw explained
        }
        // Until the instance is terminated, its network interface blocks deleting the network.
        for instance in instances { try await wait(for: "terminated", instance, cluster) { $0.state?.name == "terminated" } }
    }

    func instances(_ cluster: ClusterIdentity, token: String) async throws -> [EC2.Instance] {
        try await aws.instances(of: cluster, tag: Tag.token, token, living: true)
    }

    /// Terminates duplicate instances. A request that got no response may have taken effect after Slipway checked for it.
    private func removeDuplicates(_ ids: [String], of name: String) async throws {
        guard !ids.isEmpty else { return }
        say("\(name): terminating \(ids.joined(separator: ", ")), created by a request that got no response")
        _ = try await aws.send(EC2.TerminateInstancesRequest(instanceIds: ids))
    }

    /// Returns the instance ID of a live machine. Caching is safe because machine names are never reused.
    func id(of name: String, _ cluster: ClusterIdentity) async throws -> String {
        if let id = known.withLock({ $0.instances[cluster.uid]?[name] }) { return id }
        let id = try requireValue(try await existing(cluster, name).instanceId, "the instance's id")
        known.withLock { $0.instances[cluster.uid, default: [:]][name] = id }
        return id
    }

    /// Returns the live instance of the machine `name`.
    /// - Throws: `.notFound` if there is none.
    func existing(_ cluster: ClusterIdentity, _ name: String) async throws -> EC2.Instance {
        guard let instance = try await aws.instances(of: cluster, tag: AWSTags.machine, name, living: true).first else {
            throw SlipwayError(
                .notFound, at: Address(.machine, name), doing: "looking for it on AWS", cause: "no instance has the machine's tags",
                hint: "run: \(slipway: "update cluster \(cluster.name)")")
        }
        return instance
    }

    /// Disables the source/destination check, since pods have their own addresses, and waits until the instance is running with its
    /// addresses.
    private func settle(_ instance: EC2.Instance, _ cluster: ClusterIdentity) async throws -> MachineRecord {
        if instance.sourceDestCheck != false {
            _ = try await aws.send(
                EC2.ModifyInstanceAttributeRequest(
                    instanceId: instance.instanceId, sourceDestCheck: EC2.AttributeBooleanValue(value: false)))
        }
        if let name = instance.machineName, let id = instance.instanceId {
            known.withLock { $0.instances[cluster.uid, default: [:]][name] = id }
        }
        let isPublic = try await ids(cluster).place(of: instance.role ?? .worker).isPublic
        if instance.hasStarted(isPublic: isPublic), let record = instance.record { return record }
        let running = try await wait(for: "running", instance, cluster) { $0.hasStarted(isPublic: isPublic) }
        return try requireValue(running.record, "the machine's tags")
    }

    @discardableResult
    private func wait(
        for state: String, _ instance: EC2.Instance, _ cluster: ClusterIdentity, _ isThere: @Sendable @escaping (EC2.Instance) -> Bool
    ) async throws -> EC2.Instance {
        let id = instance.instanceId ?? ""
        let stateTimeout = Self.stateTimeout(for: instance.instanceType)
        let reached = try await context.poll(every: .seconds(2), for: stateTimeout, onTransientError: { _ in }) {
            () async throws -> EC2.Instance? in
            let seen = try await AWSInventory.missing("InvalidInstanceID.NotFound") {
                try await self.aws.instances(EC2.DescribeInstancesRequest(instanceIds: [id])).first
            }
            if let seen, state != "terminated", seen.status == .terminated {
                throw SlipwayError(
                    .failed, doing: "waiting until it is \(state)",
                    cause: "EC2 terminated it: \(seen.stateReason?.message ?? seen.stateTransitionReason ?? "no reason given")",
                    hint: seen.remedy)
            }
            return seen.flatMap { isThere($0) ? $0 : nil }
        }
        guard let reached else {
            throw SlipwayError(
                .failed, doing: "waiting until it is \(state)", cause: "timed out after \(stateTimeout)", hint: "run it again",
                retry: .transient)
        }
        return reached
    }
}

extension EC2.Instance {
    /// Returns true once the instance is running with its addresses. A public address appears shortly after it starts running.
    func hasStarted(isPublic: Bool) -> Bool {
        state?.name == "running" && privateIpAddress != nil && (publicIpAddress != nil || !isPublic)
    }
}

extension AWSError {
    /// Returns the error with the command that lifts termination protection, or nil if it has another cause.
    func terminationError(of instances: [String], region: String) -> SlipwayError? {
        guard code == "OperationNotPermitted", message.contains("disableApiTermination"),
            let id = instances.first(where: { message.contains($0) }) ?? instances.first
        else { return nil }
        let command = AWSCloud.commandLiftingProtection(ofInstance: id, region: region)
        return SlipwayError(
            .refused, doing: "terminating the instance", cause: "\(id) has termination protection",
            hint: "turn it off: \(command); then run the same command again")
    }
}
