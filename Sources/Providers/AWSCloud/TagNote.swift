import AWSAPI
import AWSRequests
import ClusterModel

/// What Slipway has added for the user, noted in a tag: only that is taken away again, never what others have added. During a change
/// it holds the old and the new, so that a run after a kill knows all that may be there, whatever the spec says by then.
struct TagNote: Sendable, Equatable {
    /// Sorted.
    let items: [String]
    let isSettled: Bool

    /// Stands among the items during a change. It is no tag's key, no id and no ARN.
    private static let unsettled = "="
    /// What a part of the network is meanwhile.
    static let changing = "being changed"

    init(_ items: [String]) {
        self.items = Set(items).subtracting([Self.unsettled]).sorted()
        isSettled = !items.contains(Self.unsettled)
    }

    init(_ key: String, ec2 tags: [EC2.Tag]) {
        let text: String = AWSTags.read(tags)[key] ?? ""
        self.init(text.split(separator: ",").map { String($0) })
    }

    /// IAM takes no comma, and ARNs hold no blank.
    init(_ key: String, iam tags: [IAM.Tag]) {
        let text: String = AWSTags.read(iam: tags)[key] ?? ""
        self.init(text.split(separator: " ").map { String($0) })
    }

    var ec2Text: String { words.joined(separator: ",") }
    var iamText: String { words.joined(separator: " ") }

    /// As a part of the network; nil for nothing.
    var part: String? {
        guard isSettled else { return Self.changing }
        return items.isEmpty ? nil : items.joined(separator: ", ")
    }

    private var words: [String] { isSettled ? items : items + [Self.unsettled] }

    func onTheWay(to wanted: [String]) -> TagNote { TagNote(items + wanted + [Self.unsettled]) }
}

extension AWSInventory {
    /// Of the workers' group, as the network has no tag to spare.
    func note(_ key: String) -> TagNote { TagNote(key, ec2: groups[.worker]?.tags ?? []) }
}

extension NetworkBuild {
    /// Does `work` between two notes. A workers' group that is yet to be made has its notes from the start.
    func noting(_ key: String, _ wanted: [String], _ work: () async throws -> Void) async throws {
        try await note(key, found.note(key).onTheWay(to: wanted))
        try await work()
        try await note(key, TagNote(wanted))
    }

    private func note(_ key: String, _ note: TagNote) async throws {
        guard let id = found.groups[.worker]?.groupId else { return }
        _ = try await aws.send(EC2.CreateTagsRequest(resources: [id], tags: AWSTags.ec2([key: note.ec2Text])))
    }
}
