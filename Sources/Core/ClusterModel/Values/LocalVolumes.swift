/// The location of the `storage` add-on's volumes.
public enum LocalVolumes {
    /// The folder on each machine. Local machines all see the same folder of their host there.
    public static let onMachines = "/var/lib/slipway/volumes"
}
