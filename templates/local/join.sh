# shellcheck shell=sh
# Runs a command in those cgroups whose hierarchies systemd doesn't manage: `join CGROUP... -- COMMAND...`.
# With cgroup v1, a unit stays at the root of some hierarchies, such as cpuset and freezer. The kubelets of all machines would
# otherwise share their cgroups there, and leave them behind.
set -eu
while [ "$1" != -- ]; do
    if [ -d "${1%/*}/system.slice/${1##*/}.service" ]; then rmdir "$1"; else echo 0 >"$1/cgroup.procs"; fi
    shift
done
shift
exec "$@"
