import ClusterModel
import Testing

@Suite struct EtcdQuorumTests {
    @Test("a quorum is more than half of the voters", arguments: zip(1...7, [1, 2, 2, 3, 3, 4, 4]))
    func majority(voters: Int, size: Int) {
        let quorum = EtcdQuorum(voters: voters)
        #expect(quorum.size == size)
        #expect(quorum.isMet(by: size))
        #expect(!quorum.isMet(by: size - 1))
    }

    @Test("there is no quorum without voters")
    func noVoters() {
        #expect(!EtcdQuorum(voters: 0).isMet(by: 0))
    }
}
