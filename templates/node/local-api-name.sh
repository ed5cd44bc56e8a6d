#!/bin/sh
# Resolves the load balancer's name, the argument, to this machine's own API server. A load balancer drops a connection that it routes back
# to its source, so pods on the host's network couldn't rely on that name here. They get a copy of this file.
# It runs before each start of kubelet, because cloud-init may rewrite the file at boot. Only tests set SYSTEM_ROOT.
set -eu
hosts=${SYSTEM_ROOT:-}/etc/hosts
grep -qxF "127.0.0.1 $1" "$hosts" || printf '\n127.0.0.1 %s\n' "$1" >>"$hosts"
