import ClusterModel
import Testing

@testable import Drivers

@Suite struct APIProgressTests {
    @Test(arguments: [
        ("[-]poststarthook/rbac/bootstrap-roles failed: reason withheld", "poststarthook/rbac/bootstrap-roles hasn't finished"),
        ("[+]ping ok\n[-]informer-sync failed: reason withheld", "waiting for the API server's informer-sync check"),
        ("[-]etcd failed: client is not ready", "waiting for the API server's etcd check"),
    ])
    func pendingCheckDoesNotReadAsAFailure(report: String, line: String) {
        #expect(APIHealth(status: .notReady, details: APIHealth.failures(in: report)).progress == line)
    }

    @Test func otherCausesAreShownAsTheyAre() {
        #expect(APIHealth(status: .unreachable, details: ["handshake failed"]).progress == "handshake failed")
        #expect(APIHealth(status: .notReady, details: ["the API server answered 401"]).progress == "the API server answered 401")
    }
}
