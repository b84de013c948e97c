#!/usr/bin/env bash
# Builds everything and runs the tiers of tests. The last line is "N passed, N failed", with ", N skipped" where tests were.
set -uo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'EOF'
usage: ./run-tests.sh [TIER ...] [--resume] [--no-setup] [--no-build] [PROJECT ...]

  TIER         --everyday, --ci or --nightly; the default is the first two, as in CI. --nightly also repeats the other tiers with all
               seeds, and takes hours.
  --resume     skip the parts that have passed with the same files, and count their results
  --no-setup   do not look for the native QUIC library, the QUIC stacks to interoperate with, the programs that make hosts, a browser, and ShellCheck
  --no-build   run what was built last
  PROJECT      only test projects whose name contains this text, such as "Cluster"; "lint" is the check of new files

At a terminal, it asks before it installs a system package; RPCNET_INSTALL=yes answers in advance. Without root or passwordless sudo, it
installs nothing. Tests that lack something are skipped, and the end of the output says why.
EOF
}

setup=1 build=1 resume=0
tiers=() projects=()
for argument in "$@"; do
  case $argument in
    --everyday | --ci | --nightly) tiers+=("${argument#--}") ;;
    --resume) resume=1 ;;
    --no-setup) setup=0 ;;
    --no-build) build=0 ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; exit 2 ;;
    *) projects+=("$argument") ;;
  esac
done

((${#tiers[@]})) || tiers=(everyday ci)
has_tier() { [[ " ${tiers[*]} " == *" $1 "* ]]; }

# The scripts in eng/setup then also get what only the nightly tests need.
! has_tier nightly || export RPCNET_TESTS=all

configuration=Release
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# Short processes end before profile-guided compilation pays off. Neither does optimizing a method after only 30 calls (the value is
# hexadecimal). The JIT compiler also saves time if it needn't map each page of code twice.
has_tier nightly || export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400 DOTNET_EnableWriteXorExecute=0
logs=artifacts/test-logs
mkdir -p "$logs"
scratch=$(mktemp -d) || exit 1
trap 'rm -rf "$scratch"' EXIT

# Identifies the files, committed or not. It's empty without git, so that nothing is skipped.
state=$({ git rev-parse 'HEAD^{tree}' && git diff --binary HEAD && git ls-files --others --exclude-standard | git hash-object --stdin-paths
  } 2>/dev/null | git hash-object --stdin 2>/dev/null) || state=

# shellcheck source=eng/test-jobs.sh
source eng/test-jobs.sh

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
    echo "run-tests: skipped $2: $(sed -n "s|^setup/$1: ||p" "$log" | tail -n 1)" >>"$scratch/omissions"
}

if ((setup)); then
  prepare native "the tests that need the system's QUIC library"
  prepare browser "the tests of web pages"
  prepare hosts "the tests on real hosts"
  if wanted RpcNet.Cluster.Tests || wanted RpcNet.Compatibility.Tests || wanted RpcNet.Deployment.Tests ||
    wanted RpcNet.Samples.Tests; then
    prepare stores "the tests with PostgreSQL or Kubernetes"
  fi
  if wanted RpcNet.AspNetCore.Tests || wanted RpcNet.Deployment.Tests; then
    prepare proxies "the tests with nginx, tinyproxy and HAProxy"
  fi
  if wanted RpcNet.AspNetCore.Tests; then
    prepare clients "the tests with gRPC and HTTP clients of other languages"
  fi
  prepare lint "the check of new shell scripts"
  ! has_tier nightly || ! wanted RpcNet.AI.Tests || prepare model "the tests with llama.cpp and Ollama"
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
  if has_tier nightly; then
    # The benchmarks use internal types, so a change can break them without breaking a test.
    dotnet build benchmarks/Benchmarks.sln -c $configuration --nologo -v:minimal -p:UseSharedCompilation=true || return
  fi
}

# Builds the programs of the last release, and the Native AOT program. Their tests find them up to date, or say why they can't be built.
build_programs() {
  ! wanted RpcNet.Compatibility.Tests || nice -n 19 ./eng/build-release.sh 0.6 RpcNet.Compatibility.App $configuration
  if wanted RpcNet.Deployment.Tests; then
    nice -n 19 ./eng/build-release.sh 0.6 RpcNet.Hosts.Node $configuration
    nice -n 19 dotnet publish tests/assets/RpcNet.Aot.Hosted --no-restore \
      -p:AllPackages=false -p:BuildProjectReferences=false -p:UseSharedCompilation=true
  fi
  dotnet build-server shutdown --vbcscompiler
  : >"$scratch/built-programs"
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

# Waits for the lanes, and ends the processes that a test which ran into its limit has left behind.
end_lanes() {
  local lane
  wait "$@"
  for lane in "$@"; do kill -- "-$lane" 2>/dev/null; done
}

# The README's command, with the runtime's default settings.
run_dotnet_test() {
  echo "run-tests: running dotnet test"
  run_command everyday/RpcNet.sln env -u DOTNET_TieredPGO -u DOTNET_TC_CallCountThreshold -u DOTNET_EnableWriteXorExecute \
    -u RPCNET_TESTS -u RPCNET_PART DOTNET_CLI_UI_LANGUAGE=en \
    dotnet test -c $configuration --no-build --no-ansi --report-xunit-xml --results-directory "$logs/everyday" &
  end_lanes $!
  report everyday/RpcNet.sln
}

# Runs the tier $1 in two lanes, because more would take the time that the tests' timeouts count on.
run_tier() {
  local clusters=() waiting=() long=() late=() short=() folder job lane
  for folder in tests/*.Tests; do
    wanted "${folder#*/}" || continue
    for job in $(list_jobs "$1" "${folder#*/}"); do
      case $job in
        # They run while build_programs is still at work.
        *.AI.* | *.Samples.*) read -ra clusters <<<"$job ${clusters[*]-}" ;;
        *.Deployment.*) clusters+=("$job") ;;
        *.Transports.*) waiting+=("$job") ;;
        *.AspNetCore.* | *.Cluster.* | *.Hosting.*) long+=("$job") ;;
        *.Architecture.* | *.Compatibility.*) late+=("$job") ;;
        *) short+=("$job") ;;
      esac
    done
  done

  # Only one lane starts clusters of processes, while the other one runs tests that mostly wait. In the nightly tier, these clusters get
  # the machine to themselves. Short jobs come last, so that the lanes end together.
  if [[ $1 == nightly ]]; then
    run_lane ${clusters[*]-} &
    end_lanes $!
  fi
  local shared="${long[*]-} ${late[*]-} ${short[*]-}"
  run_lane ${clusters[*]-} $shared &
  lane=$!
  run_lane ${waiting[*]-} $shared &
  end_lanes $lane $!
  for job in ${clusters[*]-} ${waiting[*]-} $shared; do report "$job"; done
}

# This work has the lowest priority, so it uses the time in which tests wait.
{
  ! has_tier ci || build_programs >"$logs/build-programs.log" 2>&1
  ! wanted lint || nice -n 19 ./eng/lint.sh >"$logs/lint.log" 2>&1
  echo $? >"$logs/lint.code"
} </dev/null &

for tier in "${tiers[@]}"; do
  ((resume)) || rm -f "$logs/$tier"/*.xml
  mkdir -p "$logs/$tier"
  if [[ $tier == everyday ]] && ((${#projects[@]} == 0)); then run_dotnet_test; else run_tier "$tier"; fi
  end_phase "$tier"
done

wait
if wanted lint; then
  if [[ $(<"$logs/lint.code") == 0 ]]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
  tail -n 60 "$logs/lint.log"
fi

if ((passed + failed == 0)); then
  echo "run-tests: no test project matches ${projects[*]:-}"
  failed=1
fi

# CI services may show only the end of a long output.
[[ ! -f $scratch/failures ]] || cat "$scratch/failures"
echo "run-tests: ${phases}total $SECONDS s"
[[ ! -f $scratch/omissions ]] || cat "$scratch/omissions"
line="$passed passed, $failed failed"
((skipped)) && line+=", $skipped skipped"
echo "$line"
((failed == 0))
