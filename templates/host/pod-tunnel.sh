#!/bin/sh
# Connects this host's pods with those of the others, from the table on its disk: no API is needed, so it works after any reboot.
# Running it again repairs what others have removed. Environment: PEERS, a file with a line `RANGE ADDRESS ROLE` for each host; ADDRESS and
# RANGE, this host's own; POD_CIDR; TUNNEL_ID, TUNNEL_PORT, TUNNEL_MTU; TUNNEL_KEY, the file of the private key if the tunnel is WireGuard.
# Each line of the table then ends with the host's public key. METRICS_PORTS, if the cluster may scrape any, separated by commas.
set -eu
link=slipway0

# Hardening tools turn these off again. Writing ip_forward resets other settings, so it is written only if it differs.
for setting in /proc/sys/net/ipv4/ip_forward /proc/sys/net/bridge/bridge-nf-call-iptables; do
    [ ! -e $setting ] || [ "$(cat $setting)" = 1 ] || echo 1 >$setting
done

# VXLAN has no login, so its port is closed first. The table mangle comes before whatever the host's own firewall accepts. Pods would be
# masqueraded as their host, so they may not send to that port either; and the host routes no neighbour to pods, but for Services.
# The table filter only lets pods' packets past the host's own firewall.
iptables-restore --noflush --wait <<RULES
*mangle
:SLIPWAY-TUNNEL - [0:0]
:SLIPWAY-PODS - [0:0]
$(awk '{ print "-A SLIPWAY-TUNNEL -s", $2, "-j RETURN" }' "$PEERS")
-A SLIPWAY-TUNNEL -j DROP
-A SLIPWAY-PODS -i cni0 -p udp --dport $TUNNEL_PORT ! -d $POD_CIDR -j DROP
-A SLIPWAY-PODS -i cni0 -j RETURN
-A SLIPWAY-PODS -i $link -j RETURN
-A SLIPWAY-PODS -d $POD_CIDR -m conntrack ! --ctstate RELATED,ESTABLISHED,DNAT -j DROP
COMMIT
*filter
:SLIPWAY-INPUT - [0:0]
:SLIPWAY-FORWARD - [0:0]
$(for from in cni0 $link; do
    echo "-A SLIPWAY-INPUT -i $from -p tcp -m multiport --dports 6443,10250 -j ACCEPT"
    echo "-A SLIPWAY-INPUT -i $from -p icmp -j ACCEPT"
    echo "-A SLIPWAY-INPUT -i $from -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
    echo "-A SLIPWAY-FORWARD -i $from -j ACCEPT"
    echo "-A SLIPWAY-FORWARD -o $from -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT"
done)
$([ -z "${METRICS_PORTS:-}" ] || { printf -- '-i %s\n' cni0 $link && awk '{ print "-s", $2 }' "$PEERS"; } |
    sed "s/.*/-A SLIPWAY-INPUT & -p tcp -m multiport --dports $METRICS_PORTS -j ACCEPT/")
COMMIT
RULES

# jump TABLE CHAIN RULE...
jump() {
    table=$1
    shift
    iptables --wait -t "$table" -C "$@" 2>/dev/null || iptables --wait -t "$table" -I "$@"
}
jump mangle INPUT -p udp --dport "$TUNNEL_PORT" -j SLIPWAY-TUNNEL
jump mangle FORWARD -j SLIPWAY-PODS
jump filter INPUT -j SLIPWAY-INPUT
jump filter FORWARD -j SLIPWAY-FORWARD
# The same rule as kubelet's start adds: a reload of the host's firewall removes it while kubelet runs on.
set -- POSTROUTING -s "$RANGE" ! -d "$POD_CIDR" -j MASQUERADE --random-fully
iptables --wait -t nat -C "$@" 2>/dev/null || iptables --wait -t nat -A "$@"

# A hardware address follows from the range, so that no host has to learn another's.
# shellcheck disable=SC2016 # for awk
peer='{ base = $1; sub(/\/.*/, "", base); split(base, n, "."); mac = sprintf("0a:58:%02x:%02x:%02x:%02x", n[1], n[2], n[3], n[4]) }'

create_wireguard_link() {
    ! ip link add $link type wireguard || return 0
    # Some virtual servers run on a kernel without WireGuard. The program exits when its link is deleted.
    program=$(command -v wireguard-go)
    systemd-run --quiet --collect --unit slipway-wireguard "$program" --foreground $link
    for _ in $(seq 100); do
        ! wg show $link >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    return 1
}

if [ -n "${TUNNEL_KEY:-}" ]; then
    [ -e "/sys/class/net/$link" ] || create_wireguard_link
    key=$(cat "$TUNNEL_KEY")
    # syncconf leaves the sessions of unchanged peers alone.
    {
        printf '[Interface]\nPrivateKey = %s\nListenPort = %s\n' "$key" "$TUNNEL_PORT"
        awk -v own="$RANGE" -v port="$TUNNEL_PORT" '$1 != own && NF == 4 {
            printf "[Peer]\nPublicKey = %s\nAllowedIPs = %s\nEndpoint = %s:%s\n", $4, $1, $2, port
        }' "$PEERS"
    } | wg syncconf $link /dev/stdin
elif [ ! -e "/sys/class/net/$link" ]; then
    # Without an outer checksum, which some cards get wrong; the inner packet has its own.
    ip link add $link address "$(echo "$RANGE" | awk "$peer { print mac }")" type vxlan id "$TUNNEL_ID" local "$ADDRESS" \
        dstport "$TUNNEL_PORT" nolearning noudpcsum
fi
ip link set $link mtu "$TUNNEL_MTU" up
# What the host itself sends to pods has this address, so the answer comes back through the tunnel.
ip address replace "${RANGE%/*}/32" dev $link

if [ -n "${TUNNEL_KEY:-}" ]; then
    awk -v own="$RANGE" -v link=$link '$1 != own { print "route replace", $1, "dev", link }' "$PEERS" | ip -batch -
else
    awk -v own="$RANGE" -v link=$link "$peer"' $1 != own { print "fdb replace", mac, "dst", $2, "dev", link }' "$PEERS" | bridge -batch -
    awk -v own="$RANGE" -v link=$link "$peer"' $1 != own {
        print "neigh replace", base, "lladdr", mac, "nud permanent dev", link
        print "route replace", $1, "via", base, "dev", link, "onlink"
    }' "$PEERS" | ip -batch -
fi

# Hosts that have left.
ip -4 route show dev $link | awk 'NR == FNR { known[$1]; next } '"$peer"' !($1 in known) { print $1, base, mac }' "$PEERS" - |
    while read -r range base mac; do
        bridge fdb del "$mac" dev $link 2>/dev/null || :
        ip neigh del "$base" dev $link 2>/dev/null || :
        ip route del "$range" dev $link
    done
