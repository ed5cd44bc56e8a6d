import Bootstrap
import ClusterModel

/// Detects a disk that keeps filling although kubelet removes unused images. Kubelet's next step is to evict pods.
enum DiskSpace {
    /// - Parameter used: The disk usage in percent, or nil if unknown.
    static func shortage(_ used: Int?, on provider: CloudProvider) -> String? {
        let evictsFrom = 100 - DiskLimits.of(provider).evictionFreePercent
        // Warn just below the eviction threshold, not at the lower one for image cleanup.
        guard let used, used >= evictsFrom - 3 else { return nil }
        return "its disk is \(used) % full, and pods are evicted at \(evictsFrom) %"
    }
}
