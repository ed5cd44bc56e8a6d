import ClusterModel

/// The message about a wait for pods that is taking a while.
package enum WaitNotice {
    /// The seconds after which it is due. With the pause between two checks, that is within half a minute.
    package static let delay = 25.0

    package static func text(_ cause: String, left: Double, wayOut: String) -> String {
        let remaining = Seconds(max(0, Int(left)))
        return "\(TerminalText.clean(cause)); Slipway waits another \(remaining), and Ctrl-C is safe; \(wayOut)"
    }
}
