#!/bin/sh
# Upgrades the machine's packages. Follows node-apt.sh. It removes no package, and keeps configuration files that were changed.
# Environment: WANTED, words of the form NAME=VERSION. Exits with 3 if one of these packages is older afterwards.
set -eu
export LC_ALL=C
# If another program has dpkg's lock, apt waits for it below.
dpkg --force-confdef --force-confold --configure -a </dev/null || :
# An unreachable archive matters only if a wanted package is in it. The option puts apt's reason into the log.
run_apt update -qq -o APT::Update::Error-Mode=any || :
run_apt upgrade -q --yes --with-new-pkgs -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold

# uses_system_libraries PROCESS: containers have their own. A sandboxed service has its own mount namespace too, but its cgroup tells.
uses_system_libraries() {
    [ "$(readlink "$1/ns/mnt")" != "$(readlink /proc/1/ns/mnt)" ] || return 0
    grep -qsE '^[0-9]+:[^:]*:/system[.]slice/([^/]+[.]slice/)*[^/]+[.]service(/udev)?$' "$1/cgroup" && ! grep -qs ':/kubepods' "$1/cgroup"
}

# Programs keep the old code of a replaced library until they restart.
grep -lsE ' /(usr/)?lib[^ ]*[.]so[^ ]* [(]deleted[)]$' /proc/[0-9]*/maps | while read -r maps; do
    if uses_system_libraries "${maps%/maps}"; then : >>/run/reboot-required; fi
done

pending=
for package in $WANTED; do
    installed=$(dpkg-query --show --showformat='${Version}\n' "${package%%=*}" 2>/dev/null | head -n 1)
    # A package that was removed in the meantime needs no upgrade.
    [ -z "$installed" ] || dpkg --compare-versions "$installed" ge "${package#*=}" || pending="$pending ${package%%=*}"
done
if [ -n "$pending" ]; then
    printf '%s\n' "${apt_output-}" | tail -n 5
    echo "Not upgraded:$pending"
    exit 3
fi
