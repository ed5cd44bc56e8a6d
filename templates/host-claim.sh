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

export DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l
# An earlier claim may have lost its power in the middle. Where somebody else has dpkg's lock, apt waits for it below.
if [ -e "$before/packages" ]; then dpkg --configure -a 9<&- </dev/null >&2 || :; fi
packages=$(sh -c "$MISSING" | cut -d ' ' -f 2 | sort -u)
[ -n "$packages" ] || exit 0
echo "$packages" >>"$before/packages"
sync "$before/packages"
# One stale archive fails the update, and the others may have all that is needed. Nothing that apt starts is to inherit the lock.
apt-get update -qq 9<&- </dev/null >&2 || :
# shellcheck disable=SC2086 # a list
apt-get install -qq --yes --no-install-recommends --no-remove -o DPkg::Lock::Timeout=180 $packages 9<&- </dev/null >&2
