#!/bin/sh
# Prints what this machine is, as one JSON document on one line. Needs nothing but a shell, awk, find, grep, sed, sha256sum and
# systemctl, changes nothing, and works on a machine that has nothing installed yet. Arguments: the units to ask for. Environment:
# ETCDCTL, the command that reaches this machine's own etcd member; WORKER_BINARIES and CONTROL_PLANE_BINARIES, as UPSTREAM/NAME;
# KERNEL_SETTINGS, as PATH,OPERATOR,VALUE with an operator of test(1); BRIEF, set to look for no damage other than changed files.
set -u
LC_ALL=C
export LC_ALL
# Most texts need no escape, and each program that is started for one takes processors from the machine's own work.
json() {
    case $1 in
    *[!A-Za-z0-9.:/\ -]*) printf '%s' "$1" | tr -d '\000-\037' | sed -e 's/\\/\\\\/g' -e 's/"/\\"/g' ;;
    *) printf '%s' "$1" ;;
    esac
}
# Prints each line as an element of a JSON array, followed by a comma.
json_elements() {
    while read -r element; do printf '"' && json "$element" && printf '",'; done
}

checksums=$(cat /etc/slipway/content.sha256 2>/dev/null)
is_delivered() {
    case "$checksums
" in *"  $1
"*) return 0 ;; esac
    return 1
}

IFS=, read -r spec until secrets release settings <<FIELDS
$(awk -v OFS=, '
    function field(name, characters,    part) {
        if (!match(text, "\"" name "\" *: *\"[" characters "]*\"")) return ""
        split(substr(text, RSTART, RLENGTH), part, "\"")
        return part[4]
    }
    { text = text $0 "\n" }
    END {
        print field("specDigest", "0-9a-f"), field("certificatesUntil", "0-9"), field("secrets", "0-9a-f-"),
            field("release", "0-9A-Za-z.+-"), field("settings", "0-9A-Za-z+/=")
    }' /etc/slipway/content.json 2>/dev/null)
FIELDS
read -r now now_digits <<END
$(date -u '+%s %Y%m%d%H%M%S')
END
IFS=. read -r uptime _ </proc/uptime
# Kubelet renews its own certificate while it runs. One that was off for the certificate's year needs another.
if [ -n "$(find -L /var/lib/kubelet/pki/kubelet-client-current.pem -mtime +364 2>/dev/null)" ]; then until=$now; fi
certificates_as_der() {
    sed -n '/^-----BEGIN CERTIFICATE-----$/,/^-----END CERTIFICATE-----$/{/^-/!p}' "$@" </dev/null 2>/dev/null | base64 -d 2>/dev/null
}
# Converts YYYYMMDDhhmmss in UTC to seconds since 1970.
seconds_of() {
    date -u -d "$(echo "$1" | sed 's/\(....\)\(..\)\(..\)\(..\)\(..\)\(..\)/\1-\2-\3 \4:\5:\6/')" +%s 2>/dev/null
}
# The end of kubelet's certificate is its last date.
end=$(certificates_as_der /var/lib/kubelet/pki/kubelet-client-current.pem | grep -aoE "Z$(printf '\027\015')[0-9]{12}Z")
end=${end#???}
end=${end%%Z*}
kubelet_certificate_end=$end
if [ -n "$end" ] && [ "20$end" -le "$now_digits" ] && end=$(seconds_of "20$end"); then until=$end; fi
# The latest start of a certificate that this machine uses. In DER it is the date that another date follows. An older machine may lack openssl.
start=0
# shellcheck disable=SC2046 # a list
for found in $(certificates_as_der /var/lib/kubelet/pki/kubelet-client-current.pem \
    $(sed -n '/ca[.]crt$/d; s|^[0-9a-f]*  \(/etc/kubernetes/pki/.*[.]crt\)$|\1|p' /etc/slipway/content.sha256 2>/dev/null) |
    grep -aoE "[0-9]{12}Z[$(printf '\027\030')]"); do
    if [ "20${found%Z*}" -gt "$start" ]; then start=20${found%Z*}; fi
done
from=null
if [ "$start" -gt "$now_digits" ] && start=$(seconds_of "$start"); then from=$start; fi
version='' companions='' boot=''
{ read -r version && companions=$(json_elements); } 2>/dev/null </opt/slipway/bin/.version
case $version in *[!0-9.v]*) version=$(printf '%s' "$version" | tr -dc '0-9.v') ;; esac
read -r boot 2>/dev/null </proc/sys/kernel/random/boot_id
data=false
if [ -d /var/lib/etcd/member ]; then data=true; fi
forming=false
if [ -e /etc/slipway/etcd-formation.env ]; then forming=true; fi

damaged=
if [ -e /etc/slipway/content.json ]; then
    if [ -e /etc/slipway/content.sha256 ]; then
        damaged=$({
            sha256sum --check --quiet /etc/slipway/content.sha256 2>/dev/null | sed -n 's/: FAILED\( open or read\)\{0,1\}$//p'
            # A delivery that broke off has put these right, but what runs may still have the wrong ones.
            [ ! -e /etc/slipway/changed ] || sed 's/^[0-9a-f]*  //' /etc/slipway/content.sha256 | grep -xFf /etc/slipway/changed
            # It may also have added a file from the spec, which no checksum covers yet.
            [ ! -d /etc/slipway/originals ] || for record in /etc/slipway/originals/*/path; do
                [ ! -e "$record" ] || cut -c 67- /etc/slipway/content.sha256 | grep -qxFf "$record" || cat "$record"
            done
        } | json_elements)
    else
        damaged='"/etc/slipway/content.sha256",'
    fi
fi

issuers=
# A host may have its owner's unit of this name.
if is_delivered /etc/systemd/system/kube-apiserver.service; then
    issuers=$(sed -n 's/^ *"\{0,1\}--service-account-issuer=\([^" ]*\).*/\1/p' /etc/systemd/system/kube-apiserver.service 2>/dev/null |
        json_elements)
fi

# Of a kit that is not as it was stored nothing is said: it is written again.
kit=
if [ -e /etc/slipway/recovery.sha256 ] && sha256sum --check --status /etc/slipway/recovery.sha256 2>/dev/null; then
    kit=$(sed -n '/^# [0-9a-f]*$/{s/^# //p;q}' /etc/slipway/recovery.sha256)
fi

# One call serves the whole script, because each one keeps systemd busy too.
services='' running=' ' wanted='' etcd_pid='' backups_began=''
IFS=. read -r uptime _ </proc/uptime
add() {
    # A unit that keeps crashing is active for a moment after each restart. Etcd is active only once it serves.
    if [ "$active" = active ] && [ "$id" != etcd.service ] && [ "${restarts:-0}" -gt 0 ] &&
        [ $((uptime - ${began:-0} / 1000000)) -lt 3 ]; then
        active=activating
    fi
    if [ -n "$id" ] && [ "$load" != not-found ] && [ "$active" != "" ]; then
        # The name of one of our units, and one of systemd's words.
        services="$services\"$id\":\"$active\","
    fi
    if [ "$active" = active ]; then running="$running$id " wanted="$wanted $wants"; fi
    case $id:$active in
    etcd.service:active | etcd.service:reloading) etcd_pid=${pid:-0} ;;
    slipway-etcd-backup.timer:*) backups_began=$began ;;
    esac
    id= load= active= wants= pid= began= restarts=
}
id= load= active= wants= pid= began= restarts=
states=$(systemctl show --property=Id,LoadState,ActiveState,Wants,MainPID,NRestarts,ActiveEnterTimestampMonotonic -- "$@" 2>/dev/null)
while read -r line; do
    case $line in
    Id=*) id=${line#Id=} ;;
    LoadState=*) load=${line#LoadState=} ;;
    ActiveState=*) active=${line#ActiveState=} ;;
    Wants=*) wants=${line#Wants=} ;;
    MainPID=*) pid=${line#MainPID=} ;;
    NRestarts=*) restarts=${line#NRestarts=} ;;
    ActiveEnterTimestampMonotonic=*) began=${line#*=} ;;
    '') add ;;
    esac
done <<END
$states

END
is_running() {
    case $running in *" $1 "*) return 0 ;; esac
    return 1
}

# The folder changes with each copy of etcd's data. Since the timer has started: a machine that was off could make none.
backup=null
if [ -d /var/lib/slipway/etcd-backups ]; then
    backup=$(($(date +%s) - $(stat --format=%Y /var/lib/slipway/etcd-backups)))
    IFS=. read -r up _ </proc/uptime
    up=$((up - ${backups_began:-0} / 1000000))
    if [ "$up" -lt "$backup" ]; then backup=$up; fi
fi

unsent=null
if [ -e /var/lib/slipway/etcd-backup.unsent ] && since=$(stat --format=%Y /var/lib/slipway/etcd-backup.unsent 2>/dev/null); then
    unsent=$(($(date +%s) - since))
fi

# As kubelet reckons it.
disk=null
read -r free all <<END
$(stat --file-system --format '%a %b' /var/lib/kubelet 2>/dev/null)
END
if [ "${all:-0}" -gt 0 ]; then disk=$((100 - free * 100 / all)); fi

# Debian announces a new kernel only if unattended-upgrades is installed.
reboot=false
booted=$((${now:-0} - ${uptime:-0}))
if [ -e /run/reboot-required ] || [ -n "$(find /boot -maxdepth 1 -name 'vmlinuz-*' -newerct "@$booted" 2>/dev/null)" ]; then reboot=true; fi

# The member's own word: what it is, who leads, whom it counts. It is asked only where one runs.
etcd=null
if [ -n "$etcd_pid" ] && status=$(eval "$ETCDCTL endpoint status" 2>/dev/null); then
    members=$(eval "$ETCDCTL member list" 2>/dev/null) || members=null
    # As it was started: the file may be a newer one.
    quota=$(tr '\0' '\n' 2>/dev/null <"/proc/$etcd_pid/cmdline" | sed -n 's/^--quota-backend-bytes=//p')
    etcd="{\"status\":${status:-null},\"members\":${members:-null},\"quota\":${quota:-null}}"
fi

# The checks below print a line for each damaged item, in the format of DamagedItem.

# Checksums don't cover modes.
check_scripts() {
    for path in /opt/slipway/libexec/*; do
        if [ ! -x "$path" ] && is_delivered "$path"; then echo "$path"; fi
    done
}

# Prints the files whose size or date isn't the one that the last delivery recorded.
replaced_binaries() {
    [ -s /opt/slipway/bin/.record ] || return
    find /opt/slipway -type f \( -perm -100 -o -name .version \) -printf '%p %s %T@\n' 2>/dev/null | grep -vxFf /opt/slipway/bin/.record
}

# Digests would take seconds. The version file is written last, so a binary that is newer than it was changed afterwards. The record
# also shows a replacement with an older date, as mv and cp -p leave it.
check_binaries() {
    binaries=$WORKER_BINARIES
    if is_delivered /etc/systemd/system/kube-apiserver.service; then binaries=$CONTROL_PLANE_BINARIES; fi
    [ -e /opt/slipway/bin/.version ] || return
    replaced=$(replaced_binaries)
    # The record is of an earlier installation.
    case $replaced in *"/opt/slipway/bin/.version "*) replaced= ;; esac
    while read -r upstream number; do
        folder=/opt/slipway/$upstream/$number
        if [ -z "$number" ]; then upstream=kubernetes folder=/opt/slipway/bin; fi
        for binary in $binaries; do
            [ "${binary%/*}" = "$upstream" ] || continue
            [ "$binary" != kubernetes/kube-proxy ] || is_delivered /etc/systemd/system/kube-proxy.service || continue
            path=$folder/${binary#*/}
            case $replaced in
            *"$path "*) ;;
            *) if [ -s "$path" ] && [ -x "$path" ] && ! [ "$path" -nt /opt/slipway/bin/.version ]; then continue; fi ;;
            esac
            echo "binary $path"
        done
    done </opt/slipway/bin/.version
}

check_kubelet_certificate() {
    path=/var/lib/kubelet/pki/kubelet-client-current.pem
    # It appears when kubelet first starts.
    [ -L "$path" ] || [ -e "$path" ] || is_running kubelet.service || return
    if [ -z "$kubelet_certificate_end" ] || ! grep -qs '^-----END .* KEY-----$' "$path" || is_untrusted "$path"; then
        echo "certificate $path"
    fi
}

# is_untrusted FILE: whether the certificate is from another authority, for another node or of another key. Other checks judge its dates.
is_untrusted() {
    chain=$(openssl verify -show_chain -no_check_time -purpose sslclient -trusted /etc/kubernetes/pki/ca.crt "$1" 2>/dev/null)
    case $? in
    0) ;;
    2) return 0 ;;
    *) return 1 ;;
    esac
    subject=${chain#*system:node:}
    node=$(sed -n 's/.*--hostname-override=\([a-z0-9.-]*\).*/\1/p' /etc/systemd/system/kubelet.service 2>/dev/null)
    [ -z "$node" ] || [ "${subject%%[!a-z0-9.-]*}" = "$node" ] || return 0
    # A kubelet that runs has loaded the pair.
    ! is_running kubelet.service && [ "$(openssl x509 -noout -pubkey -in "$1" 2>&1)" != "$(openssl pkey -pubout -in "$1" 2>&1)" ]
}

# A plugin such as Multus goes in front of Slipway's network on purpose. Its binary was then added to Slipway's plugins.
uses_added_plugin() {
    folder=$(sed -n 's/^ *bin_dirs* = [^"]*"\([^"]*\)".*/\1/p' /etc/containerd/config.toml 2>/dev/null)
    for plugin in $(grep -os '"type" *: *"[A-Za-z0-9_-]*"' "$1" | cut -d '"' -f 4); do
        case " $WORKER_BINARIES " in *" cni-plugins/$plugin "*) continue ;; esac
        [ ! -f "$folder/$plugin" ] || return 0
    done
    return 1
}

# containerd uses only the first configuration in the folder.
check_networks() {
    own=/etc/cni/net.d/10-slipway.conflist
    is_delivered "$own" || return
    for path in /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json; do
        if [ -f "$path" ] && [ "$path" \< "$own" ] && ! is_delivered "$path" && ! uses_added_plugin "$path"; then echo "stray $path"; fi
    done
}

# The pause image has the name that this machine was installed with. Each import records the other images.
check_images() {
    is_running containerd.service || return
    image=$(sed -n 's/^ *sandbox_image = "\(.*\)"$/\1/p' /etc/containerd/config.toml 2>/dev/null)
    # Other checks report a containerd that doesn't respond.
    found=$(timeout 2 ctr --namespace k8s.io images list --quiet 2>/dev/null) || return
    [ -z "$image" ] || has_image "$image" || echo "image $image"
    for record in /opt/slipway/images/*; do
        if [ -f "$record" ] && read -r image <"$record" && ! has_image "$image"; then echo "addon-image $image"; fi
    done
}
has_image() {
    case "
$found
" in *"
$1
"*) return 0 ;; esac
    return 1
}

# The module may be built into the kernel, and an old kernel has its settings only in the first network namespace.
check_modules() {
    is_delivered /etc/cni/net.d/10-slipway.conflist || return
    [ -e /proc/sys/net/bridge ] || [ -e /sys/module/br_netfilter ] || echo "module br_netfilter"
}

check_kernel() {
    paths=
    for setting in $KERNEL_SETTINGS; do paths="$paths ${setting%%,*}"; done
    grep -sH . $paths | while IFS=: read -r path actual; do
        rule=${KERNEL_SETTINGS#*"$path,"}
        rule=${rule%% *}
        [ -w "$path" ] && ! test "$actual" "${rule%,*}" "${rule#*,}" || continue
        # Limits aren't raised on a shared kernel, and older releases set fewer values.
        [ "${rule%,*}" = -eq ] || grep -qs OWN_KERNEL=yes /etc/systemd/system/kubelet.service || continue
        if grep -qsF "${path#/proc/sys/}" /opt/slipway/libexec/slipway-kubelet-prepare /opt/slipway/libexec/slipway-pod-bridge; then
            echo "sysctl ${path#/proc/sys/}" | tr / .
        fi
    done
}

# A deleted bridge comes back with the next pod, but without the links of the older pods. The runtime's results name those links.
check_bridge() {
    is_running slipway-pod-bridge.service || return
    address=$(sed -n 's|.*BRIDGE_ADDRESS=\([0-9.]*\)/.*|\1|p' /etc/systemd/system/slipway-pod-bridge.service 2>/dev/null)
    [ -n "$address" ] && links=$(ip -o link show type veth 2>/dev/null) || return
    loose=$(echo "$links" | sed -n '/ master /d; s/^[0-9]*: \(veth[0-9a-f]*\)@.*/"\1"/p')
    # The kernel has this route only while the bridge is up and has its address.
    if [ -z "$(ip -4 route show dev cni0 src "$address" 2>/dev/null)" ] ||
        { grep -qsx 0 /proc/sys/net/ipv4/conf/cni0/forwarding && grep -qsx 1 /proc/sys/net/ipv4/ip_forward; } ||
        { [ -n "$loose" ] && grep -qsF "$loose" /var/lib/cni/results/slipway-*; }; then
        echo "bridge cni0"
    fi
}

# Kubelet reads this link for each new pod. Earlier releases made a copy, which isn't compared with its source: DHCP may change that.
check_resolver() {
    grep -qs POD_RESOLV_CONF= /etc/systemd/system/kubelet.service || return
    path=/run/slipway/resolv.conf source=/run/systemd/resolve/resolv.conf
    [ -e "$source" ] || source=/etc/resolv.conf
    if [ ! -f "$path" ] || { [ -L "$path" ] && [ "$(readlink "$path")" != "$source" ]; } ||
        { ! grep -qs '^nameserver' "$path" && grep -qs '^nameserver' "$source"; }; then
        echo "generated $path"
    fi
}

check_egress() {
    [ -s /run/slipway/egress ] || return
    rule=$(cat /run/slipway/egress 2>/dev/null)
    [ -n "$rule" ] || return
    # Any other status means that the rules couldn't be read.
    timeout 2 iptables -w -t nat -C $rule >/dev/null 2>&1
    [ $? != 1 ] || echo "egress MASQUERADE"
}

check_units() {
    for unit in $running; do
        is_delivered "/etc/systemd/system/$unit" || continue
        for link in /etc/systemd/system/*.wants/"$unit"; do
            [ -L "$link" ] || ! grep -qs '^WantedBy=' "/etc/systemd/system/$unit" || echo "disabled $unit"
        done
    done
    for unit in $wanted; do
        case " $* " in *" $unit "*) continue ;; esac
        is_delivered "/etc/systemd/system/$unit" || continue
        # A unit that has a job is about to start. One that gave up with status 65 would only do so again.
        case $(systemctl show --property=ActiveState,Job,ExecMainStatus "$unit" 2>/dev/null) in
        *Job=[0-9]* | *ExecMainStatus=65*) ;;
        *=inactive* | *=failed*) echo "stopped $unit" ;;
        esac
    done
}

if [ -z "${BRIEF:-}" ] && [ -e /etc/slipway/content.json ] && is_delivered /etc/systemd/system/kubelet.service; then
    damaged=$damaged$({
        check_scripts
        check_binaries
        check_kubelet_certificate
        check_networks
        # Starting a node puts these in place.
        if is_running kubelet.service; then
            check_images
            check_modules
            check_kernel
            check_bridge
            check_resolver
            check_egress
            check_units "$@"
        fi
    } | json_elements)
fi

# Slipway compares these with the control plane, its own token and the floating address.
live=
if [ -e /var/lib/slipway-host/settings ]; then
    servers=$(awk '/^[^ ]* [0-9.]* control-plane$/ { printf "\"%s\",", $(NF - 1) }' /var/lib/slipway-host/peers 2>/dev/null)
    live="$live\"apiServers\":[${servers%,}],"
fi
if [ -e /etc/systemd/system/slipway-keeper.service ]; then
    live="$live\"keeperToken\":\"$(sha256sum /opt/slipway/keeper/token 2>/dev/null | cut -c 1-64)\","
fi
if is_delivered /etc/systemd/system/kube-apiserver.service; then
    addresses=$(ip -4 -o address show dev lo 2>/dev/null | sed -n 's|.* inet \([0-9.]*\)/.*|"\1",|p' | tr -d '\n')
    live="$live\"loopback\":[${addresses%,}],"
fi

printf '{%s"specDigest":"%s","damagedFiles":[%s],"binaries":"%s","companions":[%s],"services":{%s},"hasEtcdData":%s,"isFormingEtcd":%s,"bootID":"%s","certificatesUntil":%s,"certificatesFrom":%s,"time":%s,"secrets":"%s","release":"%s","settings":"%s","recoveryKit":"%s","backupAge":%s,"unsentBackupAge":%s,"diskUsed":%s,"needsReboot":%s,"issuers":[%s],"etcd":%s}\n' \
    "$live" "$spec" "${damaged%,}" "$version" "${companions%,}" "${services%,}" "$data" "$forming" "$(json "$boot")" "${until:-null}" "$from" "${now:-null}" "$secrets" "$release" "$settings" "$kit" "$backup" "$unsent" "$disk" "$reboot" "${issuers%,}" "$etcd"
