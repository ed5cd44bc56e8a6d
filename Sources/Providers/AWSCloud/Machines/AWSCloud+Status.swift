import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation

/// EC2's scheduled events and status checks.
extension AWSCloud {
    /// EC2 can't filter statuses by tag, and takes this many IDs in a request.
    private static let maxStatusIDs = 100

    public func notices(about machines: [MachineRecord]) async throws -> [MachineNotice] {
        try await at(nil, doing: "reading the status of the instances") {
            var names: [String: String] = [:]
            for machine in machines where machine.status == .running { names[AWSTarget.lastSegment(machine.providerID)] = machine.name }
            let pages = try await names.keys.sorted().batches(of: Self.maxStatusIDs).concurrentMap { ids in
                try await self.aws.pages(EC2.DescribeInstanceStatusRequest(instanceIds: ids))
            }
            return pages.joined().flatMap(\.instanceStatuses).flatMap { status -> [MachineNotice] in
                guard let name = names[status.instanceId ?? ""] else { return [] }
                return (status.failedChecks + status.events.compactMap(\.announcement)).map { MachineNotice(machine: name, cause: $0) }
            }
        }
    }
}

extension EC2.InstanceStatus {
    fileprivate var failedChecks: [String] {
        let checks = [("system", systemStatus?.status), ("instance", instanceStatus?.status), ("EBS", attachedEbsStatus?.status)]
        return checks.filter { $0.1 == "impaired" }.map { "it fails AWS's \($0.0) status check" }
    }
}

extension EC2.InstanceStatusEvent {
    /// Nil for a past event. EC2 lists those for up to a week, and marks them only in their description.
    fileprivate var announcement: String? {
        if ["[Completed]", "[Canceled]"].contains(where: (description ?? "").hasPrefix) { return nil }
        let time = notBefore.map { " from \($0.formatted(.iso8601))" } ?? ""
        return "AWS has scheduled \(code ?? "an event")\(time)" + (description.map { ": \($0)" } ?? "")
    }
}
