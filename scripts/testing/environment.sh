# shellcheck shell=bash
#
# Installs the programs that tests use, and tells the tests where they are. Source it after runner.sh.

# shellcheck disable=SC2034,SC2154 # variables are shared with lib.sh, runner.sh and the scripts that source this

# The clone in which the long suites build the package and the tarball.
readonly long_sources=$cache/long-sources
mirror= # of Kubernetes
commit=$(git --git-dir="$root/.git" rev-parse --verify --quiet HEAD 2>/dev/null) || true

# The installs run in the background, so that they can overlap with the build.
start_installs() {
  start_job python "$artifacts/python.log" "$root/scripts/python/python-env"
  start_job python-s3 "$artifacts/python-s3.log" "$root/scripts/python/python-env" s3
  # shellcheck disable=SC2016 # a script for another shell
  start_job tools "$artifacts/tools.log" sh -c 'for name in helm helm3 seaweedfs traefik; do "$0" $name || :; done' "$root/scripts/tool"
}

start_assets() { start_job assets "$artifacts/assets.log" "$root/scripts/prepare/assets"; }

# Call this after the build.
find_program() {
  SLIPWAY_TEST_BINARY=$(realpath "$build_folder/debug")/slipway
  export SLIPWAY_TEST_BINARY
}

# Exits unless the program is that of this clone's commit. Otherwise every result would be about another one.
expect_own_program() {
  local found
  found=$("$SLIPWAY_TEST_BINARY" version -o json 2>/dev/null | grep -oE '[0-9a-f]{40}') || true
  [[ -z $commit || $found == "$commit" ]] ||
    die "$SLIPWAY_TEST_BINARY was built from ${found:-an unknown commit}, not from $commit; build it again, after make clean if necessary"
}

# Exits if a variable narrows the tests, because a whole run would then report a pass for cases that it left out.
expect_no_selection() {
  local name
  for name in SLIPWAY_TEST_CASE SLIPWAY_TEST_SEED SLIPWAY_TEST_LIFE; do
    [[ -z ${!name:-} ]] || die "$name selects only some cases; unset $name, or use scripts/test-one"
  done
}

# needs_installs MODULE: whether its tests mention a program that start_installs provides.
needs_installs() { grep -rqE --include='*.swift' 'S3Server|SeaweedFS|python|"(kubectl|helm)"' "$root/Tests/$1"; }

# Call this after the build.
finish_installs() {
  find_program
  await_job python && await_job python-s3 && await_job tools || return 1
  # kubectl reads what the tests write, and a python3 has the Kubernetes client.
  PATH=$(python_env)/bin:$PATH
  # The stores on S3 are tested against a server.
  SLIPWAY_TEST_S3_PYTHON=$(python_env s3)/bin/python
  export SLIPWAY_TEST_S3_PYTHON
  find_tools
}

# What the end-to-end tests are told about this machine.
tell_tests() {
  await_assets || return 1
  export SLIPWAY_TEST_MIRROR=$mirror SLIPWAY_TEST_ARTIFACTS=$artifacts
}

# Prepares the mirror and locks the host for tests with machines. Fails without root, and exits if the mirror can't be prepared.
prepare_machines() {
  ((EUID == 0)) || return 1
  "$root/scripts/prepare/host" test || exit 1
  start_assets
  tell_tests || exit 1
  lock_host || exit 1
}

# find_tool NAME [TESTS]: puts a program of conda-forge on PATH and sets `tool` to its folder. Without micromamba, it says so and leaves
# out the tests that match TESTS.
find_tool() {
  local status=0
  tool=$("$root/scripts/tool" "$1" 2>"$artifacts/tool.log") || status=$?
  if ((status == 0)); then
    say "$1: ${tool##*/}"
    PATH=$tool/bin:$PATH
  elif ((status == 69)); then
    say "left out: ${2:-the tests against $1}, because $(tail -n 1 "$artifacts/tool.log")"
    [[ -z ${2:-} ]] || left_out+=(--skip "$2")
    skipped=$((skipped + 1))
  else
    show_failure "$artifacts/tool.log"
    return 1
  fi
}

find_tools() {
  local tool
  # Helm 4 comes later, and so first on PATH.
  find_tool helm3 helmChartIsInstalledAfterFailures || return 1
  export SLIPWAY_TEST_HELM3=${tool:+$tool/bin}
  find_tool helm helmChartIsInstalled || return 1
  find_tool seaweedfs || return 1
  export SLIPWAY_TEST_SEAWEEDFS=${tool:+$tool/bin/weed}
  [[ -n ${SLIPWAY_TEST_LONG:-} && -z ${SLIPWAY_BENCH_TERRAFORM_PLUGINS:-} ]] || return 0
  find_tool opentofu TerraformTests || return 1
  export SLIPWAY_BENCH_TERRAFORM_PLUGINS=${tool:+$tool/providers} SLIPWAY_TEST_TERRAFORM=tofu
}

# A suite that is stopped leaves its machines running. Each harness deletes those of dead runs as it opens, and this test does no more.
delete_leftovers() { swift_test leftovers 30 "$shown_failures" --filter 'HostsClusterTests/hostIsLeftUnchanged'; }

# Without the cleanup, the first suite would delete an earlier run's machines, and the comparison would blame this run for it.
snapshot_host() {
  local status=0
  delete_leftovers || status=1
  "$root/scripts/testing/host-snapshot" >"$artifacts/host-before" && return "$status"
}

# Prints how the host differs from its snapshot, and fails if it does. One link has a hundred sysctls, so it prints only the first lines
# of each kind. Each mock removes what a killed predecessor has left.
compare_host() {
  local differences
  "$root/scripts/testing/host-snapshot" >"$artifacts/host-after" || return 1
  differences=$("$root/scripts/testing/host-snapshot" --compare "$artifacts/host-before" "$artifacts/host-after") && return
  awk '/^gone .*slip(aws|hcloud|hosts|way-test-host)/ { next }
    ++seen[$1 $2] <= 5 { print; differs = 1 }
    END { exit differs }' <<<"$differences"
}

# The kernel removes things a little later than it is asked to, and programs of the crash matrix come and go.
expect_same_host() {
  local differences end=$((SECONDS + 120))
  while :; do
    differences=$(compare_host) && say 'the host is as it was' && return
    ((SECONDS < end)) || break
    sleep 1
  done
  record_failure "the host is not as it was:"$'\n'"$(indent <<<"${differences:-}")"
  return 1
}
