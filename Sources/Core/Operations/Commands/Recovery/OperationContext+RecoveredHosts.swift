import ClusterModel

extension OperationContext {
    /// Returns the stored spec with the file's logins, if the file that a recovery was given is older than the cluster's list of hosts.
    /// Applying it would wipe a working host, or bring back a removed one. Any other file is returned unchanged.
    func keepingRecoveredHosts(in file: Cluster, state: ClusterState) async throws -> Cluster {
        let listed = file.spec.listedHosts
        let stored = state.desired.spec.listedHosts
        guard file.spec.cloud.provider.traits.listsHosts, Set(listed.keys) != Set(stored.keys) else { return file }
        let seen = try await infrastructure(state.place(towards: file)).cloud.observe(state.identity)
        let machines = state.followingHosts(of: file.spec).machines
        let working = seen.machines.filter { $0.isSilent != true }.compactMap { machines[$0.name]?.host?.address }
        let dropped = working.filter { listed[$0] == nil && stored[$0] != nil }
        let revived = state.removedHosts.compactMap { $0.machine.host?.address }.filter { listed[$0] != nil && stored[$0] == nil }
        guard let first = dropped.first ?? revived.first else { return file }
        say(
            "the file \(dropped.isEmpty ? "lists the removed host" : "lacks the host") \(first), so it is used only to find the hosts; "
                + "to bring it up to date, compare it with: \(slipway: "get spec \(state.name)"); to apply it as it is, leave out --recover"
        )

        var cluster = state.desired
        let entries = ([file.spec.controlPlane.hosts] + file.spec.pools.map(\.hosts)).flatMap { $0 ?? [] }.keyed(by: \.address)
        func withLogins(_ hosts: [HostSpec]?) -> [HostSpec]? {
            hosts?.map { host in
                var host = host
                host.login = entries[host.address]?.login ?? host.login
                return host
            }
        }
        cluster.spec.cloud.hosts?.login = file.spec.cloud.hosts?.login ?? HostLogin()
        cluster.spec.controlPlane.hosts = withLogins(cluster.spec.controlPlane.hosts)
        for index in cluster.spec.pools.indices { cluster.spec.pools[index].hosts = withLogins(cluster.spec.pools[index].hosts) }
        return cluster
    }
}
