import AWSAPI
import AWSCloud
import Assets
import ClusterModel
import Foundation
import KubernetesAPI
import LocalCloud
import Operations
import SSH
import Synchronization

extension Infrastructure {
    /// The one place where clouds, SSH and HTTP are chosen.
    static func real(_ place: CloudPlace, say: @escaping @Sendable (String) -> Void) throws -> Infrastructure {
        switch place.provider {
        case .aws:
            let sources = sources(say)
            return Infrastructure(
                cloud: try AWSCloud(settings: AWSSettings(), region: place.region, say: say), hosts: SSHHosts(),
                assets: { try sources.source($0, $1) }, connect: { try KubernetesClient(endpoint: $0) }, mirrors: { MirrorFolder.known() })
        case .local:
            let sources = sources(say)
            return Infrastructure(
                cloud: LocalCloud(progress: say), hosts: SSHHosts(), assets: { try sources.source($0, $1) },
                connect: { try KubernetesClient(endpoint: $0) }, mirrors: { MirrorFolder.known() })
        case .simulated:
            throw SlipwayError(.usage, doing: "choosing a cloud", cause: "this binary has no simulated cloud")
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
    private let made = Mutex<[Name: any AssetSource]>([:])

    init(make: @escaping @Sendable (String, Architecture) throws -> any AssetSource) { self.make = make }

    func source(_ text: String, _ architecture: Architecture) throws -> any AssetSource {
        try made.withLock { made in
            let name = Name(text: text, architecture: architecture)
            if let known = made[name] { return known }
            let source = try make(text, architecture)
            made[name] = source
            return source
        }
    }
}
