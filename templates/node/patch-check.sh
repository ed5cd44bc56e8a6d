#!/bin/sh
# Prints the package upgrades that are available, and changes nothing: the package lists are refreshed in a temporary folder.
# Output: `package NAME` for each upgrade, and `version NAME NEW` if it is installed already; `unfinished` if dpkg was interrupted;
# `problem TEXT` if the answer may be incomplete. Packages that apt holds back or phases aren't listed.
set -u
export LC_ALL=C
lists=$(mktemp -d) || exit
trap 'rm -rf "$lists"' EXIT
trap 'exit 1' HUP INT PIPE TERM
# apt downloads as an unprivileged user.
chmod 755 "$lists"
mkdir "$lists/partial"
# With the current lists, apt downloads only what has changed.
find /var/lib/apt/lists -maxdepth 1 -type f ! -name lock -exec cp -p -t "$lists" {} + 2>/dev/null

apt() { apt-get -o Dir::State::Lists="$lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= "$@" </dev/null 2>&1; }
problem() { printf 'problem %s\n' "$(printf '%s\n' "$1" | sed -n 's/^E: //p' | grep -m 1 . || printf '%s\n' "$1" | tail -n 1)"; }

output=$(apt -o APT::Update::Error-Mode=any -o Acquire::Retries=1 -o Acquire::http::Timeout=20 -qq update) || problem "$output"
if output=$(apt --simulate --with-new-pkgs upgrade); then
    printf '%s\n' "$output" | awk '$1 == "Inst" { print "package", $2; if ($3 ~ /^\[/) print "version", $2, substr($4, 2) }'
else
    problem "$output"
fi
if [ -n "$(ls /var/lib/dpkg/updates 2>/dev/null)" ] || dpkg-query --show --showformat='${db:Status-Abbrev}\n' | grep -q '^.[UFH]'; then
    echo unfinished
fi
