#!/bin/sh
# Prints whose this host is, a line for each fact. Changes nothing. It is cheap, as every look at a cluster runs it on every host.
say() { if [ -e "$2" ] && read -r line <"$2"; then printf '%s %s\n' "$1" "$line"; fi; }
say receipt "$receipt"
say mark "$kept/mark"
[ ! -x "$cleaner" ] || echo "cleaner $(sha256sum <"$cleaner" | cut -d ' ' -f 1)"
say tags "$kept/tags.json"
say peers "$kept/digest"
# Environment: OWN_FILES and OWN_UNITS, those that come with a table of peers.
if [ -e "$kept/digest" ]; then
    echo installed
    [ -x /usr/sbin/keepalived ] || command -v keepalived >/dev/null || echo "lacks keepalived"
    # shellcheck disable=SC2086 # a list
    sha256sum $OWN_FILES 2>/dev/null | sed 's/^/checksum /'
    for path in $OWN_FILES; do [ ! -x "$path" ] || echo "executable $path"; done
    # shellcheck disable=SC2086 # a list
    { systemctl show --property=Id,ActiveState $OWN_UNITS 2>/dev/null || :; echo; } |
        awk -F = 'NF { unit[$1] = $2; next } { print unit["Id"], unit["ActiveState"]; split("", unit) }' |
        while read -r unit state; do
            # The links decide what starts at boot. Systemd's own answer is cached until its next reload.
            boot=static
            ! grep -qs '^WantedBy=' "/etc/systemd/system/$unit" || boot=disabled
            for link in /etc/systemd/system/*.wants/"$unit"; do [ ! -L "$link" ] || boot=enabled; done
            [ -z "$unit" ] || echo "unit $unit $state $boot"
        done
fi
say wireguard-key "$kept/wireguard.pub"
# The control plane's tables have the keys of hosts that don't respond.
if [ -e "$kept/wireguard.pub" ] && grep -qsF '"role":"control-plane"' "$receipt"; then
    awk 'NF == 4 { print "peer-key", $1, $2, $4 }' "$kept/peers" 2>/dev/null || :
fi
say machine-id /etc/machine-id
[ ! -e "$kept/stopped" ] || echo stopped
echo "processor $(uname -m)"
ip -4 -o address show scope global 2>/dev/null | awk '{ sub(/\/.*/, "", $4); print "address", $4, (/ dynamic / ? "dynamic" : "static") }'
