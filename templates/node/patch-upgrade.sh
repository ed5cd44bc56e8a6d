#!/bin/sh
# Upgrades the machine's packages. Follows node-apt.sh. It removes no package, and keeps configuration files that were changed.
set -eu
export LC_ALL=C
# If another program has dpkg's lock, apt waits for it below.
dpkg --force-confdef --force-confold --configure -a </dev/null || :
# The preview has reported an unreachable archive. The others may still have upgrades.
run_apt update -qq || :
run_apt upgrade -q --yes --with-new-pkgs -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold

# Programs keep the old code of a replaced library until they restart. Those of containers have their own libraries.
grep -lsE ' /(usr/)?lib[^ ]*[.]so[^ ]* [(]deleted[)]$' /proc/[0-9]*/maps | while read -r maps; do
    if [ "$(readlink "${maps%/maps}/ns/mnt")" = "$(readlink /proc/1/ns/mnt)" ]; then : >>/run/reboot-required; fi
done
