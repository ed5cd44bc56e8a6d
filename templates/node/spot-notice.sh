#!/bin/sh
# Waits until AWS says that it takes this spot instance back, and then gets its pods moved. Two minutes are left by then.
# Usage: slipway-spot-notice AUTHORITY CERTIFICATE URL NODE, with kubelet's certificate and key in one file, and the URL of the API.
#
# A kubelet may cordon its own node, label it within node.kubernetes.io, list the pods on it and evict them. It may not taint it.
set -u
LC_ALL=C
export LC_ALL
authority=$1 certificate=$2 url=$3 node=$4
metadata=${AWS_EC2_METADATA_SERVICE_ENDPOINT:-http://169.254.169.254}/latest

fetch() { curl --silent --noproxy '*' --max-time 10 "$@"; }
api() { fetch --show-error --cacert "$authority" --cert "$certificate" "$@"; }

# The answer is 404 until there is a notice. The token stands in no argument: everybody on a machine can read these.
notice() {
    token=$(fetch --fail --request PUT --header 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$metadata/api/token") || return
    printf 'X-aws-ec2-metadata-token: %s\n' "$token" | fetch --fail --header @- "$metadata/meta-data/spot/instance-action"
}

# Slipway takes back a cordon that has its annotation, and the label where its value is "leaving". These are to stay.
cordon() {
    api --fail --output /dev/null --request PATCH --header 'Content-Type: application/merge-patch+json' --data '{
        "metadata": {
            "labels": {"node.kubernetes.io/exclude-from-external-load-balancers": "spot-notice"},
            "annotations": {"slipway.dev/cordoned-by": null}},
        "spec": {"unschedulable": true}}' "$url/api/v1/nodes/$node"
}

# Prints "NAMESPACE NAME" of each pod that can move: not those of DaemonSets, mirror pods, and those that end already.
# Nodes have no program that reads JSON. So grep cuts it into texts and brackets, and awk follows the keys that lead to each.
pods() {
    api --fail "$url/api/v1/pods?fieldSelector=spec.nodeName%3D$node,status.phase!%3DSucceeded,status.phase!%3DFailed" |
        grep -oE '"([^"\\]|\\.)*":?|[][{}]' | awk -F '"' '
            $0 == "{" || $0 == "[" { path[++depth] = key; key = ""; next }
            $0 == "}" || $0 == "]" {
                if (depth-- == 3) {
                    if (name != "" && !stays) print space, name
                    name = stays = ""
                }
                key = ""
                next
            }
            /:$/ { key = $2; next }
            depth < 4 || path[4] != "metadata" { next }
            depth == 4 && key == "name" { name = $2 }
            depth == 4 && key == "namespace" { space = $2 }
            depth == 4 && key == "deletionTimestamp" { stays = 1 }
            depth == 5 && path[5] == "annotations" && key == "kubernetes.io/config.mirror" { stays = 1 }
            depth == 6 && path[5] == "ownerReferences" && key == "kind" && $2 == "DaemonSet" { stays = 1 }'
}

# Without apiVersion and kind: each release of Kubernetes then takes the ones that it serves.
evict() {
    status=$(api --output /dev/null --write-out '%{http_code}' --header 'Content-Type: application/json' \
        --data "{\"metadata\": {\"namespace\": \"$1\", \"name\": \"$2\"}}" "$url/api/v1/namespaces/$1/pods/$2/eviction")
    case $status in
    20? | 404) echo "$1/$2: evicted" ;;
    429) echo "$1/$2: its disruption budget refuses for now" ;;
    *) echo "$1/$2: not evicted (status $status)" ;;
    esac
}

until action=$(notice); do sleep 5 || exit; done
echo "AWS takes this machine back: $action"
# Until the machine ends: a budget may give way, and the API may come back. Without the cordon an evicted pod could return.
while :; do
    if cordon; then
        pods | {
            while read -r space name; do evict "$space" "$name" & done
            wait
        }
    fi
    sleep 5 || exit
done
