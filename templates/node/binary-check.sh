# Usage: failures=$(start PROGRAM [FLAG...]; start ...; all_pass) || reject. The programs run at once.
pids=
count=0
start() {
    count=$((count + 1))
    check "$@" &
    pids="$pids $!"
}
all_pass() {
    status=0
    for pid in $pids; do wait "$pid" || status=1; done
    return $status
}

# If the program fails, this prints its position, its name and the reason. The line is short enough for a pipe to keep it whole.
check() {
    output=$("$@" --version 2>&1) && return
    # SIGKILL means that the machine ran out of memory, which says nothing about the program.
    [ $? -ne 137 ] || return 1
    name=${1##*/}
    # The line that names the flag may come before or after a long usage text.
    reason=$(printf '%s\n' "$output" | grep -E -m 1 'unknown flag|not defined|invalid (argument|value)' ||
        printf '%s\n' "$output" | grep -m 1 . || echo "it ended without a message")
    printf '%s %s %.1000s\n' "$count" "${name%.next}" "$reason"
    return 1
}

# Prints the name and the reason of the first program in $failures, removes the files in $staged, and exits.
reject() {
    [ -n "$failures" ] || exit 1
    printf '%s\n' "$failures" | sort -n | { read -r _ name reason; printf '%s\n' "$name" "$reason"; }
    rm -f $staged
    exit 65
}
