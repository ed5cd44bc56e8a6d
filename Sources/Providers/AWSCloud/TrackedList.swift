import AWSAPI
import AWSRequests
import ClusterModel

/// A list, stored in a tag, of the items that Slipway added for the user, so that it never removes items added by others. During a change
/// it holds both old and new items, so a run that resumes after a kill knows everything that may exist, even if the spec has changed.
struct TrackedList: Sendable, Equatable {
    /// The items, sorted.
    let items: [String]
    let isSettled: Bool

    /// A marker among the items during a change. It can't be a tag key, an ID or an ARN.
    private static let unsettled = "="
    /// The value of the network part during a change.
    static let changing = "being changed"

    init(_ items: [String]) {
        self.items = Set(items).subtracting([Self.unsettled]).sorted()
        isSettled = !items.contains(Self.unsettled)
    }

    init(_ key: String, ec2 tags: [EC2.Tag]) {
        let text: String = AWSTags.read(tags)[key] ?? ""
        self.init(text.split(separator: ",").map { String($0) })
    }

    /// Parses an IAM tag, which is space-separated: IAM rejects commas, and ARNs contain no spaces.
    init(_ key: String, iam tags: [IAM.Tag]) {
        let text: String = AWSTags.read(iam: tags)[key] ?? ""
        self.init(text.split(separator: " ").map { String($0) })
    }

    var ec2Text: String { words.joined(separator: ",") }
    var iamText: String { words.joined(separator: " ") }

    /// The value of the network part, or nil if the list is empty.
    var part: String? {
        guard isSettled else { return Self.changing }
        return items.isEmpty ? nil : items.joined(separator: ", ")
    }

    private var words: [String] { isSettled ? items : items + [Self.unsettled] }

    func transitioning(to wanted: [String]) -> TrackedList { TrackedList(items + wanted + [Self.unsettled]) }
}

extension AWSInventory {
    /// Returns a list stored on the workers' security group, since the network has no tag to spare.
    func trackedList(_ key: String) -> TrackedList { TrackedList(key, ec2: groups[.worker]?.tags ?? []) }
}

extension NetworkBuilder {
    /// Marks the list as changing, runs `work`, then stores `wanted`. A workers' group that doesn't exist yet gets its lists at creation.
    func trackingChange(_ key: String, _ wanted: [String], _ work: () async throws -> Void) async throws {
        try await store(key, found.trackedList(key).transitioning(to: wanted))
        try await work()
        try await store(key, TrackedList(wanted))
    }

    private func store(_ key: String, _ tracked: TrackedList) async throws {
        guard let id = found.groups[.worker]?.groupId else { return }
        _ = try await aws.send(EC2.CreateTagsRequest(resources: [id], tags: AWSTags.ec2([key: tracked.ec2Text])))
    }
}
