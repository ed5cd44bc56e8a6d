/// Images that nodes need but no registry serves. The driver imports them from tar archives.
public enum NodeImages {
    /// The `.invalid` domain can't be registered (RFC 2606), so containerd never pulls a missing image from a third party.
    public static let registry = "slipway.invalid"
    /// The container that holds a pod's namespaces.
    public static let pause = "\(registry)/pause:1"
    /// The name of the pause image on machines and in mirrors that an older Slipway set up.
    public static let formerPause = "slipway.dev/pause:1"
}
