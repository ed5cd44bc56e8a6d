/// Where volumes of a local cluster are.
public enum LocalVolumes {
    /// On every machine, the same folder of the host.
    public static let onMachines = "/var/lib/slipway/volumes"
}
