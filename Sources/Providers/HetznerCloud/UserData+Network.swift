import ClusterModel

extension UserData {
    private static let networkScript = "/usr/local/sbin/slipway-hetzner-network"
    private static let networkUnit = "slipway-hetzner-network.service"

    /// Adds a unit that runs at every boot. It waits for the private interface, which Hetzner may attach while the server boots.
    /// - Parameter floatingIP: An address that the server accepts whenever Hetzner routes it there, so that a move needs no login.
    mutating func addNetwork(_ range: IPv4CIDR, floatingIP: IPv4Address?) {
        let script = """
            #!/bin/sh
            set -eu
            \(floatingIP.map { "ip address replace \($0)/32 dev lo" } ?? "# Only the control plane has the floating IP.")
            seconds=0
            until [ -n "$(ip -4 route show exact \(range))" ]; do
                if [ "$seconds" -ge 300 ]; then
                    echo "no interface has a route to the private network \(range): the image must configure it by DHCP" >&2
                    exit 1
                fi
                seconds=$((seconds + 1))
                sleep 1
            done
            """
        let unit = """
            [Unit]
            Description=Hetzner Cloud private network and floating IP
            After=network.target
            Before=\([NodeService.podBridge, .etcd, .apiserver, .proxy, .kubelet].map(\.unit).joined(separator: " "))

            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=\(Self.networkScript)

            [Install]
            WantedBy=multi-user.target
            """
        files.append(File(Self.networkScript, mode: "0755", content: script))
        files.append(File("/etc/systemd/system/\(Self.networkUnit)", mode: "0644", content: unit))
        commands.append(["systemctl", "enable", "--now", Self.networkUnit])
    }
}
