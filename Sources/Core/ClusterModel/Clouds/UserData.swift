/// The cloud-init configuration that prepares a machine for the first login: its host key and authorized keys.
///
/// Anyone who may read the instance's user data can read this. The host key is its only secret, and is replaced during the first login.
public struct UserData: Sendable {
    /// A file that is written at the first boot.
    public struct File: Sendable {
        var path: String
        var mode: String
        var content: String

        public init(_ path: String, mode: String, content: String) {
            self.path = path
            self.mode = mode
            self.content = content
        }

        fileprivate var lines: [String] {
            let body = content.split(separator: "\n", omittingEmptySubsequences: false).map { $0.isEmpty ? "" : "      \($0)" }
            return ["  - path: \(path)", "    permissions: '\(mode)'", "    content: |"] + body
        }
    }

    var machine: String
    var hostKey: Secret
    public var authorizedKeys: [String]
    /// See `MachineRequest.toolsCheck`.
    public var toolsCheck: String?
    var proxy: ProxyEnvironment?
    /// The cloud's own files for a node.
    public var files: [File] = []
    /// The cloud's own commands for a node, which run before packages are installed.
    public var commands: [[String]] = []

    /// EC2's limit for user data, which is the lowest of all clouds.
    private static let maximumBytes = 16 << 10

    public init(machine: String, hostKey: Secret, authorizedKeys: [String], toolsCheck: String? = nil, proxy: ProxyEnvironment? = nil) {
        self.machine = machine
        self.hostKey = hostKey
        self.authorizedKeys = authorizedKeys
        self.toolsCheck = toolsCheck
        self.proxy = proxy
    }

    /// The user data in cloud-config format, with as many of the authorized keys as fit. Slipway's own come first, and the machine gets all
    /// of them with its files.
    public var text: String {
        var room = Self.maximumBytes - text(keyLines: []).utf8.count
        let keyLines = authorizedKeys.map { "      - \(Self.quoted($0))" }.prefix { line in
            room -= line.utf8.count + 1
            return room >= 0
        }
        return text(keyLines: Array(keyLines))
    }

    private func text(keyLines: [String]) -> String {
        var lines = [
            "#cloud-config",
            "hostname: \(machine)",
            "preserve_hostname: false",
            "disable_root: false",
            "ssh_pwauth: false",
            "ssh_deletekeys: true",
            "ssh_keys:",
            "  ed25519_private: |",
        ]
        lines += hostKey.revealText().split(separator: "\n").map { "    \($0)" }
        // Root has no password anyway, and sshd rejects all logins to a locked account.
        lines += ["users:", "  - name: root", "    lock_passwd: false", "    ssh_authorized_keys:"]
        lines += keyLines
        lines += toolsCheck.map(nodeLines) ?? Self.bastionLines
        return lines.joined(separator: "\n") + "\n"
    }

    /// Returns lines that install missing node programs from the distribution. An image that has them all boots without delay.
    private func nodeLines(_ check: String) -> [String] {
        let installer = File(MachineRequest.packageInstaller, mode: "0755", content: Self.packagesScript(check))
        let lines: [String] = ["write_files:"] + ([installer] + files).flatMap(\.lines)
        // The installer outlives a change of the proxy, so the proxy is part of the command and not of the file.
        let variables: [String] = proxy.map { ["env"] + $0.lowerCaseVariables.map { Self.quoted("\($0.0)=\($0.1)") } } ?? []
        let all: [[String]] = commands.map { $0.map(Self.quoted) } + [variables + [MachineRequest.packageInstaller]]
        return lines + ["runcmd:"] + all.map { "  - [\($0.joined(separator: ", "))]" }
    }

    /// Logins to all machines arrive at once, and by default sshd starts dropping connections above ten.
    private static let bastionLines = [
        "write_files:", "  - path: /etc/ssh/sshd_config.d/slipway-bastion.conf", "    permissions: '0644'",
        "    content: |", "      MaxStartups 200:30:1000", "      AllowTcpForwarding local",
    ]

    /// Returns a single-quoted YAML string.
    private static func quoted(_ text: String) -> String { "'\(text.replacing("'", with: "''"))'" }

    /// Returns a script that installs the packages that `check` reports. Only the check defines what is needed, and it runs again later.
    public static func packagesScript(_ check: String, units: String = "/etc/systemd/system") -> String {
        """
        #!/bin/sh
        # Installs what a Kubernetes node needs and this image lacks. Arguments: packages; without any, what the check names.
        set -eu

        # Prints a line for each program that is missing: its name, and its package.
        lacking() (
        \(check)
        )

        # shellcheck disable=SC2046 # a list
        [ $# -gt 0 ] || set -- $(lacking | cut -d ' ' -f 2 | sort -u)
        [ $# -gt 0 ] || exit 0
        if ! command -v apt-get >/dev/null; then
            echo "the image lacks $* and has no apt-get: use Debian or Ubuntu, or an image that has these packages" >&2
            exit 1
        fi
        # Their packages would start these. Slipway does, when their configuration is there.
        services=
        for service in containerd.service etcd.service keepalived.service; do
            [ -f "\(units)/$service" ] || services="$services $service"
        done
        release() {
            for service in $services; do
                systemctl unmask --quiet "$service"
                # Not every machine has each of them.
                if systemctl cat "$service" >/dev/null 2>&1; then systemctl disable --quiet "$service"; fi
            done
        }
        trap release EXIT
        # shellcheck disable=SC2086 # a list
        [ -z "$services" ] || systemctl mask --quiet $services
        export DEBIAN_FRONTEND=noninteractive
        install() {
            apt-get -qq -o Acquire::Retries=5 -o DPkg::Lock::Timeout=300 update &&
                apt-get -qq -o Acquire::Retries=5 -o DPkg::Lock::Timeout=300 install --yes --no-install-recommends "$@"
        }
        # An archive may be out of reach for a moment, and the system's own timers hold the lock of its lists.
        for pause in 5 15 30 60; do
            if install "$@"; then exit 0; fi
            sleep "$pause"
        done
        install "$@"
        """
    }
}
