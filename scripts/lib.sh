# shellcheck shell=bash
#
# What the scripts share: where things are, lines with the time, and jobs that run at
# the same time with their output in files. Sourced, never run.

# shellcheck disable=SC2034 # the scripts that source this use them
{
  root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
  build_folder=${SWIFTPM_BUILD_DIR:-$root/.build}
  # The same default as AssetCache.defaultRoot.
  if ((EUID == 0)); then
    cache=${SLIPWAY_CACHE:-/var/cache/slipway}
  elif [[ ${XDG_CACHE_HOME:-} == /* ]]; then
    cache=${SLIPWAY_CACHE:-$XDG_CACHE_HOME/slipway}
  else
    cache=${SLIPWAY_CACHE:-$HOME/.cache/slipway}
  fi
  # Clusters of tests and of the demo take turns on a host. Nothing else takes this lock.
  host_lock=/var/lock/slipway-e2e.lock
}

# Plain `su`, and sudo with an ordinary user's PATH, leave these out.
[[ :$PATH: == *:/usr/sbin:* ]] || PATH=$PATH:/usr/sbin:/sbin

# ---- saying ----------------------------------------------------------------

# Milliseconds. EPOCHREALTIME has the locale's decimal sign.
now() { printf '%s' $((${EPOCHREALTIME/[!0-9]/} / 1000)); }

# Scripts that are called by others go on with their clock.
export SLIPWAY_SCRIPT_BEGAN=${SLIPWAY_SCRIPT_BEGAN:-$(now)}

# Milliseconds as seconds with one digit.
seconds() { printf '%d.%d' $(($1 / 1000)) $(($1 % 1000 / 100)); }

since() { seconds $(($(now) - $1)); }

say() { printf '%8ss  %s\n' "$(since "$SLIPWAY_SCRIPT_BEGAN")" "$*"; }

indent() { sed 's/^/           /'; }

die() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

# ---- jobs ------------------------------------------------------------------

declare -A job_pid=() job_log=() job_began=()

# spawn_job NAME LOG COMMAND...: in a session of its own, so that all of it can be ended.
# The job saves its exit status in LOG.status. Bash forgets the status once another child gets the same process ID, and the machines of a
# test use up all IDs within minutes.
spawn_job() {
  local name=$1 log=$2
  shift 2
  mkdir -p "$(dirname "$log")"
  rm -f "$log.status"
  : >"$log"
  # shellcheck disable=SC2016 # a script for another shell
  setsid bash -c 'trap : TERM; "$@"; status=$?; echo "$status" >"$0"; exit "$status"' "$log.status" "$@" >"$log" 2>&1 </dev/null &
  job_pid[$name]=$!
  job_log[$name]=$log
  job_began[$name]=$(now)
}

# start_job NAME LOG COMMAND...: spawns a job, and says where its output is.
start_job() {
  say "$1: started, output in ${2#"$root"/}"
  spawn_job "$@"
}

is_job_running() { [[ ! -s ${job_log[$1]}.status ]] && kill -0 "${job_pid[$1]}" 2>/dev/null; }

# Waits for a job, forgets it, and returns its status.
reap_job() {
  local saved=${job_log[$1]}.status status=0
  if [[ -s $saved ]]; then
    status=$(<"$saved")
  else
    wait "${job_pid[$1]}" || status=$?
  fi
  unset "job_pid[$1]"
  return "$status"
}

# The last line of a log. In a build's log, the last one that counts steps: the compiler's remarks come in between.
progress() {
  local lines
  lines=$(tr '\r' '\n' <"$1" | grep -v '^ *$') || true
  grep -E '^\[[0-9]+/[0-9]+\] ' <<<"$lines" | tail -n 1 | grep . || tail -n 1 <<<"${lines:-still working}"
}

# Waits for a job's end; says once a minute how far it is. Returns its status.
await_job() {
  local name=$1 log=${job_log[$1]} status=0 next=$((SECONDS + 30))
  while is_job_running "$name"; do
    sleep 0.2
    ((SECONDS < next)) && continue
    next=$((SECONDS + 60))
    say "$name: $(progress "$log" | cut -c 1-55)"
  done
  reap_job "$name" || status=$?
  if ((status == 0)); then
    say "$name: done after $(since "${job_began[$name]}") s"
  else
    say "$name: FAILED with status $status after $(since "${job_began[$name]}") s"
    show_failure "$log"
  fi
  return "$status"
}

# Ends what is still running. For the scripts' EXIT trap.
stop_jobs() {
  local name
  for name in "${!job_pid[@]}"; do kill -TERM -- "-${job_pid[$name]}" 2>/dev/null || true; done
  for name in "${!job_pid[@]}"; do reap_job "$name" 2>/dev/null || true; done
}

# on_exit COMMANDS: runs them when the script ends, also after SIGINT or SIGTERM. Further signals are ignored, because they would abort
# the commands. A SIGTERM to make's process group arrives twice, since make passes it on.
on_exit() {
  # shellcheck disable=SC2064 # the argument is the trap's text
  trap "trap '' INT TERM; $1" EXIT
  trap 'trap "" INT TERM; exit 130' INT TERM
}

# The lines of a log that say why, or its end.
show_failure() {
  local lines
  lines=$(grep -E '(^|[: ])error: |recorded an issue|^✘ ' "$1" | head -n 40) || true
  [[ -n $lines ]] || lines=$(tail -n 20 "$1")
  indent <<<"$lines"
  say "more in ${1#"$root"/}"
}

# Build options that refuse the import of a module that isn't a declared dependency. The check takes seconds, even if nothing has changed.
# shellcheck disable=SC2034
readonly check_imports=(--explicit-target-dependency-import-check error)

# One build at a time in a clone: the package manager's own lock lets a second one end with "database is locked". The lock is
# descriptor 6, which the compilers must not inherit: after an interrupt, some of them hang.
lock_build() {
  mkdir -p "$root/artifacts"
  exec 6>"$root/artifacts/build.lock"
  flock --nonblock 6 && return
  say "build: waiting for another build in this clone"
  flock 6
}

# Puts the Swift toolchain's own clang and linkers first on PATH, and sets `toolchain_root` to the folder above them.
use_toolchain() {
  toolchain_root=$(swiftc -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)/lib/swift".*|\1|p')
  [[ $(command -v clang) -ef $toolchain_root/bin/clang || ! -x $toolchain_root/bin/clang ]] || PATH=$toolchain_root/bin:$PATH
}

swift_version() { swift --version 2>&1 | sed -n 's/.*Swift version \([0-9][0-9.]*\).*/\1/p'; }

# Whether Swift has the minor release in .swift-version.
is_tested_swift() { [[ $(swift_version | cut -d . -f 1,2) == "$(cut -d . -f 1,2 "$root/.swift-version")" ]]; }

# required_glibc PROGRAM: the oldest glibc release that can run it.
required_glibc() {
  objdump --private-headers "$1" | grep -oE 'GLIBC_[0-9.]+' | cut -d _ -f 2 | sort -V | tail -n 1
}

# ---- the host --------------------------------------------------------------

# Waits until no other run has machines on this host. The lock is descriptor 8, which nothing that stays may inherit.
lock_host() {
  exec 8>"$host_lock"
  flock --nonblock 8 && return
  say "waiting for another run on this host ($host_lock)"
  flock 8
}

inotify= # what the host had before

# The kernel's default is enough for ten machines.
raise_inotify() {
  (($(sysctl -n fs.inotify.max_user_instances) < 512)) || return 0
  inotify=$(sysctl -n fs.inotify.max_user_instances)
  sysctl -q -w fs.inotify.max_user_instances=512
}

restore_inotify() {
  [[ -z $inotify ]] || sysctl -q -w "fs.inotify.max_user_instances=$inotify"
  inotify=
}

# ---- places ----------------------------------------------------------------

# python_env [NAME]: the Python environment that scripts/python/python-env makes, with kubectl, or
# of NAME's own list. Another list of packages, or another Python, is another environment.
python_env() {
  local digest
  digest=$({ cat "$root/scripts/python/requirements${1:+-$1}.txt" && /usr/bin/python3 --version; } | sha256sum)
  printf '%s/python/%s' "$cache" "${digest:0:12}"
}

# The URL of the archive that this Debian host uses.
debian_archive() {
  local codename
  # shellcheck source=/dev/null
  codename=$(. /etc/os-release && [[ $ID == debian ]] && printf '%s' "$VERSION_CODENAME") || die 'this needs Debian'
  apt-get update --print-uris | sed -n "s#^'\(.*\)/dists/$codename/InRelease'.*#\1#p" | sed -n 1p | grep . ||
    die "apt has no entry for Debian's archive"
}

# download_debian FOLDER SUITE PACKAGE...: unpacks into FOLDER/SUITE. apt gets its own lists, so the system's stay as they are.
download_debian() {
  local suite=$2 folder=$1/apt-$2 archive file
  archive=$(debian_archive)
  mkdir -p "$folder"/{lists/partial,cache/archives/partial}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive $suite main" >"$folder/list"
  local apt=(
    apt-get -qq -o "Dir::Etc::SourceList=$folder/list" -o Dir::Etc::SourceParts=/nonexistent -o "Dir::State::Lists=$folder/lists"
    -o "Dir::Cache=$folder/cache" -o Dir::State::status=/dev/null -o Acquire::Languages=none -o Acquire::Retries=3
    -o APT::Sandbox::User=root -o Debug::NoLocking=1 -o APT::Update::Error-Mode=any
  )
  "${apt[@]}" update || die "Debian $suite could not be read"
  env -C "$folder" "${apt[@]}" download "${@:3}" || die "Debian $suite does not have all of: ${*:3}"
  for file in "$folder"/*.deb; do dpkg-deb -x "$file" "$1/$suite"; done
}

# conda_create PREFIX PACKAGE...: without dependencies, because these programs need the C library at most.
conda_create() {
  micromamba create --quiet --yes --no-rc --override-channels --channel conda-forge --no-deps --prefix "$@"
}

# Waits for the job `assets`, says which Kubernetes it chose and why, and sets `mirror` to its path.
await_assets() {
  await_job assets || return
  say "$(tail -n 2 "${job_log[assets]}" | head -n 1)"
  mirror=$(tail -n 1 "${job_log[assets]}")
}
