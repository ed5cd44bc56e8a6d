#!/bin/sh
# Holds the address of the cluster's API, unless another control plane node does or could do it better.
# Usage: slipway-api-address hold|release. Environment: MACHINE_ADDRESS, API_ADDRESS, VRRP_ID, PROBE.
#
# The control plane nodes agree by VRRP, version 3, over multicast: none of them has to know the others, so their number can
# change without a word to the rest. All have one priority, and none takes the address from a holder of the same. One whose API
# server is not ready has less: it loses the address to one that is ready, and keeps it where there is none, as where it is alone.
set -eu
link=
for _ in 1 2 3 4 5 6 7 8 9 10; do
    link=$(ip -o -4 address show | while read -r _ name _ address _; do
        if [ "${address%/*}" = "$MACHINE_ADDRESS" ]; then echo "$name" && break; fi
    done)
    if [ -n "$link" ]; then break; fi
    sleep 1
done
if [ -z "$link" ]; then
    echo "no link of this machine has its address $MACHINE_ADDRESS" >&2
    exit 1
fi
# What one that was killed has left.
ip address del "$API_ADDRESS/32" dev "$link" 2>/dev/null || true
case $1 in
hold) ;;
release) exit 0 ;;
*)
    echo "usage: slipway-api-address hold|release" >&2
    exit 64
    ;;
esac
run=/run/slipway/api-address
mkdir -p "$run"
echo 1 >"$run/unready"
# Without its check this service starts again: the last answer would stay for ever.
{
    $PROBE "$run/unready" || true
    kill $$
} &
cat >"$run/keepalived.conf" <<CONF
global_defs {
  router_id $MACHINE_ADDRESS
  vrrp_version 3
  vrrp_garp_master_delay 1
}
track_file unready {
  file $run/unready
}
vrrp_instance api {
  state BACKUP
  interface $link
  mcast_src_ip $MACHINE_ADDRESS
  virtual_router_id $VRRP_ID
  priority 100
  advert_int 0.2
  virtual_ipaddress {
    $API_ADDRESS/32 dev $link
  }
  track_file {
    unready weight -50
  }
}
CONF
exec keepalived --dont-fork --log-console --vrrp --use-file "$run/keepalived.conf" --pid "$run/pid" --vrrp_pid "$run/vrrp.pid"
