#!/usr/bin/env bash
# Builds everything and runs every test. The last line is "N passed, N failed", with ", N skipped" where tests were.
set -uo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'EOF'
usage: ./run-tests.sh [--all] [--resume] [--no-setup] [--no-build] [PROJECT ...]

  --all        also the slow tier: chaos, sweeps, fuzzing at length, real model servers (hours, not minutes)
  --resume     skip the projects that have passed in the same tier with the same files, and count their results
  --no-setup   do not look for the native QUIC library, the QUIC stacks to interoperate with, the programs that make hosts, a browser, and ShellCheck
  --no-build   run what was built last
  PROJECT      only test projects whose name contains this text, such as "Cluster"; "lint" is the check of new files

At a terminal, it asks before it installs a system package; RPCNET_INSTALL=yes answers in advance. Without root or passwordless sudo, it
installs nothing. Tests that lack something are skipped, and the end of the output says why.
EOF
}

setup=1 build=1 resume=0 limit=900
projects=()
for argument in "$@"; do
  case $argument in
    --all) export RPCNET_TESTS=all; limit=14400 ;;
    --resume) resume=1 ;;
    --no-setup) setup=0 ;;
    --no-build) build=0 ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; exit 2 ;;
    *) projects+=("$argument") ;;
  esac
done

configuration=Release
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# The compiler and the fast tier's processes end before profile-guided compilation pays off. Neither does optimizing a method after only
# 30 calls (the value is hexadecimal). The JIT compiler also saves time if it needn't map each page of code twice.
[[ ${RPCNET_TESTS-} == all ]] || export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400 DOTNET_EnableWriteXorExecute=0
logs=artifacts/test-logs
[[ ${RPCNET_TESTS-} != all ]] || logs+=/all
mkdir -p "$logs"
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT

# Identifies the files, committed or not. It's empty without git, so that nothing is skipped.
state=$({ git rev-parse 'HEAD^{tree}' && git diff --binary HEAD && git ls-files --others --exclude-standard | git hash-object --stdin-paths
  } 2>/dev/null | git hash-object --stdin 2>/dev/null) || state=

phases='' phase_began=0
end_phase() {
  phases+="$1 $((SECONDS - phase_began)) s, "
  phase_began=$SECONDS
}

wanted() {
  ((${#projects[@]})) || return 0
  local project
  for project in "${projects[@]}"; do [[ $1 == *"$project"* ]] && return 0; done
  return 1
}

# Runs eng/setup/$1.sh. If that fails, its last message says why $2 are skipped.
prepare() {
  local log=$logs/setup-$1.log
  "./eng/setup/$1.sh" 2>&1 | tee "$log" ||
    echo "run-tests: skipped $2: $(sed -n "s/^setup/$1: //p" "$log" | tail -n 1)" >>"$scratch/omissions"
}

if ((setup)); then
  prepare native "the tests that need the system's QUIC library"
  prepare browser "the tests of web pages"
  prepare hosts "the tests on real hosts"
  if wanted RpcNet.Coordination.Tests || wanted RpcNet.Compatibility.Tests || wanted RpcNet.EndToEnd.Tests; then
    prepare stores "the tests with PostgreSQL or Kubernetes"
  fi
  ! wanted RpcNet.AspNetCore.Tests || prepare proxies "the tests with nginx and tinyproxy"
  prepare lint "the check of new shell scripts"
  [[ ${RPCNET_TESTS-} != all ]] || ! wanted RpcNet.AI.Tests || prepare model "the tests with llama.cpp and Ollama"
  ! wanted RpcNet.Doors.Tests || prepare clients "the tests with gRPC and HTTP clients of other languages"
  end_phase setup
fi

# From here on, each job is a process group of its own, so that Ctrl+C can end it with all processes that it has started. The questions
# above need the terminal, which such a group may not read.
set -m

# The script waits for jobs, so this runs at once.
stop() {
  trap - INT TERM
  echo "run-tests: interrupted"
  # The shell would print the commands of each job that ends.
  exec 2>/dev/null
  for job in $(jobs -p); do kill -- "-$job" 2>/dev/null; done
  exit 130
}
trap stop INT TERM

compile() {
  # One compiler process for all projects halves the build; it is ended below.
  dotnet build RpcNet.sln -c $configuration --nologo -v:minimal -p:UseSharedCompilation=true || return
  if [[ ${RPCNET_TESTS-} == all ]]; then
    # The benchmarks use internal types, so a change can break them without breaking a test.
    dotnet build benchmarks/Benchmarks.sln -c $configuration --nologo -v:minimal -p:UseSharedCompilation=true || return
  fi
  # The native compiler takes all cores, which would make other tests late. Its test finds the program up to date, or says why not.
  ! wanted RpcNet.EndToEnd.Tests ||
    dotnet publish tests/assets/RpcNet.Aot.Hosted -p:AllPackages=false -p:BuildProjectReferences=false -p:UseSharedCompilation=true --no-restore &
  # The releases that tests compare with, while the compiler is warm. If a build fails, those tests say why.
  for release in 0.2 0.3; do
    ! wanted RpcNet.Compatibility.Tests || ./eng/build-release.sh $release RpcNet.Compatibility.App $configuration >/dev/null 2>&1 || true
  done
  ! wanted RpcNet.Hosts.Tests || ./eng/build-release.sh 0.3 RpcNet.Hosts.Node $configuration >/dev/null 2>&1 || true
  wait
}

# It asks nothing, and waits for downloads.
{ ((!setup)) || prepare interop "tests with other QUIC stacks"; } </dev/null &
fetching=$!

if ((build)); then
  echo "run-tests: building (log: $logs/build.log)"
  compile </dev/null >"$logs/build.log" 2>&1 &
  wait $!
  built=$?
  dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1
  if ((built)); then
    wait $fetching
    grep -E 'error|warn' "$logs/build.log" | sort -u | head -40
    echo "run-tests: the build failed"
    echo "0 passed, 1 failed"
    exit 1
  fi

  # Reported, but no failure: the advisory may be newer than the commit.
  advisories=$(grep -oE 'NU190[1-4]: .*' "$logs/build.log" | sed 's/ \[.*//' | sort -u)
  [[ -z $advisories ]] || printf 'run-tests: packages with known vulnerabilities:\n%s\n' "$advisories"
fi
wait $fetching
end_phase build

# Runs a project, or its part, at the niceness $2.
run() {
  local project=${1%.Simulation} filter=()
  if ((resume)) && [[ $state && -f $logs/$1.passed && $(<"$logs/$1.passed") == "$state" ]]; then
    echo "run-tests: $1 has passed before"
    return
  fi

  rm -f "$logs/$1.passed"
  # Their tests count what optimized code allocates.
  case $1 in *.Cluster.Tests | *.Core.Tests | *.Serialization.Tests) local -x DOTNET_TC_CallCountThreshold=1E ;; esac
  case $1 in
    RpcNet.Cluster.Tests) filter=(-namespace- "$1.Simulation") ;;
    *.Simulation) filter=(-namespace "$1") ;;
  esac
  # A job at the lowest priority may spend much of its time waiting for a core.
  local seconds=$((${2:-0} ? 2 * limit : limit))
  timeout --foreground --kill-after=20 $seconds nice -n "${2:-0}" dotnet "tests/$project/bin/$configuration/net10.0/$project.dll" -noColor \
    -result-xml "$logs/$1.xml" ${filter[@]+"${filter[@]}"} </dev/null >"$logs/$1.log" 2>&1
  local code=$?
  echo $code >"$logs/$1.code"
  ((code)) || echo "$state" >"$logs/$1.passed"
}

# Lets lanes share a list: it succeeds once for each name.
take() { mkdir "$scratch/$1" 2>/dev/null; }

# Runs a project and reports it. One that was ended at its limit may leave processes behind.
finish() {
  run "$1" &
  local job=$!
  wait $job
  [[ $(<"$logs/$1.code") == 0 ]] || kill -- "-$job" 2>/dev/null
  report "$1"
}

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

# At most two projects run at normal priority, because more would take the time that their timeouts count on. The rest of the cores' time
# goes to jobs at the lowest priority.
#   others     run first, in two lanes; the longest start first, so that the lanes end together
#   clusters   start many processes; they run next, one at a time
#   serial     run one test at a time and often wait, so they can run beside the clusters
#   computing  have only generous time limits; they run beside the clusters, at the lowest priority
#   untimed    have none, so they can wait for idle time from the start; so can the linter
others=() clusters=() serial=() computing=() untimed=()
for folder in tests/*.Tests; do
  name=$(basename "$folder")
  wanted "$name" || continue
  case $name in
    *.AI.* | *.EndToEnd.* | *.Hosts.* | *.Inference.* | *.Shop.*) clusters+=("$name") ;;
    # The slow tier's chaos tests get the machine to themselves.
    *.Interop.* | *.Samples.* | *.Transports.*) if [[ ${RPCNET_TESTS-} == all ]]; then others+=("$name"); else serial+=("$name"); fi ;;
    *.Generators.* | *.Serialization.* | *.Testing.*) computing+=("$name") ;;
    *.Architecture.*) if [[ ${RPCNET_TESTS-} == all ]]; then computing+=("$name"); else untimed+=("$name"); fi ;;
    *.Calls.* | *.Compatibility.* | *.Coordination.* | *.Core.* | *.Doors.*) others=("$name" ${others[@]+"${others[@]}"}) ;;
    RpcNet.Cluster.Tests) others+=("$name") untimed+=("$name.Simulation") ;;
    *) others+=("$name") ;;
  esac
done

{
  ! wanted lint || nice -n 19 ./eng/lint.sh </dev/null >"$logs/lint.log" 2>&1
  linted=$?
  for name in ${untimed[*]-}; do run "$name" 19; done
  exit $linted
} &
idle_lane=$!

for name in ${others[*]-}; do take "$name" && run "$name" && echo "$name" >>"$scratch/unreported"; done &
lane=$!
for name in ${others[*]-}; do take "$name" && finish "$name"; done
wait $lane
for name in $(cat "$scratch/unreported" 2>/dev/null); do report "$name"; done
end_phase "tests in two lanes"

for name in ${serial[*]-}; do run "$name"; done &
for name in ${computing[*]-}; do take "$name" && run "$name" 19; done &
for name in ${clusters[*]-}; do finish "$name"; done
end_phase "tests of clusters"

for name in ${computing[*]-}; do take "$name" && run "$name" 19; done &
wait $idle_lane
linted=$?
wait
for name in ${serial[*]-} ${computing[*]-} ${untimed[*]-}; do report "$name"; done
end_phase "other tests and lint"
if wanted lint; then
  if ((linted == 0)); then passed=$((passed + 1)); else failed=$((failed + 1)); fi
  tail -n 60 "$logs/lint.log"
fi

if ((passed + failed == 0)); then
  echo "run-tests: no test project matches ${projects[*]:-}"
  failed=1
fi

echo "run-tests: ${phases}total $SECONDS s"
[[ ! -f $scratch/omissions ]] || cat "$scratch/omissions"
line="$passed passed, $failed failed"
((skipped)) && line+=", $skipped skipped"
echo "$line"
((failed == 0))
