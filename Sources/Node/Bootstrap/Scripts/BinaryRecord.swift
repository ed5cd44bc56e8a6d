/// The size and date of each binary and of the version file. The observation compares them, because digests would take seconds.
public enum BinaryRecord {
    private static let path = "\(NodePaths.binaries)/.record"

    /// A line of shell that writes the record. It never fails, because the other checks of binaries work without one.
    static let script =
        "[ ! -e \(NodePaths.binariesVersion) ] || "
        + "find /opt/slipway -type f \\( -perm -100 -o -name .version \\) -printf '%p %s %T@\\n' >\(path) || true"

    /// Writes the record unless there is one. On a new machine, the first delivery may end before the binaries are there.
    public static let firstScript = "[ -e \(path) ] || \(script)\n"
}
