#!/bin/bash
# Leads this worker's 127.0.0.1:6443, which systemd hands over, to one ready API server, and ends when that is not ready any more:
# the next connection starts it again. Environment: PEERS, a file with a line `RANGE ADDRESS ROLE` for each host.
set -u
pki=/etc/kubernetes/pki

# A status line each second, over one connection: a handshake for each question would cost more than all else that an idle worker does.
# Every API server's certificate has the name `kubernetes`.
statuses() {
    while printf 'GET /readyz HTTP/1.1\r\nHost: kubernetes\r\n\r\n' && sleep 1; do :; done |
        socat - "OPENSSL:$1:6443,cafile=$pki/ca.crt,cert=$pki/kube-proxy.crt,key=$pki/kube-proxy.key,commonname=kubernetes" |
        grep --line-buffered --only-matching 'HTTP/1.1 [0-9]*'
}

# Returns after two bad answers in a row, or three seconds without any.
watch() {
    local status misses=0
    while ((misses < 2)) && read -r -t 3 _ status; do
        if [[ $status == 200 ]]; then misses=0; else misses=$((misses + 1)); fi
    done
}

is_ready() {
    curl --silent --fail --noproxy '*' --connect-timeout 1 --max-time 3 --output /dev/null --cacert $pki/ca.crt \
        --cert $pki/kube-proxy.crt --key $pki/kube-proxy.key "https://$1:6443/readyz"
}

proxy=/usr/lib/systemd/systemd-socket-proxyd
[[ -x $proxy ]] || proxy=/lib/systemd/systemd-socket-proxyd

# It never ends while none is ready: systemd closes a socket whose service ends too often. By chance, workers spread over all servers.
while :; do
    for server in $(awk '$3 == "control-plane" { print $2 }' "$PEERS" | shuf); do
        is_ready "$server" || continue
        echo "leading to $server"
        {
            watch < <(statuses "$server")
            echo "$server is not ready any more"
            kill $$
        } 3<&- &
        exec $proxy --connections-max=4096 "$server:6443"
    done
    sleep 0.5
done
