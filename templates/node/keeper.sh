#!/bin/sh
# Runs the program of Slipway's tarball or Debian package, which it fetches first if this machine lacks it.
# Usage: slipway-keeper URL SHA256 FOLDER ARGUMENT..., with the arguments of the program.
# A Debian package is only unpacked, because installing it would also install the tools for local machines.
set -eu
url=$1
digest=$2
folder=$3
shift 3

if [ ! -d "$folder/$digest" ]; then
    # Where unpacking fails, systemd starts this every ten seconds.
    echo "$digest  $folder/package" | sha256sum --check --status 2>/dev/null || "$0-fetch" "$url" "$digest" "$folder/package"
    rm -rf "$folder/unpacked"
    if [ "$(head -c 7 "$folder/package" | tr -d '\000')" = '!<arch>' ]; then
        dpkg-deb --extract "$folder/package" "$folder/unpacked"
    else
        mkdir -p "$folder/unpacked/usr"
        tar --extract --gzip --no-same-owner --strip-components=1 --file "$folder/package" --directory "$folder/unpacked/usr"
    fi
    sync -f "$folder"
    mv -T "$folder/unpacked" "$folder/$digest"
fi
find "$folder" -mindepth 1 -maxdepth 1 ! -name "$digest" -exec rm -rf {} +
exec "$folder/$digest/usr/bin/slipway" "$@"
