public import ClusterModel

/// Reads the end of a failed service's log, for the error report.
public enum UnitLog {
    /// Returns a script that prints the last lines of the service's journal, oldest first and without timestamps.
    public static func script(for service: NodeService, lines: Int = 20) -> HostScript {
        HostScript(
            .readUnitLog, "journalctl --no-pager --output=cat --lines=\(max(1, lines)) --unit=\(service.unit.shellWord) 2>&1 || true\n")
    }
}
