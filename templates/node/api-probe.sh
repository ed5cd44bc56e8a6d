#!/bin/sh
# Asks each second whether this machine's own API server is ready, its etcd included, and keeps the answer in FILE: 0 if it is, else 1.
# Usage: slipway-api-probe AUTHORITY CERTIFICATE KEY URL FILE.
#
# A dead API server is found out at once, and one that misses its etcd after the two seconds that it gives it. One that only is slow
# has twice the time. One curl asks many times: its start and its handshake take far more than a question does.
while :; do
    curl --silent --output /dev/null --write-out '%{stderr}%{http_code}\n' --rate 1/s --max-time 4 \
        --cacert "$1" --cert "$2" --key "$3" "$4#[1-600]" 2>&1
    # Without a reader the last answer would stay for ever: the script has to end.
    echo || exit
    sleep 1
done | while read -r status; do
    [ -n "$status" ] || continue
    # The file is never empty, which would count as 0.
    if [ "$status" = 200 ]; then echo 0; else echo 1; fi 1<>"$5"
done
