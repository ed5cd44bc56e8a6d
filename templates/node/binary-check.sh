# Usage: check PROGRAM [FLAG...]. If the program fails, this prints its name and the reason, removes the files in $staged, and exits.
check() {
    output=$("$@" --version 2>&1) && return
    name=${1##*/}
    echo "${name%.next}"
    # The line that names the flag may come before or after a long usage text.
    printf '%s\n' "$output" | grep -E -m 1 'unknown flag|not defined|invalid (argument|value)' ||
        printf '%s\n' "$output" | grep -m 1 . || echo "it ended without a message"
    rm -f $staged
    exit 65
}
