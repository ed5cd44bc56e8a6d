#!/bin/sh
# What kubelet wants to find before it starts. Environment: KUBELET_PKI, POD_RESOLV_CONF, KERNEL_SETTINGS; where pods reach the
# outside also EGRESS_FROM, the range of this machine's pods, and EGRESS_WITHIN, that of all pods. OWN_KERNEL is not empty on a machine that
# shares its kernel with nobody; its workers note in RESERVED what kubelet is to leave out, by MEMORY (proc(5)), unless GATE_KNOWN exists.
# SERVICE_RANGE is set where kube-proxy runs.
set -eu
# Kubelet rotates its certificate by moving this link and refuses to when it is a file. A certificate that was delivered
# later than the one in use takes over: it was issued because that one no longer serves.
current=$KUBELET_PKI/kubelet-client-current.pem
initial=$KUBELET_PKI/kubelet-client-initial.pem
if [ ! -e "$current" ] || [ "$initial" -nt "$current" ]; then
    ln -s "$initial" "$current.new" 2>/dev/null || ln -sf "$initial" "$current.new"
    mv -fT "$current.new" "$current"
fi
# The resolver's own file instead of its stub, which pods cannot reach; without any, pods start nevertheless.
# Kubelet reads it for each new pod, so with a link they get the current name servers.
mkdir -p "${POD_RESOLV_CONF%/*}"
resolver=${SYSTEM_ROOT:-}/run/systemd/resolve/resolv.conf
[ -e "$resolver" ] || resolver=${SYSTEM_ROOT:-}/etc/resolv.conf
rm -f "$POD_RESOLV_CONF"
if [ -e "$resolver" ]; then ln -s "$resolver" "$POD_RESOLV_CONF"; else : >"$POD_RESOLV_CONF"; fi
# What leaves the pods' range leaves it under this machine's address: nobody outside knows a way to a pod.
egress=${POD_RESOLV_CONF%/*}/egress
rule=
if [ -n "${EGRESS_FROM:-}" ]; then
    # Two connections to one address at the same moment could else get the same port, and one of them would wait for seconds.
    rule="POSTROUTING -s $EGRESS_FROM ! -d $EGRESS_WITHIN -j MASQUERADE --random-fully"
fi
if [ -n "$rule" ]; then iptables -w -t nat -C $rule 2>/dev/null || iptables -w -t nat -A $rule; fi
old=$(cat "$egress" 2>/dev/null || true)
if [ -n "$old" ] && [ "$old" != "$rule" ]; then iptables -w -t nat -D $old || true; fi
echo "$rule" >"$egress"
# A packet that still has a Service's address here is one that kube-proxy has no rule for. It would go to whoever has that address outside.
# A DNS cache on the machine may listen at such an address.
if [ -n "${SERVICE_RANGE:-}" ]; then
    iptables -w -N SLIPWAY-SERVICES 2>/dev/null || true
    for rule in "SLIPWAY-SERVICES ! -o lo -j REJECT" "OUTPUT -d $SERVICE_RANGE -j SLIPWAY-SERVICES" \
        "FORWARD -d $SERVICE_RANGE -j SLIPWAY-SERVICES"; do
        iptables -w -C $rule 2>/dev/null || iptables -w -I $rule
    done
fi
# Kubelet insists on these and sets none itself. A machine that shares its kernel has files of its own in these places.
while read -r name value; do
    [ "$(cat "$KERNEL_SETTINGS/$name")" = "$value" ] || echo "$value" >"$KERNEL_SETTINGS/$name"
done <<KERNEL
kernel/keys/root_maxbytes 25000000
kernel/keys/root_maxkeys 1000000
kernel/panic 10
kernel/panic_on_oops 1
vm/overcommit_memory 1
vm/panic_on_oom 0
KERNEL
if [ -z "${OWN_KERNEL:-}" ]; then exit 0; fi
# unattended-upgrades limits logind's shutdown delay in a file that overrides kubelet's, and kubelet then gives pods no time to stop. This
# link sorts last. Its target appears when kubelet starts. Only tests set SYSTEM_ROOT.
logind=systemd/logind.conf.d
if [ -e "${SYSTEM_ROOT:-}/usr/lib/$logind/unattended-upgrades-logind-maxdelay.conf" ]; then
    mkdir -p "${SYSTEM_ROOT:-}/etc/$logind"
    ln -sfT 99-kubelet.conf "${SYSTEM_ROOT:-}/etc/$logind/zz-slipway.conf"
fi
# Each pod takes 3.4 MiB beside its own memory. Only new nodes leave that out of what they offer: kubelet would end pods of full ones.
if [ -n "${RESERVED:-}" ] && [ ! -e "$GATE_KNOWN" ]; then
    pods=$(($(sed -n 's/^MemTotal: *\([0-9]*\) kB$/\1/p' "$MEMORY") / 131072))
    [ "$pods" -lt 110 ] || pods=110
    echo "SYSTEM_RESERVED=memory=$((pods * 17 / 5))Mi" >"$RESERVED"
fi
# No node has to do without kubelet for these.
set_kernel() { echo "$2" 2>/dev/null >"$KERNEL_SETTINGS/$1" || echo "$1 stays as it is: it cannot be set here" >&2; }
# Each container takes a watcher of files, and the kernel gives root 128 of them: enough for some 50 pods. Without one left containerd,
# kubelet and kube-proxy fail.
while read -r name value; do
    [ "$(cat "$KERNEL_SETTINGS/$name")" -ge "$value" ] || set_kernel "$name" "$value"
done <<KERNEL
fs/inotify/max_user_instances 8192
fs/inotify/max_user_watches 524288
KERNEL
# With few neighbours the kernel never forgets one, and another machine may get the address of one that is gone.
set_kernel net/ipv4/neigh/default/gc_thresh1 0
