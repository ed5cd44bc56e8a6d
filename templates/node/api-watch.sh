#!/bin/sh
# Restarts this machine's API server when it is not live, or when its etcd is gone: it would go on taking connections and answer none.
# Usage: slipway-api-watch AUTHORITY CERTIFICATE KEY URL. Environment: ETCDCTL, the command that reaches this machine's etcd member;
# RESTARTS, a file that counts restarts.
#
# Restarts make a bad hour worse where they do not help. So an etcd that is slow or has no quorum is no reason; of several control plane
# nodes one restarts at a time, which etcd decides; and after each restart it takes twice as much for the next, until an hour went well.
#
# Where etcd does not run at all nothing can become worse. The API server then ends before the kubelets that are connected to it count as
# lost, and its port stays closed until etcd is back: that is all that the load balancers of a cloud go by.
set -eu
pause=10 enough=12 well=0 failures=0
count=$(cat "$RESTARTS" 2>/dev/null || echo 0)

show() { systemctl show --property="$2" --value "$1"; }
etcdctl() { sh -c "$ETCDCTL \"\$@\"" etcdctl "$@"; }

# Whether etcd runs, and not only for a moment between two failures.
has_etcd() {
    [ "$(show etcd.service ActiveState)" = active ] || return 1
    [ $(($(cut -d . -f 1 /proc/uptime) - $(show etcd.service ActiveEnterTimestampMonotonic) / 1000000)) -ge 60 ]
}

# Whether no other control plane node has restarted its API server within ten minutes. From then on none may but this one.
may_restart() {
    turn=slipway/api-restart
    [ -z "$(etcdctl get --print-value-only "$turn")" ] || return 1
    lease=$(etcdctl lease grant 600 | sed -n 's/^lease \([0-9a-f]*\) granted.*/\1/p')
    [ -n "$lease" ] || return 1
    printf 'create("%s") = "0"\n\nput --lease=%s %s taken\n\n\n' "$turn" "$lease" "$turn" | etcdctl txn | grep -qx SUCCESS
}

while sleep "$pause"; do
    # One that starts or stops is looked after by systemd.
    if [ "$(show kube-apiserver.service SubState)" != running ]; then
        failures=0
        continue
    fi
    needed=$enough
    if ! has_etcd; then
        reason='its etcd is gone'
        [ "$(show etcd.service ActiveState)" = active ] || needed=3
    elif ! curl --silent --fail --output /dev/null --max-time 15 --cacert "$1" --cert "$2" --key "$3" "$4"; then
        reason='it is not live'
    else
        failures=0 well=$((well + 1))
        if [ "$well" -ge 360 ]; then
            count=0
            rm -f "$RESTARTS"
        fi
        continue
    fi
    failures=$((failures + 1)) well=0
    [ "$failures" -ge $((needed << count)) ] || continue
    if [ "$reason" = 'it is not live' ] && ! may_restart; then continue; fi
    echo "restarting the API server: $reason" >&2
    failures=0
    [ "$count" -ge 5 ] || count=$((count + 1))
    mkdir -p "${RESTARTS%/*}"
    echo "$count" >"$RESTARTS"
    # This script starts again with it.
    systemctl restart --no-block kube-apiserver.service
done
