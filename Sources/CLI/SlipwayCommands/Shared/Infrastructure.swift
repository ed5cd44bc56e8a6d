import AWSAPI
import AWSCloud
import Assets
import ClusterModel
import Foundation
import HetznerCloud
import HostsCloud
import KubernetesAPI
import LocalCloud
import Operations
import SSH

extension Infrastructure {
    /// Creates the production cloud, SSH and HTTP clients. No other code chooses their implementations.
    static func real(_ place: CloudLocation, say advise: @escaping @Sendable (Advice) -> Void) throws -> Infrastructure {
        let say: @Sendable (String) -> Void = { advise(Advice(text: $0)) }
        let cloud: any Cloud
        let ssh = SSHHosts(cacheFolder: "\(AssetCache().root)/compressed")
        var forInventory: (@Sendable (HostInventory) -> (cloud: any Cloud, hosts: any HostAccess))?
        switch place.provider {
        case .aws: cloud = try AWSCloud(settings: AWSSettings(), region: place.region, isForDeletion: place.isForDeletion, say: say)
        case .hetzner:
            cloud = try HetznerCloud(environment: CommandEnvironment.current.environment, isForDeletion: place.isForDeletion, say: say)
        case .local:
            var local = LocalCloud(progress: say)
            local.commandAsRoot = Console.current.invocation.asRoot(environment: CommandEnvironment.current.environment)
            cloud = local
        case .hosts:
            let logins = HostLogins(ssh: ssh, localUser: Operator(CommandEnvironment.current))
            cloud = HostsCloud(HostInventory(), logins: logins, say: advise)
            forInventory = { inventory in
                let cloud = HostsCloud(inventory, logins: logins, say: advise)
                return (cloud, cloud.access)
            }
        case .simulated, .simulatedHosts:
            throw SlipwayError(.usage, doing: "choosing a cloud", cause: "this binary has no simulated cloud")
        }
        let sources = sources(say)
        var infrastructure = Infrastructure(
            cloud: cloud, hosts: ssh, assets: { try sources.value(for: SourceKey(text: $0, architecture: $1)) },
            connect: { try KubernetesClient(endpoint: $0) },
            mirrors: { MirrorFolder.known() })
        infrastructure.forInventory = forInventory
        infrastructure.cloudToken = CommandEnvironment.current.cloudToken(for: place.provider)
        infrastructure.helm = HelmProgram(environment: CommandEnvironment.current.environment)
        infrastructure.program = { try await RunningProgram.files() }
        return infrastructure
    }

    /// Returns whether the user may have clusters at this provider. If so, it is searched when a cluster's state is lost.
    static func isConfigured(_ provider: CloudProvider) -> Bool {
        switch provider {
        case .aws: (try? AWSSettings(CommandEnvironment.current.environment))?.region != nil
        case .hetzner: HetznerCloud.isConfigured(CommandEnvironment.current.environment)
        case .local: true
        // Hosts can't be discovered; only a spec lists them.
        case .hosts, .simulated, .simulatedHosts: false
        }
    }

    private struct SourceKey: Hashable {
        var text: String
        var architecture: Architecture
    }

    /// Asset sources are cached because each one remembers what it has verified. Their connections close when the cache is released.
    private static func sources(_ say: @escaping @Sendable (String) -> Void) -> LazyCache<SourceKey, any AssetSource> {
        let lines = DownloadLog(say: say)
        return LazyCache { try AssetSources.resolve($0.text, architecture: $0.architecture, progress: { lines.show($0) }) }
    }
}
