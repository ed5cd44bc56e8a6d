public import ClusterModel

/// The copy of Slipway that a control plane machine runs as its keeper if the spec names no package.
public enum KeeperProgram {
    static let parent = "\(NodeKeeper.folder)/program"
    /// The name includes the release, so a newer Slipway changes the keeper's unit, and with it the machine's content.
    private static let name = "slipway-\(SlipwayVersion.text)"
    public static let executable = "\(parent)/\(name)/slipway"
    public static let libraries = "\(parent)/\(name)/lib"

    /// A script that links the libraries by their sonames, checks that the copy runs, and then removes other releases.
    public static let activationScript = HostScript(
        .activateKeeper,
        """
        set -eu
        [ ! -d \(libraries) ] || ldconfig -n \(libraries)
        LD_LIBRARY_PATH=\(libraries) \(executable) --version
        find \(parent) -mindepth 1 -maxdepth 1 ! -name \(name) -exec rm -rf {} +
        """)
}
