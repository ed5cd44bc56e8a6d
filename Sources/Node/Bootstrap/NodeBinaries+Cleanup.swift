public import ClusterModel

extension NodeBinaries {
    /// A script that removes the component versions that the version file doesn't list. A version that a process still refers to is kept
    /// until the next run, because the shim of an undrained pod finds runc through its original `PATH`.
    public static let cleanupScript = HostScript(
        .removeOldBinaries,
        """
        tail -n +2 \(NodePaths.binariesVersion) | while read -r upstream version; do
            current="/opt/slipway/$upstream/$version"
            [ -n "$version" ] && [ -d "$current" ] || continue
            for folder in "${current%/*}"/*; do
                [ "$folder" != "$current" ] || continue
                grep -qswF "$folder" /proc/[0-9]*/cmdline /proc/[0-9]*/environ || rm -rf "$folder"
            done
        done
        """)
}
