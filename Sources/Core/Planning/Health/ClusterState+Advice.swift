public import ClusterModel

extension ClusterState {
    /// Returns the command that runs `command` on a machine. Its words are quoted twice, because the machine's shell splits them again.
    public func ssh(_ machine: String, _ command: ShellCommand) -> Advice {
        "\(slipway: "ssh \(name) \(machine) -- \(words: command.words.map(\.shellWord))")"
    }

    /// Returns the command that prints the end of a unit's log.
    public func log(of unit: NodeService, on machine: String) -> Advice { log(ofUnit: unit.rawValue, on: machine) }

    func log(ofUnit unit: String, on machine: String) -> Advice { ssh(machine, "journalctl -u \(unit) -n 50") }

    /// Returns what to do if Services don't work on a machine.
    public func serviceAdvice(on machine: String) -> Advice {
        if desired.spec.network.runsKubeProxy { return "restart kube-proxy: \(ssh(machine, "systemctl restart kube-proxy"))" }
        return "kube-proxy is off, so check that the pod network replaces it, and runs on this node: \(listingPods(on: machine))"
    }

    /// Returns the command that lists a node's pods.
    func listingPods(on node: String) -> Advice {
        "\(command: "\(kubectl) get pods --all-namespaces --field-selector spec.nodeName=\(node)")"
    }
}

extension Advice {
    /// The machines that the advice logs in to, each with the command that it runs there.
    var logins: [(machine: String, command: ArraySlice<String>)] {
        commands.map(\.words).filter { $0.starts(with: ["slipway", "ssh"]) && $0.count > 3 }.map { ($0[3], $0.dropFirst(5)) }
    }

    /// The first namespace that one of its commands looks at.
    var namespace: String? { commands.lazy.compactMap { $0.words.drop { $0 != "--namespace" }.dropFirst().first }.first }
}
