/// A kernel setting that a node's scripts write before kubelet starts.
public struct KernelSetting: Sendable, Equatable {
    /// The name for sysctl(8).
    public let name: String
    public let value: Int
    /// Whether larger values are fine. Such limits are raised only on machines with a kernel of their own.
    public let isMinimum: Bool

    public var path: String { "/proc/sys/" + name.replacing(".", with: "/") }

    /// The settings that are checked and put back. A test compares this list with the scripts.
    public static let all = [
        KernelSetting("fs.inotify.max_user_instances", 8192, isMinimum: true),
        KernelSetting("fs.inotify.max_user_watches", 524_288, isMinimum: true),
        KernelSetting("kernel.keys.root_maxbytes", 25_000_000),
        KernelSetting("kernel.keys.root_maxkeys", 1_000_000),
        KernelSetting("kernel.panic", 10),
        KernelSetting("kernel.panic_on_oops", 1),
        KernelSetting("net.bridge.bridge-nf-call-iptables", 1),
        KernelSetting("net.ipv4.ip_forward", 1),
        KernelSetting("vm.overcommit_memory", 1),
        KernelSetting("vm.panic_on_oom", 0),
    ]

    private init(_ name: String, _ value: Int, isMinimum: Bool = false) {
        self.name = name
        self.value = value
        self.isMinimum = isMinimum
    }
}
