import ClusterModel
import Templates

/// What moves the pods of a spot instance when AWS gives notice.
enum SpotNotice {
    static let name = "slipway-spot-notice"
    static let unit = "\(name).service"
    /// Those that it runs from.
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
        // Kubelet starts it after a reboot. A line in kubelet's own unit would restart the kubelets that run.
        addConfiguration(
            NodePaths.unit("\(NodeService.kubelet.unit).d/\(SpotNotice.name).conf"), "[Unit]\nWants=\(SpotNotice.unit)\n", part: .pool,
            effect: .nothing)
    }
}
