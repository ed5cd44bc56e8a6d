#!/bin/sh
# Gives this host back as it was before its claim, and prints what differs all the same: `new THING`, `gone THING`, `package NAME`.
# Every part can be repeated, and the receipt goes last. A host that is not the machine of TOKEN is left alone.
# Environment: NETWORK_UNITS; ROLE; POD_RANGE, that of this machine's pods.
lock
is_ours || exit 0

# Those beneath a node's folders that were not there before, the deepest first.
own_mounts() {
    # shellcheck disable=SC2086 # patterns
    mount_points | grep -vxF -f "$before/mounts" | awk -v folders="$(realpath -m $PATHS | tr '\n' ' ')" '
        BEGIN { count = split(folders, folder, " ") }
        /^\/run\/netns\/cni-/ { print; next }
        { for (i = 1; i <= count; i++) if (index($0, folder[i] "/") == 1) { print; next } }' | sort -r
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
    rm -f /run/netns/cni-*
}

remove_links() {
    for link in /sys/class/net/cni0/brif/* cni0 slipway0; do
        [ ! -e "/sys/class/net/${link##*/}" ] || ip link delete "${link##*/}" || [ ! -e "/sys/class/net/${link##*/}" ]
    done
}

# clean_firewall FAMILY: removes the chains that a node has added, and the rules that lead to them, in one transaction for each table.
clean_firewall() {
    command -v "$1-save" >/dev/null || return 0
    # In memory: the disk may be full.
    undo=$(firewall "$1" | awk -v before="$before/$1" -v range="$POD_RANGE" '
        BEGIN { while ((getline line <before) > 0) old[line] }
        $2 ~ /^:(KUBE|CNI|SLIPWAY)-/ && !($0 in old) {
            chain = substr($2, 2)
            ours[$1, chain]
            flushed[$1] = flushed[$1] "-F " chain "\n"
            deleted[$1] = deleted[$1] "-X " chain "\n"
            tables[$1]
        }
        $2 == "-A" && !(($1, $3) in ours) {
            doomed = index($0, "nat -A POSTROUTING -s " range " ! -d ") == 1 && !($0 in old)
            for (i = 4; i < NF; i++) if (($i == "-j" || $i == "-g") && ($1, $(i + 1)) in ours) doomed = 1
            if (!doomed) next
            rules[$1] = rules[$1] "-D" substr($0, length($1) + 4) "\n"
            tables[$1]
        }
        END { for (table in tables) printf "*%s\n%s%s%sCOMMIT\n", table, rules[table], flushed[table], deleted[table] }')
    [ -z "$undo" ] || printf '%s\n' "$undo" | "$1-restore" --noflush --wait
}

remove_cgroups() {
    systemctl stop kubepods.slice 2>/dev/null || :
    find /sys/fs/cgroup/kubepods* /sys/fs/cgroup/*/kubepods* -depth -type d -exec rmdir {} + 2>/dev/null || :
}

# is_node_entry FOLDER NAME: whether a node's programs create an entry of this name in that folder.
is_node_entry() {
    case $1/$2 in
    */containerd/io.containerd.* | */containerd/tmpmounts | */containerd/containerd.sock* | /run/containerd/runc | /run/containerd/s) ;;
    */kubelet/pods | */kubelet/plugins | */kubelet/plugins_registry | */kubelet/pod-resources | */kubelet/device-plugins) ;;
    */kubelet/pki | */kubelet/checkpoints | */kubelet/*_state | */kubelet/image_manager | */kubelet/config.json | */kubelet/.slipway-*) ;;
    */etcd/member | /var/lib/cni/networks | /var/lib/cni/results | /var/log/pods/*_*_* | /var/log/containers/*_*_*.log) ;;
    /opt/slipway/bin* | /opt/slipway/libexec | /opt/slipway/keeper* | /etc/kubernetes/* | /var/lib/slipway/etcd-*/*.db*) ;;
    *) return 1 ;;
    esac
}

# clean_disk FOLDER: for a folder that its owner has put on another disk, which may hold their own files, too. Names what it leaves.
clean_disk() {
    find "$1/" -mindepth 1 -maxdepth 1 ! -name lost+found | grep -vxF -f "$before/linked" | while IFS= read -r entry; do
        if is_node_entry "$1" "${entry##*/}"; then rm -rf --one-file-system "$entry"; else echo "new file $entry"; fi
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

restore_files() {
    for path in $PATHS; do
        if [ -d "$path" ] && { [ -L "$path" ] || mountpoint -q "$path"; }; then
            clean_disk "$path"
        else
            rm -rf --one-file-system "$path"
        fi
    done
    (
        cd "$before/files"
        for path in $(set -f && for pattern in $PATHS; do echo ".$pattern"; done); do
            if [ -d "$path" ] && [ ! -L "$path" ]; then
                cp -a "$path/." "${path#.}/"
            elif [ -e "$path" ] || [ -L "$path" ]; then
                cp -aT --remove-destination "$path" "${path#.}"
            fi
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
    snapshot >"$kept/after"
    # A module that was loaded brings settings, and a link has its own.
    comm -13 "$before/snapshot" "$kept/after" | awk 'NR == FNR { known[$1]; next } $1 != "setting" || $2 in known { print "new", $0 }' \
        "$before/settings" -
    comm -23 "$before/snapshot" "$kept/after" | awk '$1 != "setting" { print "gone", $0 }'
    [ ! -e "$before/packages" ] || sort -u "$before/packages" | sed 's/^/package /'
}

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
    restore_files
    restore_settings
    if [ "$ROLE" = control-plane ] && ! grep -qx 'user etcd' "$before/snapshot" && getent passwd etcd >/dev/null; then userdel etcd; fi
    systemctl daemon-reload
    rm -rf /etc/slipway/content.* /etc/slipway/changed /etc/slipway/etcd-* /etc/slipway/recovery*
    differences
    sync
    mv "$before" "$before.old"
    sync "$kept"
fi
rm -rf "$kept"
rm -f "$receipt" "$receipt.new"
rmdir /etc/slipway 2>/dev/null || :
sync /etc
