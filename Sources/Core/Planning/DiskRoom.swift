import Bootstrap
import ClusterModel

/// Whether a machine's disk fills although kubelet removes the images that no pod uses: what it does next is to evict pods.
enum DiskRoom {
    /// - Parameter used: of the disk, in percent; nil where nothing is known.
    static func shortage(_ used: Int?, on provider: CloudProvider) -> String? {
        let evictsFrom = 100 - DiskLimits.of(provider).evictsBelow
        // Just before that, and not where images are about to go.
        guard let used, used >= evictsFrom - 3 else { return nil }
        return "its disk is \(used) % full, and from \(evictsFrom) % on pods are evicted"
    }
}
