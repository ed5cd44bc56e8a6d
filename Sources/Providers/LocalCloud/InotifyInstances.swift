import ClusterModel
import Glibc
import HostFiles

/// The inotify(7) instances that all local machines share with this host. The kernel limits them per user, and machines use the host's
/// users. When they run out, kube-proxy and the kubelet crash repeatedly.
enum InotifyInstances {
    static let setting = "fs.inotify.max_user_instances"

    /// Instances per machine, between a worker's and a control plane machine's needs: 5 for systemd, 4 for the kubelet, and 1 each for
    /// containerd, kube-proxy and, on the control plane, the controller manager and keepalived.
    static let perMachine = 12
    /// The least number of instances reserved for other processes on the host.
    private static let others = 8

    /// Returns a cause and hint if the host's limit is too low for this many machines, or nil otherwise.
    static func obstacle(machines: Int, limit: Int, inUse: Int = 0) -> (cause: String, hint: String)? {
        let others = max(Self.others, inUse)
        let needed = machines * perMachine + others
        guard needed > limit else { return nil }
        let most = max(0, (limit - others) / perMachine)
        return (
            "\(machines) machines on this host need \(needed) inotify instances, and \(setting) is \(limit): enough for \(most)",
            "sysctl -w \(setting)=\(rounded(needed))"
        )
    }

    /// Returns a warning if the limit leaves room for only a few pods. Applies only to cgroup v2 hosts, where every container needs its own
    /// instance, including each pod's sandbox.
    static func warning(machines: Int, limit: Int) -> String? {
        let pods = max(0, limit - others - machines * perMachine) / perPod
        guard machines > 0, pods < machines * podsEach else { return nil }
        return
            "\(setting) is \(limit), and each pod needs \(perPod) or more on this host: enough for \(TerminalText.counted(pods, "pod")) in all; "
            + "for more: sysctl -w \(setting)=\(max(1024, rounded(machines * (perMachine + podsEach * perPod) + others)))"
    }

    /// The typical number of pods per machine.
    private static let podsEach = 20
    /// Instances for a pod with one container.
    private static let perPod = 2

    /// Rounds up to a power of two, which leaves room for more machines. The kernel allocates only what is used.
    private static func rounded(_ needed: Int) -> Int {
        var value = 256
        while value < needed { value *= 2 }
        return value
    }

    /// Counts the instances of root's processes outside of machines. Other users can't see them, and get 0.
    static func usedByHost() -> Int {
        let target = Array("anon_inode:inotify".utf8CString.dropLast())
        var link = [CChar](repeating: 0, count: target.count + 1)
        var count = 0
        for process in (try? disk.list("/proc")) ?? [] where Int(process) != nil && disk.status("/proc/\(process)")?.owner == 0 {
            guard let groups = try? disk.text("/proc/\(process)/cgroup"), !groups.contains("/\(LocalNames.prefix)") else { continue }
            for file in (try? disk.list("/proc/\(process)/fd")) ?? [] {
                if readlink("/proc/\(process)/fd/\(file)", &link, link.count) == target.count, link.starts(with: target) { count += 1 }
            }
        }
        return count
    }

    /// Returns the kernel's current limit, or nil if it can't be read.
    static func limit() -> Int? {
        let text = try? disk.text("/proc/sys/fs/inotify/max_user_instances")
        return text.flatMap { $0 }?.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }
    }
}

extension LocalCloud {
    /// Returns the number of machines on this host once the spec is applied, including those of other clusters.
    func totalMachines(_ spec: Cluster) throws -> Int {
        let others = try records.networks().filter { $0.identity.name != spec.name }
        let there = try others.map { try records.allMachines($0.identity.uid).count { !$0.isTerminated } }.reduce(0, +)
        return there + spec.spec.controlPlane.count + spec.spec.pools.map(\.count).reduce(0, +)
    }

    /// - Throws: `.refused` if the host's limit is too low for the spec's machines plus those of other clusters.
    func checkInotifyInstances(_ spec: Cluster) throws {
        // Other programs must not block the repair of an existing cluster.
        let inUse = isNew(spec) ? inotifyInstancesInUse() : 0
        guard let limit = inotifyInstances(),
            let obstacle = InotifyInstances.obstacle(machines: try totalMachines(spec), limit: limit, inUse: inUse)
        else { return }
        throw SlipwayError(
            .refused, doing: "checking that local machines can run here", cause: obstacle.cause, hint: "\(obstacle.hint)")
    }
}
