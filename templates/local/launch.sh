# Runs in a mount namespace of its own, which ends with the machine: `launch FOLDER IMAGE NETNS VOLUMES ARGUMENT...`.
# Nothing that is mounted or written here is seen on the host, nor left there when the machine is killed.
set -eu
folder=$1 image=$2 netns=$3 volumes=$4
shift 4
# Option -n: mount(8) shall keep no note of it under the host's /run.
mount -n --bind "$netns" "$folder/netns"
mount -t tmpfs -o mode=755 slipway /run
mkdir -p /run/slipway/root /run/slipway/bind
: >/run/slipway/netns
mount --bind "$folder/netns" /run/slipway/netns
umount "$folder/netns"
layers=$image
if [ -d "$folder/wanted" ]; then layers=$folder/wanted:$image; fi
mount -t overlay -o "lowerdir=$layers,upperdir=$folder/root/upper,workdir=$folder/root/work" slipway /run/slipway/root
for name in containerd etcd kubelet; do
    mkdir "/run/slipway/bind/$name"
    mount --bind "$folder/$name" "/run/slipway/bind/$name"
done
mkdir /run/slipway/bind/volumes
mount --bind "$volumes" /run/slipway/bind/volumes
# systemd-nspawn makes folders here that it leaves behind when it is killed.
mount -t tmpfs -o mode=1777 slipway /tmp

# Cgroups of version 2 pass controllers on only where no process is in the cgroup itself. This shell stays as long as the machine, so it
# moves into one below, and the machine gets another one. Without controllers no pod starts.
cgroup=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
if [ -e "$cgroup/cgroup.controllers" ]; then
    mkdir -p "$cgroup/launcher"
    echo 0 >"$cgroup/launcher/cgroup.procs"
    # Whoever started this shell may still be on its way out.
    while [ -n "$(cat "$cgroup/cgroup.procs")" ]; do sleep 0.05; done
    for controller in $(cat "$cgroup/cgroup.controllers"); do
        echo "+$controller" >"$cgroup/cgroup.subtree_control" || echo "there is no $controller controller for the machine"
    done
else
    cgroup=
fi

# boot ARGUMENT...: becomes the machine's systemd-nspawn. For a process of its own.
boot() {
    if [ -n "$cgroup" ]; then
        # What an earlier boot left in it would keep processes out.
        if [ -d "$cgroup/machine" ]; then find "$cgroup/machine" -depth -type d -exec rmdir {} + || :; fi
        mkdir -p "$cgroup/machine"
        echo 0 >"$cgroup/machine/cgroup.procs"
    fi
    exec systemd-nspawn "$@"
}

# The host ends a machine by SIGTERM to this shell alone, and kills whatever is left once the shell has ended. systemd-nspawn takes the
# signal, too: it has the machine power off in order.
machine=
stopping=
stop() {
    stopping=yes
    if [ -n "$machine" ]; then kill "$machine" || :; fi
}
trap stop TERM

# A machine that was told to `reboot` ends systemd-nspawn with 133.
status=133
while [ "$status" = 133 ] && [ -z "$stopping" ]; do
    boot "$@" &
    machine=$!
    # The signal may have come a moment before the machine was there to get it.
    if [ -n "$stopping" ]; then stop; fi
    status=0
    wait "$machine" || status=$?
    # The signal ends the first wait, not the machine.
    while [ -n "$stopping" ] && kill -0 "$machine" 2>/dev/null; do wait "$machine" || :; done
done
# However it ended: that was what it was told to do.
if [ -n "$stopping" ]; then exit 0; fi
exit "$status"
