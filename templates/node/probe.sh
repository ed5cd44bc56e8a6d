#!/bin/sh
# Tests whether this machine works as a node, and prints one line per result. It changes nothing lasting. The tests run concurrently,
# and retry before they report a failure. An empty variable skips its test.
#   SOURCE       the pod bridge's address, so that packets are routed like those of pods
#   POD_PREFIX   the prefix length of the pod range. With it, Services are tested from a network namespace on the bridge
#   PEERS        NAME,BRIDGE[,POD...] for each machine to ping
#   BURST        the number of pings with which each peer is tested for lost packets
#   HOST_PORTS   ADDRESS,PORT,POD_ADDRESS,POD_PORT for each port that this machine forwards to a pod
#   API_SERVICE  the address of the kubernetes Service
#   API_SERVERS  NAME,ADDRESS,PORT for each of its endpoints
#   PROXY        kube-proxy's health endpoint
#   KUBELET      kubelet's health endpoint; containerd is tested with it
#   DNS_SERVICE  the address of the DNS Service
#   DNS_PODS     the addresses of this machine's DNS pods. Both get DNS_QUERY; ROOT_QUERY goes to OUTSIDE_DNS
#   API_URL      the API's address in users' kubeconfigs
#   API_NAME     a name or address at which only the machines in CONTROL_PLANE may answer
#   FLOATING     an address that only one machine may hold
#   WATCHED      names or patterns of the units that must not keep restarting. Their drop-ins and recent starts are listed
#   UNITS        UNIT,PORT for each control plane component
#   DISKS        folders whose file systems are checked
# shellcheck disable=SC2030,SC2031 # as_pod changes variables only for its own test
set -u
export LC_ALL=C
leases=/var/lib/cni/networks/slipway

# Prints INDEX,ADDRESS for a few free pod addresses. The runtime assigns addresses in a cycle, so those halfway around it were neither
# used lately nor will be soon. Taking a lease instead would leak it if this script were killed.
spare_addresses() {
    printf '%s\n' "$leases"/* | awk -F / -v bridge="$SOURCE" -v prefix="$POD_PREFIX" \
        -v last="$(cat "$leases/last_reserved_ip.0" 2>/dev/null)" '
        function number(text, n) { split(text, n, "."); return ((n[1] * 256 + n[2]) * 256 + n[3]) * 256 + n[4] }
        function dotted(n) { return int(n / 16777216) "." int(n / 65536) % 256 "." int(n / 256) % 256 "." n % 256 }
        { leased[$NF] }
        END {
            first = number(bridge) + 1
            size = 2 ^ (32 - prefix) - 3
            start = number(last) - first
            if (start < 0 || start >= size) start = 0
            for (step = 1; step <= size && step <= 1024; step++) {
                i = (start + step) % size
                if (!(dotted(first + i) in leased)) free[count++] = i "," dotted(first + i)
            }
            if (count >= 16) for (i = 0; i < 4; i++) print free[int(count / 2) + i]
        }'
}

# Connects a new network namespace to the bridge, as the runtime does for a pod. Only descriptor 3 refers to the namespace, so the kernel
# deletes it and its link when this script ends, in whatever way.
attach_pod() {
    holder=$(unshare --net sh -c 'sleep 5 </dev/null >/dev/null 2>&1 & echo $!') || return
    command exec 3<"/proc/$holder/ns/net" || return
    for spare in $(spare_addresses); do
        # Link names are unique, so concurrent checks get different addresses. Pods may remember the hardware address of the last check.
        index=${spare%,*}
        ip link add "vethprobe$index" mtu "$bridge_mtu" type veth peer name eth0 mtu "$bridge_mtu" netns "$holder" \
            address "$(printf '0a:59:00:00:%02x:%02x' $((index / 256 % 256)) $((index % 256)))" || continue
        pod_link=vethprobe$index pod_address=${spare#*,}
        break
    done
    kill "$holder"
    [ -n "$pod_link" ] && ip link set "$pod_link" master cni0 up &&
        printf '%s\n' "address add $pod_address/$POD_PREFIX dev eth0" 'link set eth0 up' "route add default via $SOURCE" |
        nsenter --net=/proc/self/fd/3 ip -batch -
}

# as_pod FUNCTION...: makes the function's connections start in the namespace. Without one, they start at the bridge's address.
as_pod() (
    [ -z "$has_pod" ] || SOURCE='' enter='nsenter --net=/proc/self/fd/3'
    "$@"
)

answers_ping() {
    for _ in 1 2 3; do
        ping -n -q -c 1 -W 1 -I "$SOURCE" "$@" >/dev/null 2>&1 && return
    done
    return 1
}

# answers_tcp ADDRESS PORT: a refusal counts as an answer.
answers_tcp() {
    for _ in 1 2; do
        $enter timeout 2 socat -u OPEN:/dev/null "TCP4:$1:$2${SOURCE:+,bind=$SOURCE}" >/dev/null 2>&1
        [ $? = 124 ] || return 0
    done
    return 1
}

# loses_packets ADDRESS: a busy machine may miss the last replies, so one bad burst isn't enough.
loses_packets() {
    for _ in 1 2; do
        received=$(ping -n -q -c "$BURST" -i 0.002 -W 1 -I "$SOURCE" "$1" 2>/dev/null | sed -n 's/.* \([0-9]*\) received.*/\1/p')
        [ "${received:-$BURST}" -le $((BURST - BURST / 16)) ] || return 1
    done
}

connects() { socat -u OPEN:/dev/null "TCP4:$1:$2,connect-timeout=1.5" 2>/dev/null; }

# A pod that doesn't listen isn't the machine's fault.
test_host_port() { connects "$1" "$2" || ! connects "$3" "$4" || connects "$1" "$2" || echo "host-port $2"; }

test_peer() {
    name=$1 bridge=$2
    shift 2
    # The IP and ICMP headers take 28 bytes.
    if ! answers_ping -s $((mtu - 28)) "$bridge"; then
        if answers_ping "$bridge"; then echo "peer $name large-packets"; else echo "peer $name unreachable"; fi
        return
    fi
    # The bridge belongs to the machine. Only a packet to a pod is forwarded.
    result=ok target=$bridge
    for pod; do
        if answers_ping "$pod"; then
            # Nothing listens on the discard port, so the pod's programs notice nothing.
            answers_tcp "$pod" 9 && result=ok target=$pod && break
            result=no-tcp
        elif [ "$result" = ok ]; then
            result=pods
        fi
    done
    if [ "$result" = ok ] && [ -n "$BURST" ] && loses_packets "$target"; then result=lossy; fi
    echo "peer $name $result"
}

# Each link has a forwarding setting of its own. This tests the link that leads to a peer's pods.
test_uplink() {
    link=$(ip -4 route get "$2" 2>/dev/null | sed -n 's/.* dev \([^ ]*\).*/\1/p')
    ! grep -qsx 0 "/proc/sys/net/ipv4/conf/$link/forwarding" || echo "link-forwarding $link"
}

# Prints the chains that have dropped packets, except those of Kubernetes and Slipway. That is no fault, but it may explain one.
list_dropping_chains() {
    for table in raw mangle filter; do timeout 2 iptables-save -c -t "$table" 2>/dev/null; done | awk '
        { chain = "" }
        /^:/ && $2 == "DROP" && $3 !~ /^.0:/ { chain = substr($1, 2) }
        /^.[1-9][0-9]*:/ && / -j (DROP|REJECT)/ { chain = $3 }
        chain != "" && chain !~ /^(KUBE|SLIPWAY)-/ && !seen[chain]++ { print "dropping", chain }'
}

# Prints the drop-ins that others added to a unit, and whether they are among the spec's files.
list_drop_ins() {
    for path in $drop_ins; do
        case $path in
        */slipway-*.service.d/*) ;;
        */slipway-*.conf) continue ;;
        esac
        if cut -c 67- /etc/slipway/content.sha256 2>/dev/null | grep -qxF "$path"; then origin=spec; else origin=machine; fi
        echo "drop-in $path $origin"
    done
}

test_service() {
    for _ in 1 2 3; do
        $enter socat -u OPEN:/dev/null "TCP4:$API_SERVICE:443${SOURCE:+,bind=$SOURCE},connect-timeout=1.5" 2>/dev/null && return
    done
    echo "service failed"
}

# Each connection to the Service goes to a random API server, so retries hide one that can't be reached.
test_api_server() {
    if answers_tcp "$2" "$3"; then echo "api-server $1 ok"; else echo "api-server $1 failed"; fi
}

http_status() { curl --silent --insecure --noproxy '*' --max-time 5 --output /dev/null --write-out '%{http_code}' "$1"; }

test_proxy() {
    # /healthz also fails for a node that is about to be deleted, but old releases have nothing else.
    status=$(http_status "http://$PROXY/livez")
    [ "$status" != 404 ] || status=$(http_status "http://$PROXY/healthz")
    [ "$status" = 200 ] || echo "proxy failed"
}

# show_units FUNCTION UNIT...: calls the function for each unit, with `id`, `restarts`, `uptime` and `drop_ins` set. One call gets all
# the properties, because each call keeps systemd busy too.
show_units() {
    report=$1
    shift
    properties=$(systemctl show --property=Id,NRestarts,ActiveEnterTimestampMonotonic,DropInPaths -- "$@")
    IFS=. read -r now _ </proc/uptime
    id='' restarts=0 uptime=$now drop_ins=''
    while read -r line; do
        value=${line#*=}
        case $line in
        Id=*) id=$value ;;
        NRestarts=*) restarts=${value:-0} ;;
        ActiveEnterTimestampMonotonic=*) uptime=$((now - ${value:-0} / 1000000)) ;;
        DropInPaths=*) drop_ins=$value ;;
        '')
            "$report" </dev/null
            id='' restarts=0 uptime=$now drop_ins=''
            ;;
        esac
    done <<END
${properties:-Id=}

END
}

# Both daemons stay active when they hang.
test_kubelet() {
    curl --silent --noproxy '*' --max-time 8 --output /dev/null "http://$KUBELET/healthz"
    case $? in
    7) echo "down kubelet" ;;
    28) echo "hung kubelet" ;;
    esac
    show_units report_uptime kubelet
}
report_uptime() { echo "uptime $uptime"; }

test_containerd() {
    timeout 8 ctr version >/dev/null 2>&1
    [ $? != 124 ] || echo "hung containerd"
}

# query SERVER QUERY SECONDS: prints the first four bytes of the response.
query() {
    # shellcheck disable=SC2059 # the query consists of octal escapes
    printf "$2" | $enter socat -t "$3" -T "$3" - "UDP4:$1:53${SOURCE:+,bind=$SOURCE},readbytes=4" 2>/dev/null
}

# response_code SERVER QUERY: prints nothing if the server doesn't answer.
response_code() {
    for _ in 1 2 3; do
        flags=$(query "$1" "$2" 1 | od -An -tu1)
        [ -z "$flags" ] || { echo $((${flags##* } % 16)) && return; }
    done
}

# lost_queries COUNT SECONDS
lost_queries() {
    bytes=$(for _ in $(seq "$1"); do query "$DNS_SERVICE" "$DNS_QUERY" "$2" & done | wc -c)
    echo $(($1 - bytes / 4))
}

test_dns_service() {
    # A DNS pod on this bridge may remember an earlier pod with this address. A direct query corrects that.
    [ -z "$has_pod" ] || for server in $DNS_PODS; do query "$server" "$DNS_QUERY" 1 >/dev/null; done
    code=$(response_code "$DNS_SERVICE" "$DNS_QUERY")
    # Kube-proxy refuses queries for up to a second after the DNS pods are ready, and refused tries take no time.
    [ -n "$code" ] || code=$(sleep 1 && response_code "$DNS_SERVICE" "$DNS_QUERY")
    # Each query goes to a random DNS pod, so retries hide a path that is broken for only some of them.
    if [ -n "$has_pod" ] && [ "$(lost_queries 6 1)" != 0 ]; then
        lost=$(lost_queries 16 3)
        if [ "$lost" -lt 16 ]; then
            [ "$lost" -lt 3 ] || echo "lossy dns"
            code=${code:-0}
        fi
    fi
    echo "dns $DNS_SERVICE $code"
}

# Any status counts, because the API may refuse anonymous requests.
test_api_url() {
    for _ in 1 2; do
        [ "$(http_status "$API_URL/readyz")" = 000 ] || { echo "api-url ok" && return; }
    done
    echo "api-url failed"
}

# presents ADDRESS NAME: ends with 0 if the API server there has this cluster's certificate for the name, and with 60 if it has another.
presents() {
    curl --silent --noproxy '*' --connect-timeout 2 --max-time 4 --output /dev/null --cacert /etc/kubernetes/pki/ca.crt \
        --connect-to "::$1:6443" "https://$2:6443/livez"
}

# Removed hosts keep valid certificates, and may have an etcd of their own. Each certificate also names its machine.
test_api_server_at() {
    presents "$1" kubernetes || return 0
    for machine in $CONTROL_PLANE; do
        presents "$1" "$machine"
        [ $? = 60 ] || return 0
    done
    echo "foreign-api $1"
}

test_api_name() {
    for address in $(timeout 3 getent ahostsv4 "$API_NAME" | awk '!seen[$1]++ { print $1 }' | head -n 8); do
        test_api_server_at "$address" &
    done
    wait
}

# A unit keeps restarting if it did so five times in 15 minutes, and hasn't yet outlived those runs. systemd's counter has no times.
test_restarts() {
    [ "$restarts" -ge 5 ] || return 0
    # The ID is that of the message "Scheduled restart job".
    journalctl --quiet --boot --lines 5 --output short-unix MESSAGE_ID=5eb03494b6584870a536b337290809b3 "UNIT=$id" |
        awk -v now="$(date +%s)" -v line="restarting ${id%.service} $restarts" '
            NR == 1 { first = $1 }
            NR == 2 || (NR > 2 && $1 - last < shortest) { shortest = $1 - last }
            { last = $1 }
            END { if (NR == 5 && now - first < 900 && now - last < shortest + 5) print line }'
}

test_watched_units() {
    set -f
    # shellcheck disable=SC2086 # a list
    show_units report_watched $WATCHED
}
report_watched() {
    test_restarts
    list_drop_ins
    [ "$uptime" -ge 45 ] || echo "started ${id%.service}"
}

test_outside() {
    case $(response_code "$OUTSIDE_DNS" "$ROOT_QUERY") in 0 | 3) return ;; esac
    # In an air-gapped network, the machine's own resolver fails too. That isn't the cluster's fault.
    resolver=$(awk '$1 == "nameserver" && $2 !~ /:/ { print $2; exit }' "$RESOLV_CONF" 2>/dev/null)
    [ -z "$resolver" ] || [ "$(SOURCE='' enter='' response_code "$resolver" "$ROOT_QUERY")" != 0 ] || echo "outside failed"
}

test_unit() {
    status=$(http_status "https://127.0.0.1:$2/healthz")
    case $?:$status in
    *:200) health=ok ;;
    7:*) health=refused ;;
    *) health=failed ;;
    esac
    unit=$1
    show_units report_unit "$unit"
}
report_unit() { echo "unit $unit $health $restarts $uptime"; }

# with_fields FUNCTION A,B,...
with_fields() {
    IFS=,
    # shellcheck disable=SC2086 # split at the commas
    set -- "$1" $2
    unset IFS
    "$@"
}

echo "time $(date +%s)"
bridge_mtu=$(cat /sys/class/net/cni0/mtu 2>/dev/null || echo 1500)
mtu=${MTU:-$bridge_mtu}
has_pod='' pod_link='' enter=''
if [ -n "$POD_PREFIX" ] && attach_pod 2>/dev/null; then has_pod=yes; fi
for peer in $PEERS; do with_fields test_peer "$peer" & done
for server in $API_SERVERS; do as_pod with_fields test_api_server "$server" & done
for port in $HOST_PORTS; do with_fields test_host_port "$port" & done
for unit in $UNITS; do with_fields test_unit "$unit" & done
for server in $DNS_PODS; do echo "dns $server $(response_code "$server" "$DNS_QUERY")" & done
[ -z "$DNS_SERVICE" ] || as_pod test_dns_service &
[ -z "$API_SERVICE" ] || as_pod test_service &
[ -z "$API_URL" ] || test_api_url &
[ -z "$API_NAME" ] || test_api_name &
[ -z "$WATCHED" ] || test_watched_units &
[ -z "$PEERS" ] || with_fields test_uplink "${PEERS%% *}" &
[ -z "$PROXY" ] || test_proxy &
[ -z "$KUBELET" ] || test_kubelet &
[ -z "$KUBELET" ] || test_containerd &
[ -z "$OUTSIDE_DNS" ] || test_outside &

[ -z "$SOURCE" ] || [ "$(cat /proc/sys/net/ipv4/ip_forward)" = 1 ] || echo "forwarding off"
[ -z "$SOURCE" ] || [ "$(cat /proc/sys/net/bridge/bridge-nf-call-iptables 2>/dev/null)" != 0 ] || echo "bridge-filter off"
[ -z "$KUBELET" ] || grep -qsw localhost /etc/hosts || timeout 2 getent hosts localhost >/dev/null || echo "localhost unknown"
if [ -n "$FLOATING" ]; then
    if [ -n "$(ip -4 -o address show to "$FLOATING/32")" ]; then echo "floating held"; else echo "floating free"; fi
fi
set -- "$leases"/[0-9]*
[ ! -e "$1" ] || echo "addresses $#"
for folder in $DISKS; do
    [ -d "$folder" ] || continue
    if [ -w "$folder" ]; then mode=rw; else mode=ro; fi
    stat --file-system --format "disk $folder $mode %a %S %d %c" "$folder"
done
wait
[ -z "$SOURCE" ] || list_dropping_chains
# The next pod with this address has another hardware address.
[ -z "$pod_link" ] || ip neighbour del "$pod_address" dev cni0 2>/dev/null || :
