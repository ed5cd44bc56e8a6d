# shellcheck shell=bash
#
# Turns the tests' tiers into filters, and orders the daily suites with machines. Source it after lib.sh.

# shellcheck disable=SC2034,SC2154 # variables are shared with lib.sh and with the scripts that source this

# Suites on machines, each a process. The longest come first, so that the last ones end together.
readonly stories=(EndToEndTests RecoveryTests HighAvailabilityTests HostsClusterTests AWSClusterTests others HealthCheckTests UpgradeTests
  benchmarks)
# How many of them run at a time: machines wait a third of the time.
readonly lanes=2

# The other benchmarks create, roll, grow and upgrade clusters, which the daily stories do too.
readonly daily_benchmarks=(planning rolls growth validate loss calls state aws hetzner help hosts)
readonly long_benchmarks=(api-reads api-traffic api-pace create add kubeadm volume)

tiers() { "$root/scripts/testing/tiers" "$@"; }
# Joins filters into one. A shared anchor lets the runner reject most names at their first character.
any_of() { printf '^(%s)' "$(cut -c 2- | paste -sd '|')"; }

readonly machine_modules='EndToEndTests|LocalCloudTests'
long_tests=$(tiers long | any_of)
timed_tests=$(tiers realTime | any_of)
matrix_tests=$(tiers matrix | any_of)
# Tests that run in other parts of `make test` than the unit tests, or not daily.
not_units=$({ echo "^($machine_modules|CrashMatrixTests)[.]" && tiers long matrix | grep -vE "$machine_modules"; } | any_of)
