#!/bin/sh
# Gives this host back as it was before its claim, but for what its owner has added or changed. Prints what differs: `new THING`,
# `changed THING`, `gone THING`, `package NAME`; and `unknown` where the originals are lost.
# Every part can be repeated, and the receipt goes last. A host that is not the machine of TOKEN is left alone.
# Environment: NETWORK_UNITS; ROLE; POD_RANGE, that of this machine's pods; OTHER_NETWORK, not empty where an add-on connects the pods.
lock
is_ours || is_marked || exit 0
checksums=/etc/slipway/content.sha256
pending=/etc/slipway/changed

# Those beneath a node's folders that were not there before, the deepest first.
own_mounts() {
    # shellcheck disable=SC2086 # patterns
    mount_points | grep -vxF -f "$before/mounts" | awk -v folders="$(realpath -m $PATHS | tr '\n' ' ')" '
        BEGIN { count = split(folders, folder, " ") }
        /^\/run\/netns\/cni-/ { print; next }
        { for (i = 1; i <= count; i++) if (index($0, folder[i] "/") == 1) { print; next } }' | sort -r | while read -r point; do
        # Podman names its namespaces the same way. Those of pods have no process left.
        case $point in /run/netns/*) [ -z "$(ip netns pids "${point##*/}" 2>/dev/null)" ] || continue ;; esac
        printf '%s\n' "$point"
    done
}

# A volume that is still mounted would be deleted with the folder that it is in.
unmount() {
    own_mounts | while read -r point; do
        # The kernel writes a blank as \040.
        point=$(printf '%b' "$(printf '%s' "$point" | sed 's/\\/\\0/g')")
        timeout 20 umount "$point" 2>/dev/null || umount --lazy "$point" || :
    done
    left=$(own_mounts)
    if [ -n "$left" ]; then
        echo "these cannot be unmounted: $left" >&2
        exit 1
    fi
    # One that is still mounted is busy, and stays.
    rm -f /run/netns/cni-* 2>/dev/null || :
}

remove_links() {
    for link in /sys/class/net/cni0/brif/* cni0 slipway0; do
        [ ! -e "/sys/class/net/${link##*/}" ] || ip link delete "${link##*/}" || [ ! -e "/sys/class/net/${link##*/}" ]
    done
}

# firewall_undo BEFORE: reads what `firewall` prints, and prints the transactions that remove the node's chains and the rules that lead to
# them. Podman uses the same CNI plugins: a container's chain belongs to the network that its rule names, and the chains for host ports
# stay while another network uses them.
firewall_undo() {
    awk -v before="$1" -v range="$POD_RANGE" -v networks="slipway${OTHER_NETWORK:+|k8s-pod-network|cbr0|weave|cilium|antrea}" '
        function target(field, count,    i) {
            for (i = 4; i < count; i++) if (field[i] == "-j" || field[i] == "-g") return field[i + 1]
        }
        BEGIN { while ((getline line <before) > 0) old[line] }
        { lines[NR] = $0 }
        $2 == "-A" {
            to = target(field, split($0, field, " "))
            if (to ~ /^CNI-/ && $0 ~ ("name: [\\\\]?\"(" networks ")[\\\\]?\"")) pods[$1, to]
            else if ($3 == "CNI-HOSTPORT-DNAT") shared[$1]
        }
        END {
            for (n = 1; n <= NR; n++) {
                $0 = lines[n]
                chain = substr($2, 2)
                if ($2 !~ /^:/ || $0 in old) continue
                if (chain !~ /^(KUBE|SLIPWAY)-/ && !(($1, chain) in pods) && (chain !~ /^CNI-HOSTPORT-/ || $1 in shared)) continue
                ours[$1, chain]
                flushed[$1] = flushed[$1] "-F " chain "\n"
                deleted[$1] = deleted[$1] "-X " chain "\n"
                tables[$1]
            }
            for (n = 1; n <= NR; n++) {
                $0 = lines[n]
                if ($2 != "-A" || ($1, $3) in ours) continue
                isEgress = index($0, "nat -A POSTROUTING -s " range " ! -d ") == 1 && !($0 in old)
                if (!isEgress && !(($1, target(field, split($0, field, " "))) in ours)) continue
                rules[$1] = rules[$1] "-D" substr($0, length($1) + 4) "\n"
                tables[$1]
            }
            for (table in tables) printf "*%s\n%s%s%sCOMMIT\n", table, rules[table], flushed[table], deleted[table]
        }'
}

clean_firewall() {
    command -v "$1-save" >/dev/null || return 0
    # In memory: the disk may be full.
    undo=$(firewall "$1" | firewall_undo "$before/$1")
    [ -z "$undo" ] || printf '%s\n' "$undo" | "$1-restore" --noflush --wait
}

remove_cgroups() {
    systemctl stop kubepods.slice 2>/dev/null || :
    find /sys/fs/cgroup/kubepods* /sys/fs/cgroup/*/kubepods* -depth -type d -exec rmdir {} + 2>/dev/null || :
}

# is_node_data PATH: whether only a node creates this, and nothing in it is worth keeping. Keys are here, so they go even if edited.
is_node_data() {
    case $1 in
    *.slipway-new | */systemd/system/*.new | */systemd/system/*.wants/* | */slipway-keeper.conf* | */stamp-slipway-*) ;;
    */logind.conf.d/99-kubelet.conf | */logind.conf.d/zz-slipway.conf | */sysctl.d/zz-slipway.conf*) ;;
    */containerd/io.containerd.* | */containerd/tmpmounts | */containerd/containerd.sock*) ;;
    */kubelet/pods | */kubelet/plugins | */kubelet/plugins_registry | */kubelet/pod-resources | */kubelet/device-plugins) ;;
    */kubelet/pki | */kubelet/checkpoints | */kubelet/*_state | */kubelet/image_manager | */kubelet/config.json) ;;
    */kubelet/.slipway-* | */kubelet/.[0-9]*) ;;
    */var/lib/etcd/member | */var/lib/etcd/before-*[0-9]* | */var/lib/etcd/restored | */var/lib/etcd/restored.db) ;;
    */slipway/etcd-backups/[0-9]*T*.db.gz* | */slipway/etcd-backup.* | */slipway/etcd-raised*) ;;
    */var/log/pods/*_*_* | */var/log/containers/*_*_*.log | */var/lib/dockershim/sandbox) ;;
    */opt/slipway/bin | */opt/slipway/libexec | */opt/slipway/keeper* | */opt/slipway/etcd | */opt/slipway/containerd) ;;
    */opt/slipway/runc | */opt/slipway/cni-plugins | */opt/slipway/crictl | */opt/slipway/ecr-credential-provider) ;;
    */opt/slipway/images) ;;
    */cni/networks/slipway | */cni/*results/slipway-* | */cni/*results/cni-loopback-*) ;;
    */etc/kubernetes/encryption.yaml | */etc/kubernetes/pki/sa.key | */etc/kubernetes/pki/etcd/server.* | */etc/kubernetes/pki/etcd/peer.*) ;;
    */pki/apiserver.* | */pki/apiserver-*-client.* | */pki/front-proxy-client.* | */pki/kubelet-serving.* | */pki/kube-proxy.*) ;;
    */run/containerd/runc | */run/containerd/s | */run/containerd/fifo | */run/nri/nri.sock | */run/slipway/*) ;;
    *) return 1 ;;
    esac
}

# is_pod_network PATH: whether an add-on for the pod network has put this on the host, or Slipway has for such an add-on. Nothing records
# that, so the usual ones are known by name.
is_pod_network() {
    [ -n "$OTHER_NETWORK" ] && ! has_original "$1" || return 1
    case $1 in */cni/*) ;; *) return 1 ;; esac
    case ${1##*/} in
    *calico* | *canal* | *cilium* | *flannel* | *weave* | *kuberouter* | *antrea* | *multus* | k8s-pod-network* | cbr0*) ;;
    bridge | host-local | loopback | portmap) ;;
    *) cmp -s "$1" "/usr/lib/cni/${1##*/}" ;;
    esac
}

# is_shared_folder PATH: whether a node creates this folder inside one of PATHS, and others may put files into it.
is_shared_folder() {
    case $1 in
    */etc/kubernetes/pki | */etc/kubernetes/pki/etcd | */etc/kubernetes/manifests | */containerd/certs.d | */containerd/certs.d/*) ;;
    */cni/net.d | */cni/bin | */cni/networks | */cni/cache | */cni/results | */cni/cache/results) ;;
    */opt/containerd/bin | */opt/containerd/lib | */kubernetes/kubelet-plugins | */kubelet-plugins/volume | */kubelet-plugins/volume/exec) ;;
    *) return 1 ;;
    esac
}

# has_original PATH: whether the claim has kept a copy. It has none of what is behind a link.
has_original() {
    [ -e "$before/files$1" ] || [ -L "$before/files$1" ] || return 1
    [ "$(realpath -m "$before/files${1%/*}")" = "$(realpath "$before/files")${1%/*}" ]
}

is_original() { has_original "$1" && diff -qr --no-dereference "$before/files$1" "$1" >/dev/null 2>&1; }

# is_listed PATH FILE: whether it is a line of the file. The file is usually empty, which saves starting a program for each path.
is_listed() { [ -s "$2" ] && grep -qsxF -- "$1" "$2"; }

# delivery_of PATH: prints `intact`, `edited`, or nothing for a file that Slipway hasn't delivered.
delivery_of() {
    if is_listed "$1" "$pending"; then echo intact && return; fi
    sum=$(FILE=$1 awk 'substr($0, 67) == ENVIRON["FILE"] { print $1 }' "$checksums" 2>/dev/null) || :
    [ -n "$sum" ] || return 0
    if [ ! -L "$1" ] && [ "$sum  -" = "$(sha256sum <"$1")" ]; then echo intact; else echo edited; fi
}

# is_node_file PATH: whether Slipway has delivered this file, and its owner hasn't made it their own.
is_node_file() {
    case $(delivery_of "$1"):$1 in
    intact:* | edited:*.key | edited:*.crt | edited:*.kubeconfig) ;;
    edited:*) return 1 ;;
    # The network's units are no part of a delivery.
    :*/systemd/system/slipway-*) ;;
    # Without the record of deliveries, the names have to do.
    :*/systemd/system/* | :*/etc/kubernetes/*.kubeconfig | :*/etc/kubernetes/pki/*.key | :*/10-slipway.conflist) [ ! -e "$checksums" ] ;;
    *) return 1 ;;
    esac
}

# clean_folder FOLDER: removes the node's entries, and the folder if that leaves it empty and it wasn't there before.
clean_folder() {
    for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do clean "$entry"; done
    has_original "$1" || is_listed "$1" "$before/linked" || rmdir "$1" 2>/dev/null || :
}

# clean PATH: removes it if it is the node's. Anything else stays, and is named unless it is as it was at the claim.
clean() {
    [ -e "$1" ] || [ -L "$1" ] || return 0
    if [ -d "$1" ] && is_shared_folder "$1"; then
        clean_folder "$1"
    elif [ "${1##*/}" = lost+found ] || is_listed "$1" "$before/linked" || is_original "$1"; then
        return 0
    elif is_node_data "$1" || is_pod_network "$1" || is_node_file "$1"; then
        # A mount point can only be emptied.
        rm -rf --one-file-system "$1" 2>/dev/null || mountpoint -q "$1" || rm -rf --one-file-system "$1"
    elif has_original "$1" || [ -n "$(delivery_of "$1")" ]; then
        printf 'changed file %s\n' "$1"
        if has_original "$1" && [ -n "$(delivery_of "$1")" ]; then
            cp -aT --remove-destination "$before/files$1" "$1.before-slipway"
            printf 'new file %s\n' "$1.before-slipway"
        fi
    else
        printf 'new file %s\n' "$1"
    fi
}

# restore_missing PATH: puts back the originals that are gone, each file in one step, and the modes of folders.
restore_missing() {
    find "$before/files$1" -printf "%y $1/%P\n" | while read -r kind path; do
        path=${path%/}
        if [ "$kind" = d ]; then
            [ -L "$path" ] || [ -e "$path" ] || mkdir -p "$path"
            [ ! -L "$path" ] && [ -d "$path" ] || continue
            chown --reference="$before/files$path" "$path"
            chmod --reference="$before/files$path" "$path"
        elif [ ! -e "$path" ] && [ ! -L "$path" ] && [ -d "${path%/*}/" ]; then
            cp -aT --remove-destination "$before/files$path" "$path.slipway-new"
            mv -fT "$path.slipway-new" "$path"
        fi
    done
}

# Namespaces of containerd, other than Kubernetes', that hold images or containers. Docker's image store is one.
foreign_namespaces() {
    for namespace in $(timeout 10 ctr --connect-timeout 2s namespaces list --quiet 2>/dev/null); do
        [ "$namespace" != k8s.io ] || continue
        for kind in images containers; do
            if [ -n "$(timeout 10 ctr --namespace "$namespace" "$kind" list --quiet 2>/dev/null)" ]; then
                echo "$namespace"
                break
            fi
        done
    done
}

# A file from the spec that the owner has edited since stays, with its original beside it.
restore_user_files() {
    recorded_paths | while read -r path; do
        original=$(record_of "$path")/original
        if [ -e "$path" ] && [ "$(delivery_of "$path")" = edited ] && ! diff -q --no-dereference "$original" "$path" >/dev/null 2>&1; then
            printf 'changed file %s\n' "$path"
            [ -e "$original" ] || [ -L "$original" ] || continue
            cp -aT --remove-destination "$original" "$path.before-slipway"
            printf 'new file %s\n' "$path.before-slipway"
        else
            restore_original "$path"
        fi
    done
}

restore_files() {
    restore_user_files
    for path in $PATHS; do
        case $path in
        # Nothing in /run outlasts a boot.
        /run/*) if [ -L "$path" ] && [ -d "$path" ] || mountpoint -q "$path"; then clean_folder "$path"; else rm -rf --one-file-system "$path"; fi ;;
        *) if [ -d "$path" ]; then clean_folder "$path"; else clean "$path"; fi ;;
        esac
    done
    (
        cd "$before/files"
        for path in $(set -f && for pattern in $PATHS; do echo ".$pattern"; done); do
            if [ -e "$path" ] || [ -L "$path" ]; then restore_missing "${path#.}"; fi
        done
    )
    while read -r folder; do rmdir "$folder" 2>/dev/null || :; done <"$before/parents"
}

# What the owner has configured since the claim counts before what was there then.
restore_settings() {
    sysctl=/usr/lib/systemd/systemd-sysctl
    [ -x $sysctl ] || sysctl=/lib/systemd/systemd-sysctl
    {
        cat "$before/settings"
        # The module stays loaded, and would go on showing the owner's bridges to the firewall.
        grep -q '^net/bridge/' "$before/settings" || printf 'net/bridge/bridge-nf-call-%s 0\n' iptables ip6tables arptables
    } | while read -r name value; do
        [ -e "/proc/sys/$name" ] && [ "$(cat "/proc/sys/$name")" != "$value" ] || continue
        # These follow ip_forward, which has come first.
        case $name in */forwarding) [ "$value" = 1 ] || [ "$(cat /proc/sys/net/ipv4/ip_forward)" = 0 ] || continue ;; esac
        echo "$value" >"/proc/sys/$name" || :
        $sysctl --prefix="/$name" 2>/dev/null || :
    done
}

differences() {
    if [ -e "$before/unknown" ]; then echo unknown && return; fi
    snapshot >"$kept/after"
    # A module that was loaded brings settings, and a link has its own.
    comm -13 "$before/snapshot" "$kept/after" | awk 'NR == FNR { known[$1]; next } $1 != "setting" || $2 in known { print "new", $0 }' \
        "$before/settings" -
    comm -23 "$before/snapshot" "$kept/after" | awk '$1 != "setting" { print "gone", $0 }'
    [ -z "$(ls /var/lib/slipway/volumes 2>/dev/null)" ] || echo 'new volumes with their data in /var/lib/slipway/volumes'
    [ ! -e "$before/packages" ] || sort -u "$before/packages" | sed 's/^/package /'
}

# Somebody has removed the originals of a host that is a node. What is the node's own can go all the same.
if [ ! -d "$before" ] && [ ! -d "$before.old" ] && [ -d /opt/slipway/libexec ]; then
    mkdir -p "$before.new/files"
    for name in unknown linked parents mounts iptables ip6tables tables; do : >"$before.new/$name"; done
    kernel_settings >"$before.new/settings"
    snapshot >"$before.new/snapshot"
    mv "$before.new" "$before"
fi

# Without the originals nothing was changed yet, or all is back already.
if [ -d "$before" ]; then
    if systemctl is-active --quiet docker.service; then
        echo "Docker was installed after the claim, and runs its containers in the containerd that is about to be removed: stop it" >&2
        exit 77
    fi
    if systemctl is-active --quiet containerd.service && foreign=$(foreign_namespaces | xargs) && [ -n "$foreign" ]; then
        echo "containerd is about to be removed, and has images or containers in the namespaces $foreign:" \
            "save what you need, and empty them with ctr --namespace" >&2
        exit 77
    fi
    stop_node
    # shellcheck disable=SC2086 # a list
    switch_off $NETWORK_UNITS
    unmount
    remove_links
    for family in iptables ip6tables; do clean_firewall "$family"; done
    nft_tables | grep -vxF -f "$before/tables" | while read -r _ family table; do nft delete table "$family" "$table"; done
    remove_cgroups
    # In memory: the disk may be full until the files are gone.
    left=$(restore_files)
    restore_settings
    if [ "$ROLE" = control-plane ] && ! grep -qx 'user etcd' "$before/snapshot" && getent passwd etcd >/dev/null; then userdel etcd; fi
    systemctl daemon-reload
    { [ -z "$left" ] || printf '%s\n' "$left"; differences; } >"$kept/report"
    sync
    mv "$before" "$before.old"
    sync "$kept"
fi
# Until here a repeated run needs the record of deliveries.
[ ! -d "$before.old" ] || rm -rf /etc/slipway/content.* /etc/slipway/changed /etc/slipway/originals /etc/slipway/etcd-* /etc/slipway/recovery* /etc/slipway/proxy.env*
[ ! -e "$kept/report" ] || awk '!seen[$0]++' "$kept/report"
rm -rf "$kept"
rm -f "$receipt" "$receipt.new" "$cleaner" "$cleaner.new"
rmdir /etc/slipway 2>/dev/null || :
sync /etc
