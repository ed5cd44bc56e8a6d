#!/bin/sh
# Receives a volume from volume-send.sh, which is at the other end of standard input and output. Environment: FOLDER, ADDRESS, PORT.
# The sender gets a key for one pass, with which it can connect to the port. If it can't, the data comes on standard input.
set -eu
umask 077
work=/run/slipway-volumes/receiver@$ADDRESS
# The receiver of a run that has lost its connection may still have the port and the folder. All of its processes have this descriptor.
find /proc/[0-9]*/fd/5 -maxdepth 0 -lname "$work/running" 2>/dev/null | cut -d / -f 3 | xargs -r kill -KILL 2>/dev/null || :
mkdir -p "$work"
exec 5>"$work/running"
flock --wait 60 5
listener=
# Waits for the listener, because the next pass needs its port. It is stopped first, so that it starts no more children.
# If socat gets SIGTERM while it closes a TLS connection, it can spin forever.
stop_listening() {
    [ -z "$listener" ] || { kill -STOP "$listener"; pkill -KILL -P "$listener"; kill -KILL "$listener"; wait "$listener"; } 2>/dev/null || :
    listener=
}
trap 'stop_listening; rm -r "$work"' EXIT
trap 'exit 143' TERM PIPE
export FOLDER work

cat >"$work/rsyncd.conf" <<'END'
log file = /dev/null
reverse lookup = no
[volume]
path = .
use chroot = yes
munge symlinks = no
numeric ids = yes
uid = 0
gid = 0
read only = no
write only = yes
END
# The sender runs other people's code, so rsync is confined to the folder, on a mount where a device file opens no device.
cat >"$work/receive" <<'END'
exec flock --wait 60 "$FOLDER" unshare --mount sh -ec '
    mount --rbind "$FOLDER" "$FOLDER"
    mount -o remount,bind,nodev,noexec "$FOLDER"
    cd "$FOLDER"
    exec rsync --server --daemon --config="$work/rsyncd.conf" .'
END

if openssl req -x509 -newkey ed25519 -nodes -days 1 -subj /CN=volume -keyout - >"$work/identity" 2>/dev/null; then
    socat -b 262144 "OPENSSL-LISTEN:$PORT,bind=$ADDRESS,reuseaddr,fork,max-children=8,cert=$work/identity,cafile=$work/identity,verify=1" \
        "EXEC:sh $work/receive" >/dev/null 2>&1 &
    listener=$!
fi
base64 -w 0 "$work/identity" && echo
read -r route
status=0
if [ "$route" = direct ]; then
    # The input ends with the sender, which also reports this side's errors.
    read -r _ || :
    stop_listening
else
    stop_listening
    sh "$work/receive" || status=$?
fi
flock --wait 60 "$FOLDER" sync -f "$FOLDER"
# Status 24 means that the sender's file was deleted meanwhile.
[ "$status" = 24 ] || exit "$status"
