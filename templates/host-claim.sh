#!/bin/sh
# Makes this host a machine of a cluster: the receipt, then the originals, then the packages. Each part is done once, so a run that was
# killed goes on. Ends with 77, and prints the receipt, where the host is somebody else's.
# Environment: RECEIPT; TAGS, those of the cluster's network; MISSING, a script that names the programs that the host lacks.
lock
if [ -e "$receipt" ] && ! is_ours; then
    cat "$receipt"
    exit 77
fi
[ -e "$receipt" ] || put "$receipt" 644 "$RECEIPT"

if [ ! -d "$before" ]; then
    rm -rf "$kept"
    mkdir -m 700 "$kept"
    mkdir -p "$before.new/files"
    for path in $PATHS; do
        if [ -e "$path" ] || [ -L "$path" ]; then cp -a --parents "$path" "$before.new/files"; fi
        # Of a link only the link is kept, so what it leads to is never deleted.
        if [ -L "$path" ] && [ -d "$path" ]; then find "$path/" -mindepth 1 -maxdepth 1; fi
    done >"$before.new/linked"
    for folder in $PARENTS; do [ -e "$folder" ] || echo "$folder"; done >"$before.new/parents"
    kernel_settings >"$before.new/settings"
    mount_points >"$before.new/mounts"
    for family in iptables ip6tables; do firewall "$family" >"$before.new/$family"; done
    nft_tables >"$before.new/tables"
    snapshot >"$before.new/snapshot"
    sync -f "$kept"
    mv "$before.new" "$before"
    sync "$kept"
fi
put "$kept/tags.json" 600 "$TAGS"
rm -f "$kept/stopped"

# unattended-upgrades, which Ubuntu has, limits the delay of a shutdown in a file that counts after kubelet's. Kubelet would then give up
# ending pods in order. The link leads nowhere until kubelet has written its file.
if [ -e /usr/lib/systemd/logind.conf.d/unattended-upgrades-logind-maxdelay.conf ]; then
    mkdir -p /etc/systemd/logind.conf.d
    ln -sfT 99-kubelet.conf /etc/systemd/logind.conf.d/zz-slipway.conf
fi

# Waits while somebody else, as the daily upgrade, has one of apt's locks: apt's own timeout is only for that of dpkg. Nothing that apt
# starts is to inherit our lock.
patient_apt() {
    until said=$(apt-get "$@" 9<&- </dev/null 2>&1); do
        if [ "$pauses" = 0 ] || ! echo "$said" | grep -q 'Could not get lock'; then
            echo "$said" >&2
            return 1
        fi
        pauses=$((pauses - 1))
        sleep 3
    done
}
pauses=150

export DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l
# An earlier claim may have lost its power in the middle. Where somebody else has dpkg's lock, apt waits for it below.
if [ -e "$before/packages" ]; then dpkg --configure -a 9<&- </dev/null >&2 || :; fi
packages=$(sh -c "$MISSING" | cut -d ' ' -f 2 | sort -u)
[ -n "$packages" ] || exit 0
echo "$packages" >>"$before/packages"
sync "$before/packages"
# One stale archive fails the update, and the others may have all that is needed.
patient_apt update -qq || :
# shellcheck disable=SC2086 # a list
patient_apt install -qq --yes --no-install-recommends --no-remove $packages
