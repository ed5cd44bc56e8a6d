#!/bin/sh
# Prints what decides whether this host can become a node, a line for each fact. Changes nothing.
# Environment: MISSING, the script that names the programs that the host lacks; POLICIES, not empty if the cluster enforces network
# policies; FOLDERS, those that a node writes to.
set +e
echo "time $(date +%s.%N)"
# shellcheck disable=SC1091 # the host's own
(. /etc/os-release && echo "system $PRETTY_NAME" && echo "release $ID ${VERSION_ID:-}")
[ ! -d /run/systemd/system ] || systemctl --version | awk 'NR == 1 { print "systemd", $2 }'
echo "cpus $(getconf _NPROCESSORS_ONLN)"
awk '$1 == "MemTotal:" { print "memory", int($2 / 1024) }' /proc/meminfo
# Prints `folder PATH FREE_BYTES TYPE OPTIONS MOUNT_POINT` for the file system that each of FOLDERS is on, or will be.
for folder in $FOLDERS; do
    existing=$folder
    while [ ! -e "$existing/" ]; do existing=${existing%/*}; done
    echo "folder $folder $(findmnt --noheadings --raw --bytes --output AVAIL,FSTYPE,OPTIONS,TARGET --target "$existing/" | tail -n 1)"
done
controllers=$(cat /sys/fs/cgroup/cgroup.controllers 2>/dev/null || awk '$4 == 1 { print $1 }' /proc/cgroups)
for controller in cpu cpuset memory pids; do
    case " $controllers " in *[[:space:]]"$controller"[[:space:]]*) ;; *) echo "cgroup $controller" ;; esac
done
[ "$(cat /sys/fs/selinux/enforce 2>/dev/null)" != 1 ] || echo selinux
for key in /etc/ssh/ssh_host_ed25519_key.pub /etc/ssh/ssh_host_ecdsa_key.pub; do
    [ ! -e "$key" ] || ssh-keygen -l -f "$key" | awk '{ print "key", $2 }'
done
for program in apt-get perl ip ss flock; do
    ! command -v "$program" >/dev/null || echo "program $program"
done
# Only where the release of Kubernetes runs on the system's own.
case $MISSING in *:containerd*) /usr/bin/containerd --version 2>/dev/null | awk '{ print "version containerd", $3 }' ;; esac
case $MISSING in *:etcd-server*) /usr/bin/etcd --version 2>/dev/null | awk 'NR == 1 { print "version etcd", $3 }' ;; esac

ip -4 -o address show scope global 2>/dev/null | awk '{ sub(/\/.*/, "", $4); print "address", $4, $2 }'
ip -4 route show 2>/dev/null | awk '$1 ~ /^[0-9]/ { print "route", $1 }'
ss -Hlntup 2>/dev/null | awk '{ port = $5; sub(/.*:/, "", port); split($7, user, "\""); print "port", $1, port, user[2] }'

# A module is loaded, is a part of the kernel, or can be loaded.
has_module() { [ -e "/sys/module/$1" ] || [ -e "$2" ] || modinfo "$1" >/dev/null 2>&1; }
has_module br_netfilter /proc/sys/net/bridge || echo 'module br_netfilter'
grep -qw overlay /proc/filesystems || has_module overlay '' || echo 'module overlay'
# A container shows no modules. The link that is tried goes with its namespace.
has_module vxlan '' || unshare --net ip link add probe type vxlan id 1 dstport 4789 2>/dev/null || echo 'module vxlan'
# Listing the kernel's symbols takes longer than any other check here.
[ -z "${POLICIES:-}" ] || has_module nft_queue '' || grep -q nft_queue_eval /proc/kallsyms || echo 'optional-module nft_queue'
case $MISSING in *:wireguard-tools*)
    has_module wireguard '' || command -v wireguard-go >/dev/null || unshare --net ip link add probe type wireguard 2>/dev/null ||
        echo 'module wireguard'
    ;;
esac

[ ! -e /etc/slipway/content.json ] || echo 'foreign it is a machine of another cluster of Slipway (/etc/slipway/content.json)'
# Reads the output of `systemctl show`. One call covers all units, because systemctl is slow to start.
foreign_units() {
    awk -v RS= '
        { match($0, /Id=[^\n]*/); unit = substr($0, RSTART + 3, RLENGTH - 3) }
        /ActiveState=(active|reloading)/ { print "foreign", unit, "runs"; next }
        /UnitFileState=enabled(\n|$)/ { print "foreign", unit, "starts at the next boot" }'
}
# has_unit UNIT: whether it has a file or was started. Asking systemd about any other unit makes it search for one.
has_unit() {
    for path in /etc/systemd/*/"$1" /run/systemd/*/"$1" /lib/systemd/*/"$1" /usr/lib/systemd/*/"$1" /usr/local/lib/systemd/*/"$1" \
        "/run/systemd/units/invocation:$1"; do
        if [ -e "$path" ] || [ -L "$path" ]; then return 0; fi
    done
    return 1
}
set --
for name in kubelet k3s k3s-agent rke2-server rke2-agent k0scontroller k0sworker etcd docker containerd crio \
    snap.microk8s.daemon-kubelite snap.docker.dockerd snap.etcd.etcd snap.k8s.kubelet; do
    if has_unit "$name.service"; then set -- "$@" "$name.service"; fi
done
[ $# = 0 ] || systemctl show --property=Id,ActiveState,UnitFileState "$@" 2>/dev/null | foreign_units
[ -z "$(processes_in kubepods)" ] || echo 'foreign pods run on it'
# With an old address on the bridge, no pod would get one.
for link in cni0 slipway0; do
    [ ! -e "/sys/class/net/$link" ] || echo "foreign the network link $link exists (ip link delete $link)"
done
# Prints a file that is a sign of another cluster. What an owner keeps beside a node's files stays when the host is given back, and must
# not keep it from joining again.
cluster_file() {
    case $1 in
    */etc/kubernetes) set -- "$1/" '(' -name '*.conf' -o -name '*kubeconfig' -o -name 'ca.*' -o -path '*/manifests/*' ')' ;;
    */net.d) find "$1/" -type f ! -name '.*' ! -name '*.lock' -exec grep -L podman {} + 2>/dev/null; return ;;
    */kubelet) set -- "$1/" '(' -path '*/pki/*' -o -path '*/pods/*' -o -name '*_state' -o -name 'config.*' -o -name 'kube*' ')' ;;
    */etcd) set -- "$1/" -path '*/member/*' ;;
    */containerd) set -- "$1/" -path '*/io.containerd.*' ;;
    esac
    find "$@" -type f ! -name '.*' -print -quit 2>/dev/null
}
grep -ls podman /etc/cni/net.d/* | sed 's|.*/|podman-network |'
set -- /etc/kubernetes /var/lib/kubelet /var/lib/etcd /var/lib/containerd /etc/cni/net.d
for folder; do
    [ ! -e "$folder" ] || [ -z "$(cluster_file "$folder")" ] || echo "foreign $folder holds files"
done
realpath -m "$@" | awk '
    NR == FNR { folders[$0 "/"]; next }
    { for (folder in folders) if (index($5, folder) == 1) print "foreign something is mounted at", $5 }' - /proc/self/mountinfo

# With br_netfilter the firewall also judges what crosses these.
[ -e /proc/sys/net/bridge ] || find /sys/class/net/*/brif -maxdepth 0 ! -empty 2>/dev/null | awk -F / '{ print "bridge", $5 }'

# Pods get the name servers of this file, and a loopback address would be their own.
resolver=/run/systemd/resolve/resolv.conf
[ -e $resolver ] || resolver=/etc/resolv.conf
awk '$1 == "nameserver" { all++; if ($2 ~ /^127\./ || $2 == "::1") own++ } END { if (all && own == all) print "resolver", FILENAME }' \
    $resolver 2>/dev/null
grep -qsE '^[[:space:]]*nameserver[[:space:]]+([0-9]+[.]|[0-9a-fA-F]*:)' $resolver || echo "no-resolver $resolver"

# What iptables accepts, a table of nftables still drops: by a chain's policy, or by a rule for all packets. Reads `nft list ruleset`.
dropping_tables() {
    awk '
        $1 == "table" { table = $2 " " $3 }
        $1 == "chain" { hooked = 0; ofIptables = table ~ /^ip (filter|mangle|security)$/ && $2 ~ /^[A-Z]+$/ }
        /hook (forward|input) / { hooked = !ofIptables && table ~ /^(ip|inet) / && table != "inet firewalld" }
        hooked && /policy drop/ { drops[table] }
        hooked {
            rule = $0
            gsub(/counter packets [0-9]+ bytes [0-9]+|log( prefix "[^"]*")?( level [a-z]+)?( flags [a-z]+)?/, "", rule)
            if (rule ~ /^[ \t]*(drop|reject)/) drops[table]
        }
        /"slipway0"/ { tunnel[table] }
        /"cni(0|\*)"/ { bridge[table] }
        END { for (table in drops) if (!(table in tunnel) || !(table in bridge)) print "firewall nftables", table }'
}
nft list ruleset 2>/dev/null | dropping_tables

# firewalld has one set of settings for now, and one for after its next reload. A link without a zone is in the default one.
firewalld_trusts_pods() {
    for link in cni0 slipway0; do
        [ "$(firewall-cmd "$@" --get-zone-of-interface=$link 2>/dev/null || firewall-cmd --get-default-zone)" = trusted ] || return 1
    done
}
if has_unit firewalld.service && systemctl is-active --quiet firewalld.service 2>/dev/null; then
    if firewalld_trusts_pods; then
        firewalld_trusts_pods --permanent || echo firewalld-forgets
    else
        echo 'firewall firewalld'
    fi
    # Before version 2 it empties the tables of iptables although its own rules are not there. Direct rules are there.
    if firewall-cmd --version | grep -q '^[01]\.' || grep -qs '^FirewallBackend=iptables' /etc/firewalld/firewalld.conf ||
        grep -qsE '<(rule|chain|passthrough) ' /etc/firewalld/direct.xml; then
        echo firewalld-flushes
    fi
elif has_unit firewalld.service && [ "$(systemctl is-enabled firewalld.service 2>/dev/null)" = enabled ]; then
    echo firewalld-stopped
fi

# iptables cannot list a table of its own name that has rules of nft, so nobody could take a node's rules out again.
iptables-save 2>&1 | sed -n "s/^# Table .\(.*\)' is incompatible.*/unreadable-table \1/p"
# Rules that were saved while an earlier cluster ran come back at the next boot.
iptables-save -t mangle 2>/dev/null | sed -n 's/^:\(SLIPWAY-\(PORTS\|TUNNEL\|PODS\)\) .*/old-chain \1/p'
if grep -qsE '^\s*flush ruleset' /etc/nftables.conf && systemctl is-active --quiet nftables.service 2>/dev/null; then echo flushes; fi
