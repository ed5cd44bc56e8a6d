#!/bin/sh
# Opens a TCP connection to each HOST:PORT of TARGETS and closes it without sending anything. Prints the targets that accept none of TRIES
# attempts.
set -u

test_target() {
    try=1
    until timeout 3 socat -u OPEN:/dev/null "TCP4:$1,connect-timeout=1.5" 2>/dev/null; do
        [ "$try" -lt "$TRIES" ] || { echo "closed $1" && return; }
        try=$((try + 1))
        sleep 0.2
    done
}

# Without it, every target would look closed.
command -v socat >/dev/null || { echo "socat isn't installed" >&2 && exit 1; }
for target in $TARGETS; do test_target "$target" & done
wait
