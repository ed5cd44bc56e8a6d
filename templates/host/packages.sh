#!/bin/sh
# Follows host-common.sh and node-apt.sh. Environment: MISSING, a script that prints `PROGRAM PACKAGE` for each missing program.

# Installs the missing programs, and records their packages so that the release can name them.
install_missing() {
    # shellcheck disable=SC2154 # from host-common.sh
    record=$kept/before/packages
    # An earlier installation may have been interrupted. If another program has dpkg's lock, apt waits for it below.
    if [ -e "$record" ]; then dpkg --configure -a 9<&- </dev/null >&2 || :; fi
    packages=$(sh -c "$MISSING" | cut -d ' ' -f 2 | sort -u)
    [ -n "$packages" ] || return 0
    if [ -d "${record%/*}" ]; then
        echo "$packages" >>"$record"
        sync "$record"
    fi
    # One unreachable archive fails the update, but the others may have everything that is needed.
    run_apt update -qq || :
    # A host without an archive can do without public certificate authorities. Slipway warns about that later.
    # shellcheck disable=SC2086 # a list
    run_apt install -qq --yes --no-install-recommends --no-remove $packages || [ "$packages" = ca-certificates ]
}
