#!/bin/sh
# Serves an etcd snapshot through a throwaway API server until standard input ends, and then removes every trace of both. The kernel closes
# that input when Slipway dies, however it dies.
#
# Usage: sh -c 'eval "$SCRIPT"' drill API_SERVER_FLAG...
# Input: ARCHIVE_SIZE bytes of a tar archive with the credentials, then SNAPSHOT_SIZE bytes of the snapshot, which may be compressed.
# Environment: SCRIPT is this text. ETCD, ETCDUTL and APISERVER are programs.
# Exit status: 3 if the snapshot is damaged, 4 if a server exits, and any other for a problem of this computer.
set -eu
umask 077
# shellcheck disable=SC3045 # dash and bash both have it
ulimit -c 0

# A file system in a private mount namespace vanishes with its last process, even if this script is killed too.
if [ -z "${HAS_NAMESPACE:-}" ]; then
    for options in --mount '--mount --map-root-user'; do
        # shellcheck disable=SC2086,SC2016 # the options are words, and the new shell expands the script
        if unshare $options mount -t tmpfs tmpfs /tmp 2>/dev/null; then
            exec env HAS_NAMESPACE=yes unshare $options sh -c 'eval "$SCRIPT"' drill "$@"
        fi
    done
fi

# Without a namespace, a power failure leaves the folder. A running drill locks its folder at once, before it writes there.
find "${TMPDIR:-/tmp}/" -maxdepth 1 -name 'slipway-drill-*' -type d -uid "$(id -u)" \( ! -empty -o -mmin +1 \) \
    -exec flock --nonblock {} rm -rf {} \; 2>/dev/null || :

folder=
children=
# shellcheck disable=SC2317,SC2329 # the trap calls it
clean_up() {
    set +e
    trap '' HUP INT PIPE TERM USR1
    # shellcheck disable=SC2086 # a list of numbers
    kill -KILL $children 2>/dev/null
    wait
    [ -z "${HAS_NAMESPACE:-}" ] || umount --lazy "$folder" 2>/dev/null
    rm -rf "$folder"
}
trap clean_up EXIT
trap 'exit 1' HUP INT PIPE TERM USR1

folder=$(mktemp -d "$(realpath "${TMPDIR:-/tmp}")/slipway-drill-XXXXXXXX")
exec 4<"$folder"
flock 4
[ -z "${HAS_NAMESPACE:-}" ] || mount -t tmpfs -o mode=700 tmpfs "$folder"
cd "$folder"

# Starts a program that the kernel kills if this script dies: start LOG PROGRAM ARGUMENT...
start() {
    log=$1
    shift
    setpriv --pdeathsig KILL "$@" >>"$log" 2>&1 4<&- &
    child=$!
    children="$children $child"
}

# Prints the end of a log, and exits: fail STATUS LOG
fail() {
    tail -n 8 "$2" | cut -c 1-400 >&2
    exit "$1"
}

gzip --version >/dev/null
head -c "$ARCHIVE_SIZE" | tar --extract --no-same-owner
head -c "$SNAPSHOT_SIZE" | gzip -dcf >snapshot.db || exit 3
exec 3<&0
{ read -r _ || kill -USR1 $$; } <&3 2>/dev/null 4<&- &
watcher=$!
children=$watcher

# Downloads in the cache aren't executable. A program that can't run here says nothing about the backup, so it is tried first.
if [ -f "$APISERVER" ] && [ ! -x "$APISERVER" ]; then
    install -m 700 "$APISERVER" kube-apiserver
    APISERVER=./kube-apiserver
fi
"$ETCD" --version >/dev/null
"$ETCDUTL" version >/dev/null
"$APISERVER" --version >/dev/null

# Etcd listens only on sockets in this folder. It requires names that look like addresses.
member='--name=drill --data-dir=data --initial-cluster=drill=unix://peer:0 --initial-advertise-peer-urls=unix://peer:0'
# shellcheck disable=SC2086 # the flags are words
start restore.log "$ETCDUTL" snapshot restore snapshot.db $member
wait "$child" || fail 3 restore.log
children=$watcher
rm snapshot.db

# shellcheck disable=SC2086 # the flags are words
start servers.log "$ETCD" $member --listen-peer-urls=unix://peer:0 --listen-client-urls=unix://etcd:0 \
    --advertise-client-urls=unix://etcd:0 --quota-backend-bytes=-1 --logger=zap --log-level=error
until [ -S etcd:0 ]; do
    kill -0 "$child" 2>/dev/null || fail 4 servers.log
    sleep 0.1
done

start servers.log "$APISERVER" --etcd-servers=unix://etcd:0 "$@"
wait "$child" || :
fail 4 servers.log
