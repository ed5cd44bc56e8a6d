#!/bin/sh
# Sends a copy of etcd's data to S3, and removes there what is too old: usage NAME KEEP BUCKET PREFIX REGION [LOGIN], with the bucket's URL, and
# what the keys of this cluster's copies begin with. LOGIN is a file with an access key. Without it, the machine's role is used.
#
# What leaves the machine is sealed with the newest key of the cluster's Secrets: AES-256 as `openssl enc -pbkdf2` has it, and an
# HMAC-SHA256 behind. Keys and credentials stand in no argument: everybody on a machine can read these.
set -eu
LC_ALL=C
export LC_ALL
umask 077
name=$1 keep=$2 bucket=$3 prefix=$4 region=$5 login=${6:-}
if [ -n "$login" ] && [ ! -s "$login" ]; then
    echo 'there is no access key for the bucket: store one with slipway login backups' >&2
    exit 1
fi
copy=/var/lib/slipway/etcd-backups/$name.db.gz
sealed=/var/lib/slipway/etcd-backup.sealed
trap 'rm -f "$sealed" "$sealed.mac"' EXIT

key() { sed -n "s/^ *secret: *'\(.*\)'$/\1/p" /etc/kubernetes/encryption.yaml | head -n 1 | tr -d '\n'; }

# The key of the HMAC, each byte combined with $1, up to the 64 bytes of a block. openssl itself takes it only as an argument.
pad() {
    for byte in $({ printf 'backup '; key; } | openssl dgst -sha256 -binary | od -An -v -tu1) $(printf '%.0s0 ' $(seq 32)); do
        # shellcheck disable=SC2059 # the byte is the format
        printf "\\$(printf '%03o' $((byte ^ $1)))"
    done
}
digest() { openssl dgst -sha256 -binary; }

key | openssl enc -aes-256-cbc -pbkdf2 -pass stdin -in "$copy" -out "$sealed"
{ pad 54; cat "$sealed"; } | digest | { pad 92; cat; } | digest >"$sealed.mac"
cat "$sealed.mac" >>"$sealed"

fetch() { curl --config - --fail-with-body --silent --show-error --connect-timeout 10 "$@"; }

metadata=${AWS_EC2_METADATA_SERVICE_ENDPOINT:-http://169.254.169.254}/latest
ask() { printf 'header = "X-aws-ec2-metadata-token: %s"\n' "$token" | fetch --max-time 10 "$metadata/meta-data/iam/security-credentials/$1"; }
if [ -z "$login" ]; then
    token=$(echo 'header = "X-aws-ec2-metadata-token-ttl-seconds: 300"' | fetch --max-time 10 --request PUT "$metadata/api/token")
    credentials=$(ask "$(ask '' | head -n 1)" | tr -d ' \n')
fi
credential() { printf '%s' "$credentials" | sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p"; }

# s3 DIGEST ARGUMENT...: a request, and the SHA-256 of what it sends.
s3() {
    sent=$1
    shift
    {
        if [ -n "$login" ]; then
            printf 'user = "%s"\n' "$(base64 -d "$login" | sed 's/["\\]/\\&/g')"
        else
            printf 'user = "%s:%s"\n' "$(credential AccessKeyId)" "$(credential SecretAccessKey)"
            printf 'header = "x-amz-security-token: %s"\n' "$(credential Token)"
        fi
        printf 'header = "x-amz-content-sha256: %s"\n' "$sent"
    } | fetch --aws-sigv4 "aws:amz:$region:s3" --retry 3 --speed-limit 1000 --speed-time 30 "$@"
}
nothing=$(sha256sum </dev/null | cut -d ' ' -f 1)

s3 "$(sha256sum "$sealed" | cut -d ' ' -f 1)" --upload-file "$sealed" "$bucket/$prefix$name.sealed" >&2

# By revision, as a clock may have been ahead. S3 lists the first thousand: with as many to keep, none would ever be too old.
[ "$keep" -lt 1000 ] || keep=999
found=$(s3 "$nothing" "$bucket/?list-type=2&prefix=$(printf '%s' "$prefix" | sed 's:/:%2F:g')") || {
    echo "$found" >&2
    exit 1
}
others=$(echo "$found" | grep -o '<Key>[^<]*\.sealed</Key>' | sed 's/<[^>]*>//g' | grep -vxF "$prefix$name.sealed" |
    sed 's/.*-\([0-9]*\)\.sealed$/\1 &/' | sort -k 1,1nr -k 2,2r | cut -d ' ' -f 2)
for old in $(echo "$others" | tail -n "+$keep"); do s3 "$nothing" --request DELETE "$bucket/$old" >&2; done
