#!/bin/sh
# Tests whether this machine works as a node, and prints one line per result. It changes nothing. The tests run concurrently, and retry
# before they report a failure. An empty variable skips its test.
#   SOURCE       the pod bridge's address, so that packets take the same path as those of pods
#   PEERS        NAME,BRIDGE[,POD...] for each machine to ping
#   API_SERVICE  the address of the kubernetes Service
#   PROXY        kube-proxy's health endpoint
#   KUBELET      kubelet's health endpoint; containerd is tested with it
#   DNS_SERVERS  addresses to send DNS_QUERY to; ROOT_QUERY goes to OUTSIDE_DNS
#   UNITS        UNIT,PORT for each control plane component
#   DISKS        folders whose file systems are checked
set -u
export LC_ALL=C

answers_ping() {
    for _ in 1 2 3; do
        ping -n -q -c 1 -W 1 -I "$SOURCE" "$@" >/dev/null 2>&1 && return
    done
    return 1
}

test_peer() {
    name=$1 bridge=$2
    shift 2
    # The IP and ICMP headers take 28 bytes.
    if ! answers_ping -s $((mtu - 28)) "$bridge"; then
        if answers_ping "$bridge"; then echo "peer $name large-packets"; else echo "peer $name unreachable"; fi
        return
    fi
    # The bridge belongs to the machine. Only a packet to a pod is forwarded.
    result=ok
    for pod; do
        answers_ping "$pod" && result=ok && break
        result=pods
    done
    echo "peer $name $result"
}

test_service() {
    for _ in 1 2 3; do
        socat -u OPEN:/dev/null "TCP4:$API_SERVICE:443${SOURCE:+,bind=$SOURCE},connect-timeout=1.5" 2>/dev/null && return
    done
    echo "service failed"
}

http_status() { curl --silent --insecure --noproxy '*' --max-time 5 --output /dev/null --write-out '%{http_code}' "$1"; }

test_proxy() {
    # /healthz also fails for a node that is about to be deleted, but old releases have nothing else.
    status=$(http_status "http://$PROXY/livez")
    [ "$status" != 404 ] || status=$(http_status "http://$PROXY/healthz")
    [ "$status" = 200 ] || echo "proxy failed"
}

unit_uptime() {
    started=$(systemctl show --value --property=ActiveEnterTimestampMonotonic "$1")
    echo $(($(cut -d . -f 1 /proc/uptime) - ${started:-0} / 1000000))
}

# Both daemons stay active when they hang. Only a timeout counts, because other checks report a daemon that is down.
test_kubelet() {
    curl --silent --noproxy '*' --max-time 8 --output /dev/null "http://$KUBELET/healthz"
    [ $? != 28 ] || echo "hung kubelet"
    echo "uptime $(unit_uptime kubelet)"
}

test_containerd() {
    timeout 8 ctr version >/dev/null 2>&1
    [ $? != 124 ] || echo "hung containerd"
}

# response_code SERVER QUERY: prints nothing if the server doesn't answer.
response_code() {
    for _ in 1 2 3; do
        # shellcheck disable=SC2059 # the query consists of octal escapes
        flags=$(printf "$2" | socat -t 1 -T 1 - "UDP4:$1:53${SOURCE:+,bind=$SOURCE},readbytes=4" 2>/dev/null | od -An -tu1)
        [ -z "$flags" ] || { echo $((${flags##* } % 16)) && return; }
    done
}

test_outside() {
    case $(response_code "$OUTSIDE_DNS" "$ROOT_QUERY") in 0 | 3) return ;; esac
    # In an air-gapped network, the machine's own resolver fails too. That isn't the cluster's fault.
    resolver=$(awk '$1 == "nameserver" && $2 !~ /:/ { print $2; exit }' "$RESOLV_CONF" 2>/dev/null)
    [ -z "$resolver" ] || [ "$(SOURCE='' response_code "$resolver" "$ROOT_QUERY")" != 0 ] || echo "outside failed"
}

test_unit() {
    status=$(http_status "https://127.0.0.1:$2/healthz")
    case $?:$status in
    *:200) health=ok ;;
    7:*) health=refused ;;
    *) health=failed ;;
    esac
    restarts=$(systemctl show --value --property=NRestarts "$1")
    echo "unit $1 $health ${restarts:-0} $(unit_uptime "$1")"
}

# with_fields FUNCTION A,B,...
with_fields() {
    IFS=,
    # shellcheck disable=SC2086 # split at the commas
    set -- "$1" $2
    unset IFS
    "$@"
}

echo "time $(date +%s)"
mtu=$(cat /sys/class/net/cni0/mtu 2>/dev/null || echo 1500)
[ -z "$MTU" ] || mtu=$MTU
for peer in $PEERS; do with_fields test_peer "$peer" & done
for unit in $UNITS; do with_fields test_unit "$unit" & done
for server in $DNS_SERVERS; do echo "dns $server $(response_code "$server" "$DNS_QUERY")" & done
[ -z "$API_SERVICE" ] || test_service &
[ -z "$PROXY" ] || test_proxy &
[ -z "$KUBELET" ] || test_kubelet &
[ -z "$KUBELET" ] || test_containerd &
[ -z "$OUTSIDE_DNS" ] || test_outside &

[ -z "$SOURCE" ] || [ "$(cat /proc/sys/net/ipv4/ip_forward)" = 1 ] || echo "forwarding off"
set -- /var/lib/cni/networks/slipway/[0-9]*
[ ! -e "$1" ] || echo "addresses $#"
for folder in $DISKS; do
    [ -d "$folder" ] || continue
    if [ -w "$folder" ]; then mode=rw; else mode=ro; fi
    stat --file-system --format "disk $folder $mode %a %S %d %c" "$folder"
done
wait
