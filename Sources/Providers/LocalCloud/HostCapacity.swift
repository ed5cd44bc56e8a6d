import ClusterModel
import Glibc
import HostFiles

/// This host's total resources as a kubelet counts them. Local machines see all of the host's CPUs and memory.
struct HostCapacity: Sendable, Equatable {
    var cpus: Int
    /// Memory in bytes, excluding reserved huge pages, which the kubelet offers separately.
    var memory: Int

    init(cpus: Int, memory: Int) {
        self.cpus = cpus
        self.memory = memory
    }

    /// Parses `/proc/meminfo`. Returns nil if the total is missing.
    init?(cpus: Int, meminfo: String) {
        func bytes(_ field: String) -> Int? {
            let line = meminfo.split(separator: "\n").first { $0.hasPrefix("\(field):") }
            return line?.split(separator: " ").dropFirst().first.flatMap { Int($0) }.map { $0 << 10 }
        }
        guard cpus > 0, let total = bytes("MemTotal") else { return nil }
        self.init(cpus: cpus, memory: total - (bytes("Hugetlb") ?? 0))
    }

    static func current() throws -> HostCapacity {
        let meminfo = try disk.text("/proc/meminfo") ?? ""
        guard let host = HostCapacity(cpus: sysconf(Int32(_SC_NPROCESSORS_ONLN)), meminfo: meminfo) else {
            throw SlipwayError(
                .failed, doing: "reading this host's capacity", cause: "/proc/meminfo does not say how much memory there is")
        }
        return host
    }

    var resources: ComputeResources { ComputeResources(milliCPUs: cpus * 1000, memory: memory) }

    func fits(_ type: InstanceType) -> Bool { type.cpus <= cpus && type.resources.memory <= memory }

    /// Returns the resources that a kubelet must reserve to report this type's size, in its flag's syntax. Empty if there are none.
    func beyond(_ type: InstanceType) -> String {
        let rest = resources - type.resources
        return [rest.milliCPUs > 0 ? "cpu=\(rest.cpuQuantity)" : nil, rest.memory > 0 ? "memory=\(rest.memoryQuantity)" : nil]
            .compactMap { $0 }.joined(separator: ",")
    }
}
