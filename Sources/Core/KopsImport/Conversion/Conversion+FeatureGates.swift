import ClusterModel
import SpecFormat

/// Converts the feature gates of a component or of kubelet.
extension Conversion {
    /// Returns a gate's value and verdict. If the new cluster can't have the gate, records why and returns nil.
    mutating func convertGate(_ gate: KopsValue, to place: String) -> (isOn: Bool, verdict: Verdict)? {
        guard let isOn = gate.text.flatMap({ Bool($0.lowercased()) }), gate.key.wholeMatch(of: /[A-Z][A-Za-z0-9]*/) != nil else {
            ledger.lose(all: gate, "this is not a feature gate with the value true or false")
            return nil
        }
        if let removed = RemovedGate(gate.key) {
            let note = "Kubernetes has removed this gate, and \(removed.outcome)"
            ledger.record(gate, isOn == (removed == .graduated) ? .ignored(note) : .lost(note))
            return nil
        }
        let isSameRelease = cluster.spec.kubernetesVersion.map { old["kubernetesVersion"].text?.contains("1.\($0.minor).") == true }
        let caveat = Verdict.changed("\(place): check that the new Kubernetes release still has this gate, or create fails")
        return (isOn, isSameRelease == true ? .carried(place) : caveat)
    }
}
