#!/usr/bin/env bash
# Builds everything and runs every test. The last line is "N passed, N failed", with ", N skipped" where tests were.
set -uo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'EOF'
usage: ./run-tests.sh [--all] [--no-setup] [--no-build] [PROJECT ...]

  --all        also the slow tier: chaos, sweeps, fuzzing at length (hours, not minutes)
  --no-setup   do not look for the native QUIC library, the QUIC stacks to interoperate with, the programs that make hosts, a browser, and ShellCheck
  --no-build   run what was built last
  PROJECT      only test projects whose name contains this text, such as "Cluster"; "lint" is the check of new files

At a terminal, it asks before it installs a system package; RPCNET_INSTALL=yes answers in advance. Without root or passwordless sudo, it
installs nothing. Tests that lack something are skipped, and the end of the output says why.
EOF
}

setup=1 build=1 limit=900
projects=()
for argument in "$@"; do
  case $argument in
    --all) export RPCNET_TESTS=all; limit=14400 ;;
    --no-setup) setup=0 ;;
    --no-build) build=0 ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; exit 2 ;;
    *) projects+=("$argument") ;;
  esac
done

configuration=Release
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# The compiler and the fast tier's processes end before profile-guided compilation pays off.
[[ ${RPCNET_TESTS-} == all ]] || export DOTNET_TieredPGO=0
logs=artifacts/test-logs
mkdir -p "$logs"

wanted() {
  ((${#projects[@]})) || return 0
  local project
  for project in "${projects[@]}"; do [[ $1 == *"$project"* ]] && return 0; done
  return 1
}

# Runs eng/$1-prerequisites.sh. If that fails, its last message says why $2 are skipped.
omissions=()
prepare() {
  local log=$logs/$1-prerequisites.log
  "./eng/$1-prerequisites.sh" 2>&1 | tee "$log" ||
    omissions+=("run-tests: skipped $2: $(sed -n "s/^$1-prerequisites: //p" "$log" | tail -n 1)")
}

if ((setup)); then
  prepare native "the tests that need a QUIC library"
  prepare browser "the tests of web pages"
  prepare hosts "the tests on real hosts"
  prepare lint "the check of new shell scripts"
  prepare interop "tests with other QUIC stacks"
fi

# From here on, each job is a process group of its own, so that Ctrl+C can end it with all processes that it has started. The questions
# above need the terminal, which such a group may not read.
set -m

if ((build)); then
  echo "run-tests: building (log: $logs/build.log)"
  # One compiler process for all projects halves the build; it is ended below.
  dotnet build RpcNet.sln -c $configuration --nologo -v:minimal -p:UseSharedCompilation=true >"$logs/build.log" 2>&1
  built=$?
  if ((built == 0)) && [[ ${RPCNET_TESTS-} == all ]]; then
    # The benchmarks use internal types, so a change can break them without breaking a test.
    dotnet build benchmarks/Benchmarks.sln -c $configuration --nologo -v:minimal -p:UseSharedCompilation=true >>"$logs/build.log" 2>&1
    built=$?
  fi
  # The release that the compatibility tests compare with, while the compiler is warm. If it fails, they say why.
  ((built)) || ! wanted RpcNet.Compatibility.Tests || ./eng/build-release.sh 0.2 RpcNet.Compatibility.App $configuration >/dev/null 2>&1
  dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1
  if ((built)); then
    grep -E 'error|warn' "$logs/build.log" | sort -u | head -40
    echo "run-tests: the build failed"
    echo "0 passed, 1 failed"
    exit 1
  fi

  # Reported, but no failure: the advisory may be newer than the commit.
  advisories=$(grep -oE 'NU190[1-4]: .*' "$logs/build.log" | sed 's/ \[.*//' | sort -u)
  [[ -z $advisories ]] || printf 'run-tests: packages with known vulnerabilities:\n%s\n' "$advisories"
fi

run() {
  timeout --foreground --kill-after=20 $limit nice -n "${2:-0}" dotnet "tests/$1/bin/$configuration/net10.0/$1.dll" -noColor >"$logs/$1.log" 2>&1
  echo $? >"$logs/$1.code"
}

# Runs a project and reports it. One that was ended at its limit may leave processes behind.
finish() {
  run "$1" &
  local job=$!
  wait $job
  [[ $(<"$logs/$1.code") == 0 ]] || kill -- "-$job" 2>/dev/null
  report "$1"
}

# The script waits for jobs, so this runs at once.
stop() {
  trap - INT TERM
  echo "run-tests: interrupted"
  for job in $(jobs -p); do kill -- "-$job" 2>/dev/null; done
  exit 130
}
trap stop INT TERM

passed=0 failed=0 skipped=0
report() {
  local name=$1 log=$logs/$1.log code summary total errors bad skips idle good
  code=$(<"$logs/$name.code")
  summary=$(grep -E 'Total: [0-9]+, Errors: [0-9]+, Failed: [0-9]+' "$log" | tail -n 1)
  if [[ -z $summary ]]; then
    echo "$name: no test ran (exit code $code); the end of its log:"
    tail -n 40 "$log"
    failed=$((failed + 1))
    return
  fi

  number() { sed -E "s/.*$1: ([0-9]+).*/\1/" <<<"$summary"; }
  total=$(number Total) errors=$(number Errors) bad=$(number Failed) skips=$(number Skipped) idle=$(number 'Not Run')
  good=$((total - bad - skips - idle))
  bad=$((bad + errors))
  # A crash after the summary, or a code that the counts do not explain, is a failure as well.
  if ((code != 0 && bad == 0)); then
    echo "$name: exit code $code although no test failed; the end of its log:"
    tail -n 20 "$log"
    bad=1
  fi
  passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + skips))
  printf '%-34s %5d passed, %d failed, %d skipped (%s)\n' "$name" "$good" "$bad" "$skips" "${summary##*Time: }"
  ((bad)) && grep -E -A 30 '\[FAIL\]|\[ERROR\]' "$log" | head -n 120
  grep -E '^transport conformance: .*: exercised' "$log" | sed 's/^/  /'
  # Which classes were skipped, and why they say so.
  awk '/\[SKIP\]/ { sub(/\(.*/, "", $1); sub(/\.[^.]*$/, "", $1); class = $1; getline; sub(/^ +/, ""); count[class ": " $0]++ }
       END { for (line in count) printf "  skipped %4d  %s\n", count[line], line }' "$log" | sort | cut -c1-170 | head -n 12
}

# Some projects mostly wait, for other programs and for timeouts: they run beside the others. Those that start a cluster of processes run last, one at a
# time. Projects that only compute, and the linter, use the time that those leave, at the lowest priority.
waiting=() others=() alone=() computing=()
for folder in tests/*.Tests; do
  name=$(basename "$folder")
  wanted "$name" || continue
  case $name in
    *.Aspire.* | *.Interop.* | *.Transports.*) waiting+=("$name") ;;
    *.AI.* | *.EndToEnd.* | *.Hosts.* | *.Inference.* | *.Shop.*) alone+=("$name") ;;
    *.Architecture.* | *.Generators.* | *.Serialization.* | *.Testing.*) computing+=("$name") ;;
    *) others+=("$name") ;;
  esac
done

for name in ${waiting[*]-}; do run "$name"; done &
lane=$!
for name in ${others[*]-}; do finish "$name"; done
wait $lane
for name in ${waiting[*]-}; do report "$name"; done
{
  for name in ${computing[*]-}; do run "$name" 19; done
  ! wanted lint || nice -n 19 ./eng/lint.sh </dev/null >"$logs/lint.log" 2>&1
} &
lane=$!
for name in ${alone[*]-}; do finish "$name"; done
wait $lane
linted=$?
for name in ${computing[*]-}; do report "$name"; done
if wanted lint; then
  if ((linted == 0)); then passed=$((passed + 1)); else failed=$((failed + 1)); fi
  tail -n 60 "$logs/lint.log"
fi

if ((passed + failed == 0)); then
  echo "run-tests: no test project matches ${projects[*]:-}"
  failed=1
fi

((${#omissions[@]} == 0)) || printf '%s\n' "${omissions[@]}"
line="$passed passed, $failed failed"
((skipped)) && line+=", $skipped skipped"
echo "$line"
((failed == 0))
