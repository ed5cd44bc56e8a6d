import Bootstrap
import ClusterModel
import Foundation
import Testing

/// Runs the defragmentation script with a real shell and a stub that mimics etcdctl 3.4 and logs its commands.
@Suite struct EtcdDefragmentTests {
    let folder: TemporaryFolder
    private static let gigabyte = 1 << 30

    init() throws {
        folder = try TemporaryFolder()
        let tool = """
            #!/bin/sh
            cd \(folder.path)
            case "$*" in
            *"endpoint status --cluster"*) cat members ;;
            *"endpoint status"*) cat own ;;
            *"endpoint health"*) [ ! -e sick ] ;;
            *"alarm list"*) cat alarms ;;
            *defrag*) echo "defrag $*" | sed 's/--[ck].*//' >>told ;;
            *) echo "$*" | sed 's/.*\\(compact\\|move-leader\\|alarm disarm\\)/\\1/' >>told ;;
            esac
            """
        try folder.write(tool, to: "bin/etcdctl", mode: 0o755)
        try folder.write("", to: "alarms")
    }

    private func member(_ id: Int, size: Int, used: Int, leader: Int) -> String {
        #"{"Endpoint":"https://192.0.2.\#(id):2379","Status":{"header":{"cluster_id":7,"member_id":\#(id),"revision":99,"raft_term":2},"#
            + #""version":"3.4.23","dbSize":\#(size),"leader":\#(leader),"raftIndex":26,"raftTerm":3,"raftAppliedIndex":26,"dbSizeInUse":\#(used)}}"#
    }

    /// Runs the script on the machine of member 10 and returns the commands that it sent to etcd.
    private func commands(sizes: [(Int, Int)], leader: Int = 10, alarms: String = "") async throws -> [String] {
        let members = sizes.enumerated().map { member($0.offset + 10, size: $0.element.0, used: $0.element.1, leader: leader) }
        try folder.write("[\(members.joined(separator: ","))]\n", to: "members")
        try folder.write("[\(members[0])]\n", to: "own")
        try folder.write(alarms, to: "alarms")
        try folder.write("", to: "told")
        let script = try NodeContent.render(Fixture.input()).text(at: "\(NodePaths.scripts)/slipway-etcd-defragment")
        let result = try await Shell.run("PATH=\(folder.path)/bin:$PATH\nexport PATH\n\(script)")
        #expect(result.status == 0, "\(result.errors)")
        return (folder.read("told") ?? "").split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
    }

    private func defrag(_ id: Int) -> String { "defrag --endpoints=https://192.0.2.\(id):2379" }

    @Test func defragmentsOneMemberAtATimeWithLeaderLast() async throws {
        defer { folder.remove() }
        let large = (3 * Self.gigabyte, Self.gigabyte)
        let steps = try await commands(sizes: [large, large, large])
        #expect(steps == [defrag(11), defrag(12), "move-leader b", defrag(10)])
        #expect(try await commands(sizes: [large, large, large], leader: 11) == [], "only the leader's machine defragments")
        #expect(try await commands(sizes: [large]) == [defrag(10)])
    }

    @Test func defragmentsOnlyWhenWorthwhileAndHealthy() async throws {
        defer { folder.remove() }
        let full = (3 * Self.gigabyte, 3 * Self.gigabyte - 1)
        let small = (Self.gigabyte - 1, 1)
        #expect(try await commands(sizes: [full, small, (Self.gigabyte, Self.gigabyte / 2)]) == [defrag(12)])
        try folder.write("", to: "sick")
        #expect(try await commands(sizes: [full, small, (3 * Self.gigabyte, Self.gigabyte)]) == [])
    }

    /// A full etcd rejects writes, so the API server can't compact old revisions.
    @Test func fullEtcdIsCompactedAndAlarmIsCleared() async throws {
        defer { folder.remove() }
        // While an alarm is active, etcdctl reports every member as unhealthy.
        try folder.write("", to: "sick")
        let size = (Self.gigabyte / 2, Self.gigabyte / 4)
        let full = "memberID:11 alarm:NOSPACE\n"
        #expect(
            try await commands(sizes: [size, size], alarms: full)
                == ["compact --physical 99", defrag(11), "move-leader b", defrag(10), "alarm disarm"])
        let steps = try await commands(sizes: [size, size], alarms: full + "memberID:10 alarm:CORRUPT\n")
        #expect(!steps.contains("alarm disarm"), "a corruption alarm must not be cleared")
    }
}
