#!/bin/sh
# Closes the cluster's ports to everyone but its hosts and pods. Usage: slipway-firewall apply|watch|remove
# Environment: MEMBERS, a file with one address per line; PORTS, separated by commas; API_SOURCES, the ranges that may reach 6443;
# POD_CIDR; POD_LINKS, the links that pods' packets arrive on, where + matches any.
#
# The rules are in the table mangle, which comes before the owner's own filter. They only ever drop, so they open nothing.
set -eu
chain=SLIPWAY-PORTS
families=iptables
[ ! -e /proc/net/if_inet6 ] || families="$families ip6tables"

rules() {
    echo '*mangle'
    echo ":$chain - [0:0]"
    echo "-A $chain -p tcp -m multiport ! --dports $PORTS -j RETURN"
    echo "-A $chain -i lo -j RETURN"
    # An outgoing connection may have one of these numbers as its local port.
    echo "-A $chain -m conntrack --ctdir REPLY -j RETURN"
    # The cluster itself uses only IPv4.
    if [ "$1" = iptables ]; then
        for link in $POD_LINKS; do echo "-A $chain -i $link -s $POD_CIDR -j RETURN"; done
        while read -r source; do echo "-A $chain -s $source -j RETURN"; done <"$MEMBERS"
        for source in $API_SOURCES; do echo "-A $chain -s $source -p tcp --dport 6443 -j RETURN"; done
    fi
    echo "-A $chain -j DROP"
    # The jump goes first, because an earlier rule could accept everything.
    "$1" --wait -t mangle -S INPUT | sed -n "s/^-A \(INPUT -p tcp -j $chain\)$/-D \1/p"
    echo "-I INPUT -p tcp -j $chain"
    echo COMMIT
}

apply() {
    for family in $families; do
        text=$(rules "$family")
        printf '%s\n' "$text" | "$family-restore" --noflush --wait
    done
}

# Prints this script's rules, and the first rule of INPUT.
current_rules() {
    for family in $families; do
        "$family" --wait -t mangle -S 2>/dev/null | awk -v chain=$chain '/^-A INPUT / && !seen++ || index($0, chain)'
    done
}

# A reload of the owner's firewall may remove the rules, or bring back a saved copy with an old list of hosts.
watch() {
    while :; do
        apply
        expected=$(current_rules)
        # If something else changed the rules just now, they aren't worth keeping.
        ! printf '%s\n' "$expected" | grep -qv $chain || expected=unknown
        while sleep 2 && [ "$(current_rules)" = "$expected" ]; do :; done
    done
}

remove() {
    for family in $families; do
        "$family" --wait -t mangle -S $chain >/dev/null 2>&1 || continue
        while "$family" --wait -t mangle -D INPUT -p tcp -j $chain 2>/dev/null; do :; done
        "$family" --wait -t mangle -F $chain
        "$family" --wait -t mangle -X $chain
    done
}

case ${1:-} in
apply | watch | remove) "$1" ;;
*) echo 'Usage: slipway-firewall apply|watch|remove' >&2 && exit 64 ;;
esac
