#!/bin/sh
# Copies a volume's folder to volume-receive.sh, which is at the other end of standard input and output.
# Environment: FOLDER; MARK, the name of the mark on an outdated copy; LISTS, a folder for the lists of files; ADDRESS and PORT of the
# receiver; and PASS:
#   whole     compares the content of every file
#   contents  compares the content of the files that have changed since the last pass
#   tree      copies everything else: deletions, links and attributes
#   verify    fails if the copy differs, or if a file has changed since the last pass
# Besides errors, standard error has the lines "@read BYTES", and "@relayed" if the receiver's port can't be reached.
set -eu
cd "$FOLDER"
umask 077
mkdir -p "$LISTS"
# The sender of a run that has lost its connection may still be at work. All of its processes have the lock's descriptor.
find /proc/[0-9]*/fd/5 -maxdepth 0 -lname "$LISTS" 2>/dev/null | cut -d / -f 3 | xargs -r kill -KILL 2>/dev/null || :
exec 3<&0 4>&1 5<"$LISTS"
flock --wait 60 5 || { echo "an earlier copy of $FOLDER is still running" >&2 && exit 1; }
[ "$PASS" != whole ] || rm -f "$LISTS"/*

# Only reads, because an early end of input can stop the receiver before it has answered. On SIGTERM, socat would wait for its peer.
answers() {
    timeout --foreground --signal=KILL 5 socat -u "$1,forever,interval=0.05,readbytes=8" - </dev/null 2>/dev/null | grep -q '^@RSYNCD'
}

# Chooses TLS if the receiver answers there, and otherwise standard input and output.
connect() {
    read -r identity
    echo "$identity" | base64 -d >"$LISTS/identity"
    peer="OPENSSL:$ADDRESS:$PORT,cert=$LISTS/identity,cafile=$LISTS/identity,commonname=volume"
    if [ ! -e "$LISTS/relayed" ] && answers "$peer"; then
        echo direct
    else
        [ -e "$LISTS/relayed" ] || echo @relayed >&2
        : >"$LISTS/relayed"
        peer='FD:3!!FD:4'
        echo relayed
    fi
}

# A program can set a file's modification time, but not its change time or its inode.
list_files() {
    find . -ignore_readdir_race -type f -printf '%n %i %C@ %p\0' | LC_ALL=C sort -z -T "$LISTS"
}

copy() {
    rsync --archive --hard-links --acls --xattrs --numeric-ids --modify-window=-1 --force --exclude="/$MARK" \
        --filter='protect /lost+found/***' --rsh="sh -c 'exec socat -t 0 -b 262144 - $peer'" "$@" ./ peer::volume/ </dev/null &
    copier=$!
    while sleep 1 && read -r _ bytes <"/proc/$copier/io"; do echo "@read $bytes" >&6; done 6>&2 2>/dev/null >/dev/null 3<&- 4>&- 5<&- &
    watcher=$!
    status=0
    wait "$copier" || status=$?
    kill "$watcher" 2>/dev/null || :
    return "$status"
}

copy_contents() {
    # A write to a mapped file changes its times only if the page is clean.
    sync -f .
    # Updating a large file in place is much faster, but would also change the names that are no longer linked to it.
    if grep -qzv '^1 ' "$LISTS/current"; then : >"$LISTS/has-links"; fi
    [ -e "$LISTS/has-links" ] || set -- --inplace "$@"
    # Looking for holes makes rsync write in pieces of 1 kB, which halves its speed.
    if find . -ignore_readdir_race -type f -size +4k -printf '%S\n' | grep -q '^0\|e-'; then set -- --sparse "$@"; fi
    # Status 24 means that a file was deleted meanwhile.
    copy --ignore-times "$@" >&2 || [ "$status" = 24 ] || exit "$status"
    mv "$LISTS/current" "$LISTS/copied"
}

connect
case $PASS in
whole)
    : >"$LISTS/copied"
    list_files >"$LISTS/current"
    copy_contents --delete
    ;;
contents)
    list_files >"$LISTS/current"
    LC_ALL=C comm -z -13 "$LISTS/copied" "$LISTS/current" >"$LISTS/new"
    cut -z -d ' ' -f 4- "$LISTS/new" >"$LISTS/changed"
    copy_contents --from0 --files-from="$LISTS/changed" --ignore-missing-args
    ;;
tree) copy --sparse --delete >&2 ;;
verify)
    copy --delete --dry-run --itemize-changes >"$LISTS/differences"
    if ! list_files | cmp -s - "$LISTS/copied"; then
        echo "a program is still writing to $FOLDER" >&2
        exit 1
    fi
    if [ -s "$LISTS/differences" ]; then
        echo "the copy differs: $(head -n 1 "$LISTS/differences")" >&2
        exit 1
    fi
    rm -r "$LISTS"
    ;;
esac
