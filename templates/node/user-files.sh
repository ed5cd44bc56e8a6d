#!/bin/sh
# Keeps what the spec's files replace, so that it can be put back. Each file has a record: a folder with its `path`, the `original` if
# there was one, and the `folders` that had to be created for it.
originals=/etc/slipway/originals

record_of() { echo "$originals/$(printf '%s' "$1" | sha256sum | cut -c 1-64)"; }

recorded_paths() { cat "$originals"/*/path 2>/dev/null || :; }

keep_original() {
    record=$(record_of "$1")
    [ ! -d "$record" ] || return 0
    if [ -d "$1" ]; then
        echo "$1 is a folder on this machine, so it can't be written as a file" >&2
        exit 1
    fi
    rm -rf "$originals/.new"
    mkdir -p "$originals/.new"
    if [ -e "$1" ] || [ -L "$1" ]; then cp -aT "$1" "$originals/.new/original"; fi
    parent=${1%/*}
    while [ -n "$parent" ] && [ ! -e "$parent" ]; do
        echo "$parent"
        parent=${parent%/*}
    done >"$originals/.new/folders"
    echo "$1" >"$originals/.new/path"
    mv -T "$originals/.new" "$record"
}

# The record stays, so this can be repeated after an interruption.
restore_original() {
    record=$(record_of "$1")
    rm -f "$1.slipway-new"
    if [ -e "$record/original" ] || [ -L "$record/original" ]; then
        [ -d "${1%/*}/" ] || (umask 022 && mkdir -p "${1%/*}")
        cp -aT "$record/original" "$1.slipway-new"
        mv -fT "$1.slipway-new" "$1"
    else
        rm -f "$1"
        while read -r parent; do rmdir "$parent" 2>/dev/null || :; done <"$record/folders"
    fi
}
