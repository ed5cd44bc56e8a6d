/// The location of a local cluster's volumes.
public enum LocalVolumes {
    /// The path at which every machine sees the same folder of the host.
    public static let onMachines = "/var/lib/slipway/volumes"
}
