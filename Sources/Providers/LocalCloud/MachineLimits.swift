import ClusterModel

/// The cgroup limits on a machine's total use of its host, covering both its system and its pods.
struct MachineLimits: Sendable, Equatable {
    /// The memory limit in bytes.
    var memory: Int
    /// The CPU limit, or nil if the host has no more CPUs than that.
    var cpus: Int?

    init(_ type: InstanceType, host: HostCapacity) {
        memory = type.resources.memory
        cpus = type.cpus < host.cpus ? type.cpus : nil
    }

    struct Setting: Sendable, Equatable {
        /// The path relative to the hierarchy's root.
        var file: String
        var value: String
        /// If true, the setting is skipped when the kernel has no such file.
        var isOptional = false
    }

    private static let period = 100_000

    /// Returns the settings for a top-level cgroup, in the order in which to write them.
    func settings(of hierarchy: Cgroups.Hierarchy, cgroup: String) -> [Setting] {
        var settings: [Setting] = []
        if hierarchy.isUnified {
            let wanted = ["memory"] + (cpus == nil ? [] : ["cpu"])
            for controller in wanted where hierarchy.controllers.contains(controller) {
                settings.append(Setting(file: "cgroup.subtree_control", value: "+\(controller)"))
                if controller == "memory" {
                    settings.append(Setting(file: "\(cgroup)/memory.max", value: "\(memory)"))
                    settings.append(Setting(file: "\(cgroup)/memory.swap.max", value: "0", isOptional: true))
                } else if let cpus {
                    settings.append(Setting(file: "\(cgroup)/cpu.max", value: "\(cpus * Self.period) \(Self.period)"))
                }
            }
            return settings
        }
        if hierarchy.controllers.contains("memory") {
            settings += [
                // Before Linux 5.11, a cgroup didn't account for its descendants by default.
                Setting(file: "\(cgroup)/memory.use_hierarchy", value: "1", isOptional: true),
                Setting(file: "\(cgroup)/memory.limit_in_bytes", value: "\(memory)"),
                // Count swap as memory, if swap accounting is enabled.
                Setting(file: "\(cgroup)/memory.memsw.limit_in_bytes", value: "\(memory)", isOptional: true),
            ]
        }
        if let cpus, hierarchy.controllers.contains("cpu") {
            settings += [
                Setting(file: "\(cgroup)/cpu.cfs_period_us", value: "\(Self.period)"),
                Setting(file: "\(cgroup)/cpu.cfs_quota_us", value: "\(cpus * Self.period)"),
            ]
        }
        return settings
    }

    /// The limits as unit properties, for hosts where systemd owns the cgroups.
    var unitProperties: [String] { ["MemoryMax=\(memory)", "MemorySwapMax=0"] + (cpus.map { ["CPUQuota=\($0 * 100)%"] } ?? []) }
}
