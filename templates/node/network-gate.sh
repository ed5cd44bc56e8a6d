#!/bin/sh
# Holds kubelet back after a start of the machine until packets from this machine's pod range reach the cluster's API and
# come back: first directly (bridge and route), then through the address of the kubernetes Service (proxy). Says what is
# missing when the time is over. Lets kubelet go at once when it only starts again while the machine runs, and when it
# starts for the first time ever: a new node has a startup taint until it was verified, and the proxy of some releases
# waits for the node.
# Where the user installs another network (no BRIDGE), packets of the machine itself are enough.
# Environment: BRIDGE, BRIDGE_IP, API_HOST, API_PORT, SERVICE_IP, GATE_SECONDS, GATE_PASSED, GATE_KNOWN (files).
set -u
from="${BRIDGE_IP:+the pod range ($BRIDGE_IP)}"
reaches() { socat -u OPEN:/dev/null "TCP4:$1:$2${BRIDGE_IP:+,bind=$BRIDGE_IP},connect-timeout=2" 2>/dev/null; }
pass() {
    mkdir -p "${GATE_PASSED%/*}" && : >"$GATE_PASSED"
    : >"$GATE_KNOWN"
    exit 0
}
if [ -e "$GATE_PASSED" ] || [ ! -e "$GATE_KNOWN" ]; then pass; fi
deadline=$(($(date +%s) + GATE_SECONDS))
while :; do
    if [ -n "${BRIDGE:-}" ] && [ ! -e "/sys/class/net/$BRIDGE" ]; then
        missing="the pod bridge $BRIDGE does not exist"
    elif ! reaches "$API_HOST" "$API_PORT"; then
        missing="nothing from ${from:-this machine} gets an answer from the API at $API_HOST:$API_PORT: the API is down or the pod range has no route"
    elif ! reaches "$SERVICE_IP" 443; then
        missing="the kubernetes Service at $SERVICE_IP:443 does not answer: the service proxy is not up yet"
    else
        pass
    fi
    if [ "$(date +%s)" -ge "$deadline" ]; then
        echo "kubelet is held back: $missing" >&2
        exit 1
    fi
    sleep 0.2
done
