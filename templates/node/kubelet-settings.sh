#!/bin/sh
# Writes the settings that only this machine knows into a drop-in for kubelet's --config-dir. Usage: slipway-kubelet-settings FOLDER.
# Environment: CGROUP_ROOT, and SYSTEM_RESERVED as `cpu=6,memory=14Gi`. Both may be empty.
set -eu
umask 077
mkdir -p "$1"
{
    echo 'apiVersion: kubelet.config.k8s.io/v1beta1'
    echo 'kind: KubeletConfiguration'
    [ -z "${CGROUP_ROOT:-}" ] || echo "cgroupRoot: \"$CGROUP_ROOT\""
    if [ -n "${SYSTEM_RESERVED:-}" ]; then
        echo 'systemReserved:'
        echo "$SYSTEM_RESERVED" | tr , '\n' | sed 's/^\([^=]*\)=\(.*\)$/  \1: "\2"/'
    fi
} >"$1/machine.new"
mv -f "$1/machine.new" "$1/10-machine.conf"
