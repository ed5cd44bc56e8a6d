#!/bin/sh
# Goes before scripts that install packages.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l
apt_retries=150

# run_apt ARGUMENT...: runs apt-get, and waits while another program has one of its locks. apt's own timeout covers only dpkg's lock.
# Descriptor 9 is closed so that a service which apt starts doesn't inherit the caller's lock.
run_apt() {
    until apt_output=$(apt-get "$@" 9<&- </dev/null 2>&1); do
        if [ "$apt_retries" = 0 ] || ! echo "$apt_output" | grep -q 'Could not get lock'; then
            echo "$apt_output" >&2
            return 1
        fi
        apt_retries=$((apt_retries - 1))
        sleep 3
    done
}
