import ClusterModel
import Foundation
import PKI
import Planning
import StateStore

extension OperationContext {
    /// Replaces CAs that aren't valid yet because the clock was ahead when the create began. Nothing depends on them until etcd has formed.
    func replaceUnusedFutureCAs(in session: any StateSession) async throws {
        let state = try await session.known()
        guard !state.etcd.isInitialised, let stored = try await session.secrets() else { return }
        let secrets = try ClusterSecrets(decoding: stored)
        guard secrets.rotation == nil, secrets.caStart > run.now() else { return }
        // The observation also refuses an older copy of the store, whose cluster may serve by now.
        _ = try await observeComparingClocks(in: session)
        say("the certificate authorities are not valid yet, because the clock was ahead: creating them again")
        try await session.saveSecrets(try secrets.replacingFutureCAs(clusterName: state.name, now: run.now()).encoded())
    }

    /// - Throws: `.refused` if this machine's clock disagrees with that of any reachable machine.
    func observeComparingClocks(in session: any StateSession) async throws -> Observation {
        let asked = run.now()
        let seen = try await OpenCluster.open(self, session, place: try await session.known().place) { try await $0.observe() }
        for (machine, host) in seen.hosts.sorted(by: { $0.key < $1.key }) {
            try ClockCheck.requireAgreement(with: machine, host.facts, asked: (asked, run.now()), doing: "creating certificate authorities")
        }
        return seen
    }
}
