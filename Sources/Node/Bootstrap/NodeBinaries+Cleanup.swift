extension NodeBinaries {
    /// Removes the other versions of the companions that the note names. One that a process still names stays until the next time: the shim
    /// of a pod that was not drained finds runc by the `PATH` that it started with.
    public static let cleanupScript = """
        tail -n +2 \(NodePaths.binariesVersion) | while read -r upstream version; do
            current="/opt/slipway/$upstream/$version"
            [ -n "$version" ] && [ -d "$current" ] || continue
            for folder in "${current%/*}"/*; do
                [ "$folder" != "$current" ] || continue
                grep -qswF "$folder" /proc/[0-9]*/cmdline /proc/[0-9]*/environ || rm -rf "$folder"
            done
        done
        """
}
