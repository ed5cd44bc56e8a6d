#!/bin/sh
# Copies what this machine's etcd member holds, keeps the newest copies, and prints the name of the new one:
# usage slipway-etcd-backup KEEP [BUCKET PREFIX REGION]. With a bucket, the machine whose member leads sends its copy there.
# Environment: ETCDCTL, the command that reaches the member; AT_REST, not empty to copy also the file of a member that does not answer.
set -eu
LC_ALL=C
export LC_ALL
umask 077
keep=$1
# Since when copies have not reached the bucket.
unsent=/var/lib/slipway/etcd-backup.unsent
folder=/var/lib/slipway/etcd-backups
mkdir -p "$folder"
# The timer, and whoever wants a copy now, take turns.
exec 9>/var/lib/slipway/etcd-backup.lock
flock 9

# All copies but one, the newest first: by revision, as a clock may have been ahead. Files that somebody brought have none.
besides() {
    find "$folder" -name '*.db.gz' ! -name "$1.db.gz" -printf '%f\n' |
        sed -e 's/^00000000T.*/0 &/' -e t -e 's/.*-\([0-9]*\)\.db\.gz$/\1 &/' | sort -k 1,1nr -k 2,2r | cut -d ' ' -f 2
}

# Etcd needs the room more than its copies do. While it serves, older copies make room, but never the newest, and none once they take no more
# than a tenth of the disk: then others fill it, and would fill that room, too.
db=/var/lib/etcd/member/snap/db
make_room() {
    data=$(stat --format=%s "$db")
    share=$(($(stat --file-system --format='%b * %S' "$folder") / 10))
    while free=$(($(stat --file-system --format='%a * %S' "$folder"))) && [ "$free" -lt $((data * 2 + 268435456)) ]; do
        oldest=$(besides '' | tail -n +2 | tail -n 1)
        taken=0
        for size in $(find "$folder" -name '*.db.gz' -printf '%s '); do taken=$((taken + size)); done
        if [ -z "$oldest" ] || [ "$1" != serves ] || [ "$taken" -le "$share" ]; then
            echo "what fills the disk:" >&2
            timeout 20 du -xhd 3 /var 2>/dev/null | sort -hr | head -n 3 >&2 || :
            echo "no copy: $free bytes are free, too few beside etcd's $data; all copies take $taken" >&2
            exit 1
        fi
        echo "removing $oldest: only $free bytes are free" >&2
        rm -f "$folder/$oldest"
    done
}

# Beside the folder: what is in it is whole.
new=/var/lib/slipway/etcd-backup.new
trap 'rm -f "$new" "$new.part" "$new.gz"' EXIT
rm -f "$new" "$new.part" "$new.gz"
number() { echo "$status" | sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"; }
# How far a restore by an etcd that cannot raise revisions has moved those in the names of copies.
raised=/var/lib/slipway/etcd-raised
if status=$(sh -c "$ETCDCTL --write-out=json endpoint status"); then
    make_room serves
    if sh -c "$ETCDCTL get --consistency=s --print-value-only slipway/raised" >"$raised.new"; then
        mv "$raised.new" "$raised"
    fi
    sh -c "$ETCDCTL snapshot save $new" >&2
elif [ -n "${AT_REST:-}" ]; then
    make_room rests
    # Stopped, or started without a quorum, it changes nothing.
    cp "$db" "$new"
    status=$(if command -v etcdutl >/dev/null; then etcdutl --write-out=json snapshot status "$new"
    else ETCDCTL_API=3 etcdctl --write-out=json snapshot status "$new"; fi)
    # Etcd's own copies end with their SHA-256.
    sum=$(sha256sum <"$new" | sed 's/ .*//; s/../0x& /g')
    # shellcheck disable=SC2059 # the byte is the format
    for byte in $sum; do printf "\\$(printf '%03o' "$((byte))")"; done >>"$new"
else
    exit 1
fi
revision=$(number revision)
revision=$((${revision:-0} + $(cat "$raised" 2>/dev/null || true) + 0))
# Where a member leads, revisions fall only by a restore that raised nothing, as earlier releases made them. The copies from before it must
# not count as newer. Whole steps, so that all machines agree.
leader=$(number leader)
highest=$(find "$folder" -name '[1-9]*.db.gz' | sed 's/.*-\([0-9]*\)\.db\.gz$/\1/' | sort -n | tail -n 1)
if [ "${leader:-0}" != 0 ] && [ "${highest:-0}" -gt "$revision" ]; then
    step=$(((highest / 1000000000 + 1) * 1000000000))
    echo $((step + $(cat "$raised" 2>/dev/null || true) + 0)) >"$raised"
    sh -c "$ETCDCTL put slipway/raised $(cat "$raised")" >&2 || :
    revision=$((revision + step))
fi
gzip -1 "$new"
sync "$new.gz"
name=$(date -u +%Y%m%dT%H%M%SZ)-$revision
mv "$new.gz" "$folder/$name.db.gz"
besides "$name" | tail -n "+$keep" | while read -r old; do rm -f "$folder/$old"; done
echo "$name"

[ $# -gt 1 ] || exit 0
if [ "$(number member_id)" != "$(number leader)" ]; then
    rm -f "$unsent"
    exit
fi
[ -e "$unsent" ] || : >"$unsent"
"${0%/*}/slipway-etcd-backup-send" "$name" "$@"
rm "$unsent"
