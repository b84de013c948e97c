#!/usr/bin/env bash
# Starts samples/Inference: a director, three workers and a page to chat with them.
set -uo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<'END'
usage: ./run-inference.sh [--benchmark] [SETTING=VALUE ...]

Builds and starts a director and three workers. Open http://localhost:5080 to chat with them. Ctrl+C ends them all.

  --benchmark                      measure embeddings instead: in one process, and on the workers with and without batches

  WORKER_FAILURE_ENABLED=true      make the workers fail in turns: each one works for 10 seconds and is down for 5
  Urls=http://localhost:8080       use another port for the page
  Chat:Endpoint=URL Chat:Model=M   chat with a model that has OpenAI's API, such as Ollama's at http://localhost:11434/v1

All settings can also be environment variables (Chat__Model=M). samples/Inference/README.md says more.
END
}

mode=() settings=()
for argument in "$@"; do
  case $argument in
    --benchmark) mode=(--Benchmark=true) ;;
    -h | --help) usage; exit 0 ;;
    ?*=*) settings+=("--${argument#--}") ;;
    *) usage >&2; exit 2 ;;
  esac
done

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_ENVIRONMENT=Development
echo "Building samples/Inference. The first time, this takes a few minutes and downloads the embedding model (83 MB)."
if ! output=$(dotnet build samples/Inference -c Release --nologo -v:quiet); then
  grep error <<<"$output" | sort -u | head -20
  exit 1
fi
# macOS has a bash that takes an empty array for an unset one.
exec samples/Inference/bin/Release/net11.0/Inference ${mode[@]+"${mode[@]}"} ${settings[@]+"${settings[@]}"}
