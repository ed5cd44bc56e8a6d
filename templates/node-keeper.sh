#!/bin/sh
# Runs the program of Slipway's Debian package, which it fetches first if this machine lacks it.
# Usage: slipway-keeper URL SHA256 FOLDER ARGUMENT..., with the arguments of the program.
# It only unpacks the package: to install it would bring all that local machines need.
set -eu
url=$1
digest=$2
folder=$3
shift 3

if [ ! -d "$folder/$digest" ]; then
    # Where unpacking fails, systemd starts this every ten seconds.
    echo "$digest  $folder/package.deb" | sha256sum --check --status 2>/dev/null || "$0-fetch" "$url" "$digest" "$folder/package.deb"
    rm -rf "$folder/unpacked"
    dpkg-deb --extract "$folder/package.deb" "$folder/unpacked"
    sync -f "$folder"
    mv -T "$folder/unpacked" "$folder/$digest"
fi
find "$folder" -mindepth 1 -maxdepth 1 ! -name "$digest" -exec rm -rf {} +
exec "$folder/$digest/usr/bin/slipway" "$@"
