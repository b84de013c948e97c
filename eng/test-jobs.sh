# shellcheck shell=bash
# Runs and reports the jobs of run-tests.sh. A job is one tier of one project, or a part of that: "nightly/RpcNet.Cluster.Tests-2of5".
: "${logs:?}" "${scratch:?}" "${configuration:?}" "${resume:?}" "${state?}"

passed=0 failed=0 skipped=0

# Prints the jobs of the tier $1 in the project $2. A nightly part should take at most 45 minutes on two cores.
list_jobs() {
  local parts=1 part
  case $1/$2 in
    ci/RpcNet.Hosting.Tests) parts=2 ;;
    nightly/RpcNet.Hosting.Tests) parts=7 ;;
    nightly/RpcNet.Cluster.Tests) parts=5 ;;
    nightly/RpcNet.Deployment.Tests) parts=4 ;;
    nightly/RpcNet.Transports.Tests) parts=3 ;;
  esac
  if ((parts == 1)); then
    echo "$1/$2"
  else
    for ((part = 1; part <= parts; part++)); do echo "$1/$2-${part}of$parts"; done
  fi
}

# Runs the rest of the arguments as the job $1, unless --resume finds that it has passed.
run_command() {
  local job=$1 limit=1800 code
  if ((resume)) && [[ $state && -f $logs/$job.passed && $(<"$logs/$job.passed") == "$state" ]]; then
    echo "run-tests: $job has passed before"
    return
  fi

  [[ $job != nightly/* ]] || limit=14400
  rm -f "$logs/$job.passed"
  timeout --foreground --kill-after=20 $limit "${@:2}" </dev/null >"$logs/$job.log" 2>&1
  code=$?
  echo $code >"$logs/$job.code"
  ((code)) || grep -q '\[FATAL ERROR\]' "$logs/$job.log" || echo "$state" >"$logs/$job.passed"
}

run_job() {
  local project=${1#*/}
  local -x RPCNET_TESTS=${1%/*} RPCNET_PART=
  # The nightly run repeats the other tiers, with more seeds and rows.
  [[ $RPCNET_TESTS != nightly ]] || RPCNET_TESTS=all
  if [[ $project =~ (.*)-([0-9]+)of([0-9]+)$ ]]; then
    project=${BASH_REMATCH[1]} RPCNET_PART=${BASH_REMATCH[2]}/${BASH_REMATCH[3]}
  fi

  # Their tests count what optimized code allocates.
  case $project in *.Cluster.Tests | *.Core.Tests | *.Serialization.Tests) local -x DOTNET_TC_CallCountThreshold=1E ;; esac
  run_command "$1" dotnet "tests/$project/bin/$configuration/net11.0/$project.dll" -noColor -result-xml "$logs/$1.xml"
}

# Waits for build_programs if the job $1 needs its programs, or builds from the same projects.
wait_for_build() {
  case $1 in
    ci/*.Architecture.* | ci/*.Compatibility.* | ci/*.Deployment.*)
      while [[ -d $scratch && ! -f $scratch/built-programs ]]; do sleep 1; done
      ;;
  esac
}

# Runs those of the jobs that no other lane has taken.
run_lane() {
  local job
  for job in "$@"; do
    mkdir "$scratch/${job/\//-}" 2>/dev/null || continue
    wait_for_build "$job"
    echo "run-tests: running $job"
    run_job "$job"
  done
}

# Prints the last count with the name $2 in the log $1. The summaries of xUnit and of dotnet test use the same names.
count() {
  local found
  found=$(grep -E '^ +(total|failed|skipped): [0-9]+$|Total: [0-9]+' "$1" | grep -oiE "$2: [0-9]+" | tail -n 1)
  echo "${found##* }"
}

# Prints a job's result, adds it to the totals, and keeps its failures for the end of the output.
report() {
  local job=$1 log=$logs/$1.log code total bad errors skips good time
  code=$(<"$logs/$job.code")
  total=$(count "$log" total) bad=$(count "$log" failed) errors=$(count "$log" errors) skips=$(count "$log" skipped)
  good=$((total - bad - skips))
  bad=$((bad + errors))
  # xUnit doesn't count an unhandled exception on another thread, and may even exit with 0 after one.
  bad=$((bad + $(grep -c '\[FATAL ERROR\]' "$log")))
  # A crash before or after the summary is a failure as well.
  if [[ -z $total ]] || ((code != 0 && bad == 0)); then
    { echo "$job: ended early or with an error (exit code $code); the end of its log:"; tail -n 40 "$log"; } >>"$scratch/failures"
    bad=1
  fi

  ((total + bad)) || return 0
  passed=$((passed + good)) failed=$((failed + bad)) skipped=$((skipped + skips))
  time=$(sed -nE 's/.*(, Time|  duration): //p' "$log" | tail -n 1)
  printf '%-40s %5d passed, %d failed, %d skipped (%s)\n' "$job" "$good" "$bad" "$((skips))" "$time"
  if ((bad)); then
    { echo "$job failed (log: $log):"; grep -E -A 30 '\[FAIL\]|ERROR\]|^failed ' "$log" | head -n 120; } >>"$scratch/failures"
  fi
  grep -E '^transport conformance: .*: exercised' "$log" | sed 's/^/  /'
  awk '/\[SKIP\]|^skipped / { getline; sub(/^ +/, ""); count[$0]++ }
       END { for (reason in count) printf "  skipped %4d  %s\n", count[reason], reason }' "$log" | sort | cut -c1-170
}
