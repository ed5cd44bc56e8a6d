#!/bin/sh
# The start of the script with which a host's owner cleans it without Slipway. It comes between common.sh and release.sh.
# Environment: OWNER, a description of the machine that the host is.
if [ "$*" != --yes ]; then
    cat <<HELP
Usage: slipway-clean-host --yes

This host is $OWNER.

With --yes, this stops Kubernetes and its pods without a drain, deletes the cluster's keys and etcd's data, and restores the host's
original configuration. Volumes stay. If the cluster still uses this host, remove it from the spec instead.
HELP
    case $* in '' | -h | --help) exit 0 ;; *) exit 64 ;; esac
fi
if [ "$(id -u)" != 0 ]; then
    echo 'slipway-clean-host: run this as root' >&2
    exit 77
fi
if ! is_ours && ! is_marked; then
    echo "slipway-clean-host: this host is no longer $OWNER, so it was left unchanged" >&2
    exit 77
fi
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8
export PATH LC_ALL
# A lost connection must not leave the host half cleaned.
trap '' HUP
echo 'Cleaning. Anything that is listed below has changed since Slipway claimed the host, and stays.'
