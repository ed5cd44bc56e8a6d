#!/bin/sh
# Gives back the room that etcd's data no longer needs. The file of a member never shrinks by itself, and once it has its full size, etcd
# takes no more writes, also if most of it is free. Environment: ETCDCTL, the command that reaches this machine's member.
#
# A member answers nobody meanwhile, for some seconds for each gigabyte. So the machine whose member leads does it for all, one after the
# other, only if all are well, and only if it is worth it.
set -eu
LC_ALL=C
export LC_ALL
etcdctl() { sh -c "$ETCDCTL \"\$@\"" etcdctl "$@"; }
number() { echo "$status" | sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"; }

status=$(etcdctl --write-out=json endpoint status)
leader=$(number leader)
[ "$(number member_id)" = "${leader:-0}" ] || exit 0

full=
alarms=$(etcdctl alarm list)
case $alarms in
*NOSPACE*)
    full=yes
    # The API server cannot do that any more: it notes each time what it has removed.
    etcdctl --command-timeout=300s compact --physical "$(number revision)" >&2 || :
    ;;
*) etcdctl endpoint health --cluster >/dev/null 2>&1 || exit 0 ;;
esac

# Of each member its id, its size, what of it is in use, and its address. The one that leads is the last, and leads no more by then.
members=$(etcdctl --write-out=json endpoint status --cluster | sed 's/{"Endpoint"/\n&/g' | sed -n \
    's/.*"Endpoint":"\([^"]*\)".*"member_id":\([0-9]*\).*"dbSize":\([0-9]*\).*"dbSizeInUse":\([0-9]*\).*/\2 \3 \4 \1/p')
others=$(echo "$members" | grep -v "^$leader " || :)
{
    [ -z "$others" ] || echo "$others"
    echo "$members" | grep "^$leader "
} | while read -r id size used address; do
    free=$((size - used))
    if [ -z "$full" ] && { [ "$size" -lt 1073741824 ] || [ "$free" -lt $((size / 3)) ]; }; then continue; fi
    if [ "$id" = "$leader" ] && [ -n "$others" ]; then etcdctl move-leader "$(printf %x "${others%% *}")" >&2; fi
    echo "defragmenting the member at $address: $free of $size bytes are free" >&2
    one=$(echo "$ETCDCTL" | sed "s|--endpoints=[^ ]*|--endpoints=$address|")
    sh -c "$one --command-timeout=600s defrag" >&2
done

# Where there is still no room etcd raises the alarm again. One for damaged data has to stay.
case $alarms in
*CORRUPT*) ;;
*NOSPACE*) etcdctl alarm disarm >&2 ;;
esac
