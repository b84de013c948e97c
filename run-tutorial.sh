#!/usr/bin/env bash
# Builds the cluster tutorial and plays it: dotnet run --project samples/ClusterTutorial -- --play
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'EOF'
usage: ./run-tutorial.sh [--keep] [--no-build] [--timed]

Starts a director, two workers and a client, kills a worker, and checks that every task is done exactly once.

  --keep       show the cluster in a browser too, and leave it running at the end, until Ctrl+C
  --no-build   run what was built last
  --timed      also fail if the client needs more than 3 s to go on, or the director 8 s to report the failure
  --untimed    only print those times (the default)

DIRECTOR_PORT, WORKER_A_PORT and WORKER_B_PORT change the ports (61000, 62001, 62002).
EOF
}

build=1
for argument in "$@"; do
  case $argument in
    --keep | --timed | --untimed) ;;
    --no-build) build=0 ;;
    -h | --help) usage; exit 0 ;;
    *) usage >&2; exit 2 ;;
  esac
done

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
configuration=${CONFIGURATION:-Release}
if ((build)); then
  echo "=== Building samples/ClusterTutorial"
  dotnet build samples/ClusterTutorial -c "$configuration" --nologo -v:quiet
fi
exec dotnet "samples/ClusterTutorial/bin/$configuration/net10.0/ClusterTutorial.dll" --play "$@"
