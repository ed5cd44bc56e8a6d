# shellcheck shell=bash
#
# Starts tests that are built already, and counts their results. Source it after lib.sh, with `artifacts` set to a folder for the logs.

# shellcheck disable=SC2034,SC2154 # variables are shared with lib.sh and with the scripts that source this

# What of the output of tests on machines is shown.
readonly shown_of_machines='^[^ ]+ Test .*(recorded an issue|(passed|failed) after)'
# The same of all others.
readonly shown_failures='^[^ ]+ Test .*(recorded an issue|failed after)'

left_out=() # options that skip the tests whose tool is missing
totals=()   # the runners' own last lines
failures=() # of each suite that failed, what its tests said first
passed=0 failed=0 skipped=0
# The runs whose tests wait for a turn. The runner counts that wait, so their durations mean nothing.
declare -A queued=()

# record_failure TEXT: counts a failure that belongs to no test. The summary shows the text, because CI keeps only that.
record_failure() {
  failures+=("$1")
  failed=$((failed + 1))
}

# The numbers of a run from the runner's report: all, failed, skipped. What a test prints
# cannot be taken for them, as it could in the log.
count_report() {
  awk '
    /^ *<testcase / { all++; counted = 0 }
    /^ *<failure/ && !counted { failed++; counted = 1 }
    /^ *<skipped/ && !counted { skipped++; counted = 1 }
    END { print all + 0, failed + 0, skipped + 0 }' "$1"
}

# The same from the log of a run that died before it could write its report.
count_log() {
  awk '
    /^[^ ]+ Test (run|case) / { next }
    /^[^ ]+ Test .* passed after [0-9.]+ seconds/ { all++ }
    /^[^ ]+ Test .* failed after [0-9.]+ seconds/ { all++; failed++ }
    /^[^ ]+ Test .* skipped(:|$|\.)/ { all++; skipped++ }
    END { print all + 0, failed + 0, skipped + 0 }' "$1"
}

# Prints the first issues in a log. Of a long description, it keeps the first line and the end, where a program's output says why it failed.
first_issues() {
  awk '
    function flush(  i) { for (i = 1; i <= count; i++) if (i == 1 || i > count - 3) print kept[i]; count = 0 }
    is_issue && !/^[^ ]+ (Test|Suite) / { kept[++count] = $0; next }
    { flush(); is_issue = /^[^ ]+ Test .*recorded an issue/; if (is_issue) print }
    END { flush() }' "$1" | cut -c 1-300 | head -n 12 | indent || true
}

# Prints the five slowest tests in a report, if they took a second or more.
slowest_tests() {
  sed -nE 's/^ *<testcase classname="([^"]*)" name="([^"(]*)[^"]*" time="([0-9.]+)".*/\3 \1\/\2/p' "$1" | LC_ALL=C sort -rn |
    LC_ALL=C awk 'NR <= 5 && $1 >= 1 { printf "%6.1f s ", $1; $1 = ""; print }' | tr -d '`' | indent
}

# start_tests NAME MINUTES ARGUMENT...: starts tests that are built already, as nice to others as $niceness says; they are
# ended once they have printed nothing for MINUTES.
start_tests() {
  local name=$1 minutes=$2
  shift 2
  [[ $* != *parallelization-width* ]] || queued[$name]=1
  # Into a file, not a pipe: whatever outlives the tests cannot make this wait.
  # The tests' own program: `swift test` plans the build for twenty seconds before it starts it.
  # Threads choose their own niceness. The kernel divides the processors between sessions first, by the niceness of each.
  # shellcheck disable=SC2016 # a script for another shell
  spawn_job "$name" "$artifacts/$name.log" sh -c 'echo "$0" 2>/dev/null >/proc/self/autogroup; exec "$@"' "${niceness:-0}" \
    nice -n "${niceness:-0}" "$root/scripts/testing/end-if-silent" $((minutes * 60)) "$artifacts/$name.log" \
    bash -c 'TIMEFORMAT="processor seconds: %0U + %0S"; time "$0" "$@"' "${SLIPWAY_TEST_BINARY%/*}/slipwayPackageTests.xctest" \
    --testing-library swift-testing --xunit-output "$artifacts/$name.xml" "${left_out[@]}" "$@"
}

# finish_tests NAME FILTER: waits for tests that were started; what passes FILTER (a pattern) of their output is shown as it
# comes. Fails when a test does, when they hung, or when none ran and $may_be_empty isn't set.
finish_tests() {
  local name=$1 filter=$2 log=$artifacts/$1.log report=$artifacts/$1.xml
  local status=0 all bad left line follow=() reason=''
  if is_job_running "$name"; then follow=(--follow --sleep-interval=0.5 --pid="${job_pid[$name]}"); fi
  tail --lines=+1 "${follow[@]}" "$log" |
    awk -v filter="$filter" '$0 ~ filter && !/^[^ ]+ Test run | started[.]$|^processor seconds/ { print "           " $0; fflush() }'
  reap_job "$name" || status=$?

  # Swift Testing's status when no test matches.
  [[ $status != 69 || -z ${may_be_empty:-} ]] || return 0
  # As timeout(1) has it.
  ((status != 124)) || say "$name: it hung, and was ended"
  if [[ -s $report ]]; then
    read -r all bad left < <(count_report "$report")
  else
    read -r all bad left < <(count_log "$log")
    reason="the runner ended without a report (status $status)"
    say "$name: $reason"
    ((status)) || status=1
  fi
  line=$(grep -E '^[^ ]+ Test run with [0-9]+ tests? .*(passed|failed) after' "$log" | tail -n 1) || true
  totals+=("$name: ${line:-the runner gave no totals (status $status)}")
  if ((left > 0)); then
    grep -E '^[^ ]+ (Test|Suite) .* skipped' "$log" | indent || true
    if [[ ${CI:-} == true ]]; then
      reason='nothing may be skipped here (CI=true)'
      say "$name: $reason"
      status=1
    fi
  fi
  if ((all == 0)); then
    reason='no test ran'
    say "$name: $reason"
    status=1
  fi
  if ((status && bad == 0)); then
    record_failure "$name: ${reason:-the runner exited with status $status}"$'\n'"$(tail -n 10 "$log" | cut -c 1-300 | indent)"
    ((all)) || tail -n 20 "$log" | indent
  elif ((bad)); then
    failures+=("$name:"$'\n'"$(first_issues "$log")")
  fi
  passed=$((passed + all - bad - left))
  failed=$((failed + bad))
  skipped=$((skipped + left))
  # Those of the tests and of the programs that they waited for, user and system. Machines are nobody's children.
  say "$name: $all tests, $bad failed, $left skipped$(sed -n 's/^processor seconds: .*/; & without machines/p' "$log")"
  [[ ! -s $report || -n ${queued[$name]:-} ]] || slowest_tests "$report"
  return $((status || bad))
}

# swift_test NAME MINUTES FILTER ARGUMENT...: both in one.
swift_test() {
  local name=$1 minutes=$2 filter=$3
  shift 3
  start_tests "$name" "$minutes" "$@"
  finish_tests "$name" "$filter"
}

# Prints each runner's totals, the first failures, and last the grand total.
print_totals() {
  if ((${#totals[@]})); then printf '%s\n' "${totals[@]}"; fi
  if ((${#failures[@]})); then printf '%s\n' "${failures[@]}"; fi
  printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
}
