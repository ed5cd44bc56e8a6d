#!/bin/sh
# Lets a pod that only runs the pause image answer connections, by starting a listener in its network namespace. The listener ends with
# the pod. Then it runs SCRIPT in that namespace.
# Environment: POD, the pod's address; PORT; REPLY, the text to answer with, or empty for no listener; SCRIPT.
set -u
for namespace in /run/netns/cni-* ''; do
    nsenter --net="$namespace" ip -4 -o address show 2>/dev/null | grep -qF " $POD/" && break
done
if [ -z "$namespace" ]; then
    echo "no network namespace has the address $POD" >&2
    exit 1
fi
[ -n "$REPLY" ] || exec nsenter --net="$namespace" sh -c "$SCRIPT"
# shellcheck disable=SC2016 # a script for another shell
setsid sh -c '
    nsenter --net="$0" timeout 180 socat "TCP4-LISTEN:$1,fork,reuseaddr" "SYSTEM:echo $2" &
    while [ -e "$0" ] && kill -0 $!; do sleep 0.3; done
    kill $!' "$namespace" "$PORT" "$REPLY" </dev/null >/dev/null 2>&1 &
exec nsenter --net="$namespace" sh -c "$SCRIPT"
