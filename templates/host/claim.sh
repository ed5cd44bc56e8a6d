#!/bin/sh
# Makes this host a machine of a cluster: the receipt, then the originals, then the packages. Each part is done once, so a run that was
# killed goes on. Ends with 77, and prints the receipt, where the host is somebody else's.
# Environment: RECEIPT; TAGS, those of the cluster's network; MISSING, a script that names the programs that the host lacks;
# ENCRYPTION, not empty if the tunnel needs a key, whose public half is printed; CLEANER, the script that cleans the host.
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
put_mark "$CLEANER"
rm -f "$kept/stopped"

install_missing

# The private key never leaves the host.
if [ -n "${ENCRYPTION:-}" ]; then
    [ -s "$kept/wireguard.key" ] || put "$kept/wireguard.key" 600 "$(wg genkey)"
    public=$(wg pubkey <"$kept/wireguard.key")
    put "$kept/wireguard.pub" 644 "$public"
    echo "wireguard-key $public"
fi
