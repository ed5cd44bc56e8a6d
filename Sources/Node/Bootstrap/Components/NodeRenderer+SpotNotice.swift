import ClusterModel
import Templates

/// The service that moves pods off a spot instance when AWS announces an interruption.
enum SpotNotice {
    static let name = "slipway-spot-notice"
    static let unit = "\(name).service"
    /// The files that the service runs from.
    static let paths: Set<String> = [NodePaths.script(name), NodePaths.unit(unit)]
}

extension NodeRenderer {
    mutating func addSpotNotice() throws {
        addScript(SpotNotice.name, NodeTemplates.spotNoticeScript, effect: .nothing)
        let command = CommandText(
            NodePaths.script(SpotNotice.name), NodePaths.authority(.kubernetes), NodePaths.kubeletClientInUse,
            "https://\(input.apiHost):\(NodePorts.api)", input.machine)
        let unit = try unitText(NodeTemplates.spotNoticeUnit, values: ["command": command.text])
        addConfiguration(NodePaths.unit(SpotNotice.unit), unit, part: .machine, effect: .nothing)
        // Kubelet's unit starts the service after a reboot. A drop-in is used because editing that unit would restart running kubelets.
        addConfiguration(
            NodePaths.unit("\(NodeService.kubelet.unit).d/\(SpotNotice.name).conf"), "[Unit]\nWants=\(SpotNotice.unit)\n", part: .pool,
            effect: .nothing)
    }
}
