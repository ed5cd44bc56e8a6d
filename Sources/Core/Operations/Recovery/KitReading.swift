import Bootstrap
import ClusterModel
import Drivers
import Foundation
import PKI

/// Reads what control plane nodes keep for their cluster's recovery, each over a login with the host key that its tag names.
struct KitReading: Sendable {
    let cluster: ClusterIdentity
    let hosts: any HostAccess
    /// Tried in this order where a machine lets the first not in.
    let identities: [Secret]
    /// Whether machines are known by keys of their own, and not by those that the secrets give them.
    let hasOwnHostKeys: Bool
    /// Which logins lead through; nil where control plane nodes are reached directly.
    var bastion: MachineRecord?
    /// How long one machine may take to answer.
    var timeout: Duration = .seconds(15)

    /// What came of one control plane node.
    enum Answer: Sendable {
        case kit(RecoveryKit)
        /// It let us in and has none that is whole.
        case without(why: String)
        case silent(why: String)
        /// It lets none of the keys in.
        case locked(why: String)
    }

    /// All at once, by machine name.
    func answers(of controlPlane: [MachineRecord]) async -> [String: Answer] {
        await withTaskGroup(of: (String, Answer).self) { group in
            for controlPlaneNode in controlPlane { group.addTask { (controlPlaneNode.name, await answer(of: controlPlaneNode)) } }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func answer(of controlPlaneNode: MachineRecord) async -> Answer {
        var answer = Answer.silent(why: "there is no key to log in with")
        for identity in identities {
            answer = await self.answer(of: controlPlaneNode, identity: identity)
            guard case .locked = answer else { break }
        }
        return answer
    }

    private func answer(of controlPlaneNode: MachineRecord, identity: Secret) async -> Answer {
        guard let pin = controlPlaneNode.tags[Tag.hostKey] else {
            return .silent(why: "no tag names its host key: nobody logs in to it unverified")
        }
        var host = HostEndpoint(
            machine: controlPlaneNode.name, address: controlPlaneNode.loginAddress, hostKeyFingerprint: pin, identity: identity)
        if controlPlaneNode.accessAddress == nil, let bastion, let pin = bastion.tags[Tag.hostKey] {
            host.via = [HostEndpoint(machine: bastion.name, address: bastion.loginAddress, hostKeyFingerprint: pin, identity: identity)]
        }
        do {
            let result = try await hosts.run(RecoveryKit.readScript, on: host, timeout: timeout)
            guard result.exitStatus == 0 else {
                return .without(why: result.exitStatus == 3 ? "the machine keeps no recovery kit" : "its recovery kit is damaged")
            }
            return try checked(RecoveryKit(Secret(result.output)), from: controlPlaneNode, pin: pin)
        } catch let error as SlipwayError where error.doing == RecoveryKit.reading {
            return .without(why: error.cause)
        } catch let error as SlipwayError where error.code == .failed {
            return .locked(why: error.cause)
        } catch {
            return .silent(why: SlipwayError(wrapping: error, doing: "logging in").cause)
        }
    }

    /// A kit counts for the cluster that it was found on, and only with the secrets that this machine's host key comes from, where
    /// it comes from secrets.
    private func checked(_ kit: RecoveryKit, from controlPlaneNode: MachineRecord, pin: String) throws -> Answer {
        guard kit.cluster == cluster else {
            return .without(why: "its recovery kit is of cluster \(kit.cluster.name) (\(kit.cluster.uid))")
        }
        guard let secrets = try? ClusterSecrets(decoding: kit.secrets),
            hasOwnHostKeys || secrets.hostKey(for: controlPlaneNode.name).fingerprint == pin
        else {
            return .without(why: "the secrets in its recovery kit are not those that its host key was derived from")
        }
        return .kit(kit)
    }
}
