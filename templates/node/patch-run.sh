#!/bin/sh
# Starts the upgrade in a unit of its own, so that a lost connection can't interrupt dpkg, or reports on the one that has started.
# Output: `running`; or `ended STATUS`, followed by the end of the log.
# Environment: UPGRADE, the script; FRESH, not empty to ignore the result of an upgrade that ended earlier.
set -eu
folder=/run/slipway-patch
if systemctl is-active --quiet slipway-patch.service; then
    echo running
elif [ -z "$FRESH" ] && [ -d $folder ]; then
    echo "ended $(cat $folder/status 2>/dev/null || echo killed)"
    tail -n 15 $folder/log
    rm -rf $folder
else
    rm -rf $folder
    mkdir -m 700 $folder
    : >$folder/log
    printf '%s\n' "$UPGRADE" >$folder/upgrade
    # A unit doesn't inherit the login's proxy. The values may hold passwords, so they go through this folder and not through arguments.
    : >$folder/main
    for name in http_proxy https_proxy ftp_proxy all_proxy no_proxy HTTP_PROXY HTTPS_PROXY FTP_PROXY ALL_PROXY NO_PROXY; do
        if printenv $name >$folder/$name; then echo "export $name=\"\$(cat $folder/$name)\"" >>$folder/main; fi
    done
    printf '%s\n' "sh $folder/upgrade >$folder/log 2>&1" "echo \$? >$folder/status" >>$folder/main
    systemd-run --quiet --collect --unit slipway-patch --description 'Package upgrade by Slipway' /bin/sh $folder/main
    echo running
fi
