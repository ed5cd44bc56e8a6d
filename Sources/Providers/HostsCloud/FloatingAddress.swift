import Bootstrap
import ClusterModel
import Templates

/// The unit with which a control plane host competes for the API's floating address. It runs the same scripts as on local machines.
struct FloatingAddress {
    static let unit = "slipway-floating-address.service"
    private static let unitPath = "\(NodePaths.units)/\(unit)"
    static let settingsPath = "/var/lib/slipway-host/floating-address"

    private let settings: String

    /// Returns nil if the host doesn't take part.
    init?(on member: HostInventory.Member, of cluster: ClusterIdentity, inventory: HostInventory) {
        guard member.definition.role == .controlPlane, let floating = inventory.settings.floatingAddress, let own = member.address else {
            return nil
        }
        let environment = APIAddress.environment(
            machine: "\(own)", api: "\(floating)", cluster: cluster, routerID: inventory.settings.vrrpRouterID)
        settings = environment.map { "\($0)=\($1)" }.joined(separator: "\n")
    }

    var files: [PeerTable.File] { Self.files(settings: settings) }

    static func files(settings: String) -> [PeerTable.File] {
        [
            (settingsPath, "644", settings), ("\(NodePaths.scripts)/slipway-api-address", "755", NodeTemplates.apiAddressScript),
            ("\(NodePaths.scripts)/slipway-api-probe", "755", NodeTemplates.apiProbeScript),
            (unitPath, "644", HostTemplates.floatingAddressUnit),
        ]
    }

    /// A script that installs or updates the unit. The unit runs only while the API server does.
    var script: String {
        let puts = files.map { PeerTable.putCommand($0.path, $0.mode, $0.text) }
        return """
            MISSING=\(RequiredTools.check([RequiredTools.Missing(program: "keepalived", package: "keepalived")]).shellQuoted)
            \(HostTemplates.packageFunctions)
            install_missing
            [ "$(cat \(Self.settingsPath) 2>/dev/null)" = \(settings.shellQuoted) ] || switch_off \(Self.unit)
            \(puts.joined(separator: "\n"))
            if ! systemctl is-active --quiet \(Self.unit); then
                systemctl enable --quiet \(Self.unit)
                if systemctl is-active --quiet \(NodeService.apiserver.unit); then systemctl start \(Self.unit); fi
            fi
            """
    }

    /// Follows `script`. apt skips a package that it has installed, even if its program is gone.
    static let reinstallScript =
        #"[ -z "$(sh -c "$MISSING")" ] || run_apt install -qq --yes --reinstall --no-install-recommends --no-remove keepalived"#

    static let removalScript = """
        if [ -e \(unitPath) ]; then
            switch_off \(unit)
            rm -f \(settingsPath) \(unitPath)
            systemctl daemon-reload
        fi
        """
}
