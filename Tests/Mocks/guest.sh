# shellcheck shell=bash
#
# The host `vm` of test-hosts-world, which sources this: a QEMU guest with Debian's own kernel. Its only network device is a tap on
# the router's bridge, so it has no way out either.

# shellcheck disable=SC2154 # variables of test-hosts-world

readonly guest_console_port=2222
readonly guest_kernel_options=(root=/dev/nvme0n1 rootwait rw console=ttyS0 loglevel=4 net.ifnames=0 no_timer_check
  # These save time under emulation. AppArmor stays on, but the profiles of desktop programs aren't compiled.
  norandmaps mitigations=off cryptomgr.notests init_on_alloc=0 systemd.getty_auto=no systemd.ssh_auto=no systemd.condition_needs_update=no
  systemd.mask=apparmor.service systemd.mask=getty.target systemd.mask=user@.service)

# write_to_guest TREE: copies the files of TREE onto the guest's disk, which needs neither a loop device nor a mount.
write_to_guest() {
  # debugfs continues after errors, such as a folder that exists or a file that doesn't.
  (cd "$1" && find . -mindepth 1 \( -type d -printf 'mkdir /%P\n' -o -type f -printf 'rm /%P\nwrite %P /%P\n' \) |
    debugfs -w -f - "$folder/disks/vm/disk") >"$folder/disks/vm/debugfs.log" 2>&1
}

# lay_guest [--cloud-init]: a new disk. With the option, the user data on standard input sets up the host name and the logins.
lay_guest() {
  local disk=$folder/disks/vm tree=$folder/disks/vm/files image
  image=$("$root/Tests/Mocks/guest-image" </dev/null)
  rm -rf --one-file-system "$disk"
  mkdir -p "$tree"/etc/{cloud/cloud.cfg.d,own-console,ssh/sshd_config.d,systemd/network,systemd/system/multi-user.target.d}
  cp --sparse=always --reflink=auto "$image" "$disk/disk"
  printf '%s\n' '[Match]' Name=eth0 '[Network]' "Address=${addresses[vm]}/24" "Gateway=${addresses[vm]%.*}.1" \
    "DNS=${addresses[vm]%.*}.1" LinkLocalAddressing=no IPv6AcceptRA=no >"$tree/etc/systemd/network/eth0.network"
  openssl rand -hex 16 >"$tree/etc/machine-id"
  cp "$folder/key.pub" "$tree/etc/own-console/authorized_keys"

  # `run` uses a second sshd, which works whatever happens to the first one's keys and settings.
  ssh-keygen -q -t ed25519 -N '' -f "$tree/etc/own-console/key"
  echo "vm $(<"$tree/etc/own-console/key.pub")" >"$disk/known_hosts"
  printf '%s\n' "Port $guest_console_port" 'HostKey /etc/own-console/key' 'AuthorizedKeysFile /etc/own-console/authorized_keys' \
    'PidFile none' >"$tree/etc/own-console/sshd_config"
  printf '%s\n' '[Service]' 'ExecStartPre=/bin/mkdir -p /run/sshd' 'ExecStart=/usr/sbin/sshd -D -f /etc/own-console/sshd_config' \
    >"$tree/etc/systemd/system/own-console.service"
  printf '%s\n' '[Unit]' Wants=own-console.service >"$tree/etc/systemd/system/multi-user.target.d/own-console.conf"

  if [[ ${1:-} == --cloud-init ]]; then
    mkdir -p "$tree/var/lib/cloud/seed/nocloud"
    (umask 077 && cat >"$tree/var/lib/cloud/seed/nocloud/user-data")
    # The file system fills the disk already, and the image has no resize2fs.
    echo 'resize_rootfs: false' >"$tree/etc/cloud/cloud.cfg.d/98-disk.cfg"
    echo 'instance-id: vm' >"$tree/var/lib/cloud/seed/nocloud/meta-data"
  else
    : >"$tree/etc/cloud/cloud-init.disabled"
    echo vm >"$tree/etc/hostname"
    printf '127.0.0.1 localhost\n127.0.1.1 vm\n' >"$tree/etc/hosts"
    make_host_key vm "$tree/etc/ssh/ssh_host_ed25519_key"
    install -D -m 644 "$folder/key.pub" "$tree/home/ops/.ssh/authorized_keys"
    echo 'PermitRootLogin no' >"$tree/etc/ssh/sshd_config.d/00-own.conf"
  fi
  write_to_guest "$tree"
}

# Runs QEMU until the guest powers off. Like a boot loader, it starts the newest kernel on the disk, also after a reboot.
emulate() {
  local disk=$folder/disks/vm console=$folder/consoles/vm.log kernel
  while true; do
    kernel=$(debugfs -R 'ls -p /boot' "$disk/disk" 2>/dev/null | grep -o 'vmlinuz-[^/]*' | sort -V | tail -n 1)
    debugfs -R "cat /boot/$kernel" "$disk/disk" >"$disk/kernel" 2>/dev/null
    # Debian's cloud kernel has NVMe and ext4 built in. A second processor would mostly wait for the first one on a busy host.
    qemu-system-x86_64 -nodefaults -display none -no-reboot -machine pc -accel tcg -cpu qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt -m 3G \
      -kernel "$disk/kernel" -append "${guest_kernel_options[*]}" \
      -drive "file=$disk/disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=vm -device virtio-rng-pci \
      -netdev tap,id=lan,ifname=to-vm,script=no,downscript=no -device virtio-net-pci,netdev=lan,mac=02:77:00:00:02:24,romfile= \
      -serial stdio >>"$console" 2>&1
    tail -n 5 "$console" | grep -q 'reboot: Restarting system' || break
  done
}

boot_guest() {
  local cgroup top
  cgroup=$(cgroup_of vm)
  [[ -z $(find_in_cgroup "$cgroup" -name cgroup.procs -exec cat {} +) ]] || die "vm runs already"
  kill_host vm
  ip tuntap add to-vm mode tap
  ip link set to-vm master lan2 up
  make_cgroup "$cgroup"
  (
    for top in $(hierarchies); do
      echo 0 >"$top/$cgroup/cgroup.procs"
      # Emulation is slow enough with a whole processor, so other work on this host has to yield.
      [[ ! -e $top/$cgroup/cpu.shares ]] || echo 4096 >"$top/$cgroup/cpu.shares"
      [[ ! -e $top/$cgroup/cpu.weight ]] || echo 400 >"$top/$cgroup/cpu.weight"
    done
    emulate
  ) </dev/null >>"$folder/consoles/vm.log" 2>&1 &
  await 500 "vm boots: see $folder/consoles/vm.log" guest_has_booted
}

guest_has_booted() {
  local state
  state=$(ssh_to_guest systemctl is-system-running --wait 2>/dev/null) || true
  [[ $state == running || $state == degraded ]]
}

# ssh_to_guest COMMAND...: for the router's network namespace.
ssh_to_guest() {
  ssh -F none -i "$folder/key" -p "$guest_console_port" -o "UserKnownHostsFile=$folder/disks/vm/known_hosts" -o HostKeyAlias=vm \
    -o BatchMode=yes -o ConnectTimeout=30 -o ServerAliveInterval=10 -o KexAlgorithms=curve25519-sha256 "root@${addresses[vm]}" \
    "export LC_ALL=C; ${*@Q}"
}
