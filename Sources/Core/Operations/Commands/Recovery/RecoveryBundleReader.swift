import Bootstrap
import ClusterModel
import Foundation
import PKI

/// Reads the recovery bundles on control plane nodes. Each login verifies the host key in the machine's tag.
struct RecoveryBundleReader: Sendable {
    static let unverified = "its recovery bundle has other secrets than the store"

    let cluster: ClusterIdentity
    let hosts: any HostAccess
    /// The login keys, tried in order until a machine accepts one.
    let identities: [Secret]
    /// Whether machines generate their own host keys, instead of using keys derived from the secrets.
    let hasOwnHostKeys: Bool
    /// The store's secrets, or nil if they are lost.
    let known: ClusterSecrets?
    /// The jump host for logins, or nil if control plane nodes are reached directly.
    var bastion: MachineRecord?
    /// How long one machine may take to respond.
    var timeout: Duration = .seconds(15)

    /// The result for one control plane node.
    enum ReadResult: Sendable {
        case bundle(RecoveryBundle)
        /// The login succeeded, but the machine has no intact bundle.
        case without(why: String)
        case silent(why: String)
        /// The machine accepts none of the keys.
        case locked(why: String)
    }

    /// Reads all machines concurrently and returns the results by machine name.
    func answers(of controlPlane: [MachineRecord]) async -> [String: ReadResult] {
        await withTaskGroup(of: (String, ReadResult).self) { group in
            for controlPlaneNode in controlPlane { group.addTask { (controlPlaneNode.name, await answer(of: controlPlaneNode)) } }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func answer(of controlPlaneNode: MachineRecord) async -> ReadResult {
        var answer = ReadResult.silent(why: "there is no key to log in with")
        for identity in identities {
            answer = await self.answer(of: controlPlaneNode, identity: identity)
            guard case .locked = answer else { break }
        }
        return answer
    }

    private func answer(of controlPlaneNode: MachineRecord, identity: Secret) async -> ReadResult {
        guard let pin = controlPlaneNode.tags[Tag.hostKey] else {
            return .silent(why: "no tag has its host key, and Slipway doesn't log in to unverified hosts")
        }
        var host = HostEndpoint(
            machine: controlPlaneNode.name, address: controlPlaneNode.loginAddress, hostKeyFingerprint: pin, identity: identity)
        if controlPlaneNode.accessAddress == nil, let bastion, let pin = bastion.tags[Tag.hostKey] {
            host.via = [HostEndpoint(machine: bastion.name, address: bastion.loginAddress, hostKeyFingerprint: pin, identity: identity)]
        }
        do {
            let result = try await hosts.run(RecoveryBundle.readScript, on: host, timeout: timeout)
            guard result.exitStatus == 0 else {
                return .without(why: result.exitStatus == 3 ? "the machine has no recovery bundle" : "its recovery bundle is damaged")
            }
            return try checked(RecoveryBundle(Secret(result.output)), from: controlPlaneNode, pin: pin)
        } catch let error as SlipwayError where error.doing == RecoveryBundle.reading {
            return .without(why: error.cause)
        } catch let error as SlipwayError where error.code == .failed {
            return .locked(why: error.cause)
        } catch {
            return .silent(why: SlipwayError(wrapping: error, doing: "logging in").cause)
        }
    }

    /// Accepts a bundle only if it belongs to this cluster and, where host keys are derived, its secrets yield this machine's host key.
    ///
    /// If the store has secrets, the bundle must also have their host key seed. The seed is never rotated and no worker gets it, so it
    /// authenticates a bundle of any age.
    private func checked(_ bundle: RecoveryBundle, from controlPlaneNode: MachineRecord, pin: String) throws -> ReadResult {
        guard bundle.cluster == cluster else {
            return .without(why: "its recovery bundle belongs to cluster \(bundle.cluster.name) (\(bundle.cluster.uid))")
        }
        guard let secrets = try? ClusterSecrets(decoding: bundle.secrets),
            hasOwnHostKeys || secrets.hostKey(for: controlPlaneNode.name).fingerprint == pin
        else {
            return .without(why: "the secrets in its recovery bundle do not match its host key")
        }
        let name = controlPlaneNode.name
        if let known, known.hostKey(for: name).fingerprint != secrets.hostKey(for: name).fingerprint {
            return .without(why: Self.unverified)
        }
        return .bundle(bundle)
    }
}
