# shellcheck shell=sh
# Runs etcdctl against this machine's member, unless the arguments or the environment say otherwise. Variables can't be the defaults,
# because etcdctl refuses a flag whose variable is set. Environment: PROGRAM, ENDPOINT, AUTHORITY, and CLIENT without .crt and .key.
for argument; do
    case $argument in
    --) break ;;
    --endpoints | --endpoints=* | --discovery-srv* | -d) ENDPOINT= ;;
    --cacert | --cacert=*) AUTHORITY= ;;
    --cert | --cert=* | --key | --key=*) CLIENT= ;;
    esac
done
[ -z "$ENDPOINT" ] || [ -n "${ETCDCTL_ENDPOINTS:-}${ETCDCTL_DISCOVERY_SRV:-}" ] || set -- "--endpoints=$ENDPOINT" "$@"
[ -z "$AUTHORITY" ] || [ -n "${ETCDCTL_CACERT:-}" ] || set -- "--cacert=$AUTHORITY" "$@"
[ -z "$CLIENT" ] || [ -n "${ETCDCTL_CERT:-}${ETCDCTL_KEY:-}" ] || set -- "--cert=$CLIENT.crt" "--key=$CLIENT.key" "$@"
exec "$PROGRAM" "$@"
