import ClusterModel
import HostFiles

/// The watchers of files (inotify(7)) that the processes of all local machines share with this host: the kernel gives each user
/// a number of them, and machines have the host's users. Without one kube-proxy and kubelet end again and again.
enum InotifyInstances {
    static let setting = "fs.inotify.max_user_instances"

    /// Between a worker and a control plane machine: systemd 5, kubelet 4, 1 each for containerd and kube-proxy, and on the control
    /// plane for the controller manager and keepalived.
    static let perMachine = 12
    /// Left to everybody else on the host.
    private static let others = 8

    /// What to say when the host's setting is too low for so many machines; nil when it is not.
    static func obstacle(machines: Int, limit: Int) -> (cause: String, hint: String)? {
        let needed = machines * perMachine + others
        guard needed > limit else { return nil }
        let most = max(0, (limit - others) / perMachine)
        return (
            "\(machines) machines on this host need \(needed) inotify instances, and \(setting) is \(limit): enough for \(most)",
            "sysctl -w \(setting)=\(rounded(needed))"
        )
    }

    /// What to say when few pods fit beside the machines; nil when there is room. Only where the host has cgroups of version 2: there each
    /// container is watched by an instance of its own, also the one that holds a pod's namespaces.
    static func remark(machines: Int, limit: Int) -> String? {
        let pods = max(0, limit - others - machines * perMachine) / perPod
        guard machines > 0, pods < machines * podsEach else { return nil }
        return
            "\(setting) is \(limit), and each pod needs \(perPod) or more on this host: enough for \(TerminalText.counted(pods, "pod")) in all; "
            + "for more: sysctl -w \(setting)=\(max(1024, rounded(machines * (perMachine + podsEach * perPod) + others)))"
    }

    /// As many as a machine has in everyday use.
    private static let podsEach = 20
    /// With one container.
    private static let perPod = 2

    /// The next power of two: there may be one machine more tomorrow, and the kernel pays for what is used only.
    private static func rounded(_ needed: Int) -> Int {
        var value = 256
        while value < needed { value *= 2 }
        return value
    }

    /// As the kernel has it now; nil where it does not say.
    static func limit() -> Int? {
        let text = try? disk.text("/proc/sys/fs/inotify/max_user_instances")
        return text.flatMap { $0 }?.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }
    }
}

extension LocalCloud {
    /// Of this host when the cluster is as the spec wants it, those of other clusters included.
    func machinesBeside(_ spec: Cluster) throws -> Int {
        let others = try records.networks().filter { $0.identity.name != spec.name }
        let there = try others.map { try records.allMachines($0.identity.uid).count { !$0.isTerminated } }.reduce(0, +)
        return there + spec.spec.controlPlane.count + spec.spec.pools.map(\.count).reduce(0, +)
    }

    /// - Throws: `.refused` when the host does not have enough for the machines of the spec beside those of other clusters.
    func checkInotifyInstances(_ spec: Cluster) throws {
        guard let limit = inotifyInstances(), let obstacle = InotifyInstances.obstacle(machines: try machinesBeside(spec), limit: limit)
        else { return }
        throw SlipwayError(
            .refused, doing: "checking that local machines can run here", cause: obstacle.cause, hint: obstacle.hint)
    }
}
