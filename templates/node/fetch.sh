#!/bin/sh
# Fetches a file of a release's publisher, and installs the programs that it is or holds.
# Arguments: URL SHA256 PATH for a program, or URL SHA256 MEMBER=PATH... for an archive. All paths are in one folder.
# Exit status 69: the file cannot be had from here, and whoever asked may bring it.
set -eu
url=$1
digest=$2
shift 2
first=${1#*=}
folder=${first%/*}
part=$folder/.part-$digest
archive=$folder/.archive

isWhole() { [ "$(sha256sum "$part" 2>/dev/null | cut -d ' ' -f 1)" = "$digest" ]; }

# Each try goes on where the one before has stopped.
fetch() {
    try=0
    until isWhole; do
        try=$((try + 1))
        status=0
        curl --fail --silent --show-error --location --connect-timeout 10 --speed-limit 1000 --speed-time 30 \
            --continue-at - --output "$part" "$url" || status=$?
        case $status in
        0) isWhole && return 0
            echo "the SHA-256 of $url is not $digest" >&2
            rm -f "$part"
            return 65 ;;
        # The server has no such file, or does not know parts of files.
        22 | 33 | 36) rm -f "$part" ;;
        esac
        # Without a single byte there is no way to it; with some, the line is bad.
        if [ "$try" -ge 6 ] || { [ "$try" -ge 2 ] && [ ! -s "$part" ]; }; then return 69; fi
        sleep "$try"
    done
}

case $1 in
*=*) if [ "$(cat "$archive" 2>/dev/null)" = "$digest" ]; then exit 0; fi ;;
esac
command -v curl >/dev/null 2>&1 || { echo "curl is not installed" >&2; exit 69; }
mkdir -p "$folder"
fetch
case $1 in
*=*)
    rm -rf "$folder/.unpacked"
    mkdir "$folder/.unpacked"
    tar --extract --gzip --no-same-owner --file "$part" --directory "$folder/.unpacked"
    for pair; do
        chmod 755 "$folder/.unpacked/${pair%%=*}"
        mv -f "$folder/.unpacked/${pair%%=*}" "${pair#*=}"
    done
    rm -rf "$folder/.unpacked" "$part"
    # Last: it says that all of them are there.
    echo "$digest" >"$archive"
    ;;
*)
    chmod 755 "$part"
    mv -f "$part" "$1"
    ;;
esac
sync -f "$folder"
