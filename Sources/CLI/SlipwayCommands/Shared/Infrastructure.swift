import AWSAPI
import AWSCloud
import Assets
import ClusterModel
import Foundation
import HostsCloud
import KubernetesAPI
import LocalCloud
import Operations
import SSH
import Synchronization

extension Infrastructure {
    /// The one place where clouds, SSH and HTTP are chosen.
    static func real(_ place: CloudPlace, say: @escaping @Sendable (String) -> Void) throws -> Infrastructure {
        let cloud: any Cloud
        let ssh = SSHHosts()
        var ofHosts: (@Sendable (HostInventory) -> (cloud: any Cloud, hosts: any HostAccess))?
        switch place.provider {
        case .aws: cloud = try AWSCloud(settings: AWSSettings(), region: place.region, say: say)
        case .local: cloud = LocalCloud(progress: say)
        case .hosts:
            let logins = HostLogins(ssh: ssh, person: Operator(Surroundings.current))
            cloud = HostsCloud(HostInventory(), logins: logins, say: say)
            ofHosts = { inventory in
                let cloud = HostsCloud(inventory, logins: logins, say: say)
                return (cloud, cloud.access)
            }
        case .simulated, .simulatedHosts:
            throw SlipwayError(.usage, doing: "choosing a cloud", cause: "this binary has no simulated cloud")
        }
        let sources = sources(say)
        var infrastructure = Infrastructure(
            cloud: cloud, hosts: ssh, assets: { try sources.source($0, $1) }, connect: { try KubernetesClient(endpoint: $0) },
            mirrors: { MirrorFolder.known() })
        infrastructure.ofHosts = ofHosts
        return infrastructure
    }

    /// Whether this user may have clusters there: then it is searched for a cluster whose state is lost.
    static func isConfigured(_ provider: CloudProvider) -> Bool {
        switch provider {
        case .aws: (try? AWSSettings(Surroundings.current.environment))?.region != nil
        case .local: true
        // Only a spec says which hosts there are.
        case .hosts, .simulated, .simulatedHosts: false
        }
    }

    private static func sources(_ say: @escaping @Sendable (String) -> Void) -> Sources {
        let lines = AssetLines(say: say)
        return Sources { try AssetSources.resolve($0, architecture: $1, progress: { lines.show($0) }) }
    }
}

/// Each source made once, as it remembers what it has checked. Connections end with it.
private final class Sources: Sendable {
    private struct Name: Hashable {
        var text: String
        var architecture: Architecture
    }

    private let make: @Sendable (String, Architecture) throws -> any AssetSource
    private let created = Mutex<[Name: any AssetSource]>([:])

    init(make: @escaping @Sendable (String, Architecture) throws -> any AssetSource) { self.make = make }

    func source(_ text: String, _ architecture: Architecture) throws -> any AssetSource {
        try created.withLock { created in
            let name = Name(text: text, architecture: architecture)
            if let known = created[name] { return known }
            let source = try make(text, architecture)
            created[name] = source
            return source
        }
    }
}
