#!/bin/sh
# Runs the spec's setup script, and prints the end of its output if it fails. Environment: SCRIPT, and LIMIT in seconds.
log=/run/slipway/setup.log
(umask 077 && mkdir -p "${log%/*}" && : >>"$log")
if [ "$(head -c 2 "$SCRIPT")" = '#!' ]; then set -- "$SCRIPT"; else set -- bash -e "$SCRIPT"; fi
cd / || exit
umask 022
echo "--- slipway: $(date -u)" >>"$log"
# An interrupted run's script may still be running. If it has been corrected since, it is stopped. Otherwise this one waits for it.
running=/run/slipway/setup.pid
sum=$(sha256sum <"$SCRIPT" | cut -c 1-64)
if ! flock --nonblock "$log" true && read -r pid old <"$running" && [ "$old" != "$sum" ]; then kill "$pid"; fi
# The output goes to a file, so that a daemon can't hold the connection open.
# shellcheck disable=SC2016,SC2094 # a script for another shell, and flock only locks the log
flock --close "$log" sh -c 'echo "$$ $1" >"$0" && shift && exec "$@"' "$running" "$sum" \
    timeout --kill-after=10 "$LIMIT" "$@" </dev/null >>"$log" 2>&1
status=$?
[ $status = 0 ] || tac "$log" | sed '/^--- slipway: /Q' | head -n 15 | tac
exit $status
