#!/bin/sh
# Goes before each script that Slipway runs on a host that it borrows. Environment: TOKEN, that of the machine that the host is taken for;
# UNITS, those of a node.
set -eu
umask 022
cd /
receipt=/etc/slipway/host.json
kept=/var/lib/slipway-host
cleaner=/usr/local/sbin/slipway-clean-host

# The script of a run that was killed may still be at work. A lock on a folder that every host has leaves no file behind.
lock() {
    exec 9</etc
    flock 9
}

is_ours() { grep -qsF "\"token\":\"$TOKEN\"" "$receipt"; }

# The mark is beside the node's data, and tells that the data is there even if the claim file is gone.
is_marked() { [ ! -e "$receipt" ] && grep -qsxF -- "$TOKEN" "$kept/mark"; }

# Ends with 77 where the host is no longer the machine that the caller means.
lock_ours() {
    lock
    is_ours && return
    echo 'its receipt is gone, or is of another machine' >&2
    exit 77
}

# put PATH MODE TEXT: replaces a file whole, and durably. Adds its path to `changed` if it differed.
changed=
put() {
    if printf '%s\n' "$3" | cmp -s - "$1"; then
        [ "$2" != 755 ] || [ -x "$1" ] || chmod "$2" "$1"
        return 0
    fi
    mkdir -p "${1%/*}"
    printf '%s\n' "$3" >"$1.new"
    chmod "$2" "$1.new"
    sync "$1.new"
    mv -fT "$1.new" "$1"
    sync "${1%/*}"
    changed="$changed $1"
}

# put_mark SCRIPT: marks the disk, and installs the script with which the owner can clean the host.
put_mark() {
    put "$cleaner" 755 "$1"
    put "$kept/mark" 644 "$TOKEN"
}

mount_points() { cut -d ' ' -f 5 /proc/self/mountinfo; }

# processes_in PATTERN: those of the cgroups that match.
processes_in() { grep -lsE "^[0-9]+:[^:]*:/($1)" /proc/[0-9]*/cgroup | cut -d / -f 3; }

# end_processes PATTERN SECONDS: asks them to end, and kills those that take longer.
end_processes() {
    signal=TERM turns=0
    while pids=$(processes_in "$1") && [ -n "$pids" ]; do
        # shellcheck disable=SC2086 # a list
        if [ "$turns" = 0 ] || [ "$signal" = KILL ]; then kill -s "$signal" $pids 2>/dev/null || :; fi
        turns=$((turns + 1))
        [ "$turns" -lt $(($2 * 5)) ] || signal=KILL
        if [ "$turns" -gt $(($2 * 5 + 150)) ]; then
            echo "these processes do not end: $pids" >&2
            return 1
        fi
        sleep 0.2
    done
}

# switch_off UNIT...: stops those that Slipway has put there, also for the next boot.
switch_off() {
    for unit; do
        shift
        [ ! -e "/etc/systemd/system/$unit" ] || set -- "$@" "$unit"
    done
    [ $# -gt 0 ] || return 0
    systemctl disable --quiet --no-reload "$@"
    systemctl stop "$@"
    systemctl reset-failed "$@" 2>/dev/null || :
}

# Containers outlive kubelet and containerd. They end first, while their network and their logs still work.
stop_node() {
    switch_off kubelet.service
    end_processes kubepods 20
    # shellcheck disable=SC2086 # a list
    switch_off $UNITS
    end_processes 'system.slice/containerd.service' 0
    rm -f /run/slipway/network-gate-passed
}
