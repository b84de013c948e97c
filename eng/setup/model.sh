#!/usr/bin/env bash
# Fetches the model servers of the nightly run from conda-forge into artifacts/model-servers: llama.cpp and Ollama, about 1 GB. Needs
# micromamba but no root. Does nothing when both are there. If one can't be had, the exit code is 1, and its tests are skipped.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

say() { printf 'setup/model: %s\n' "$*"; }

# Each gets a folder of its own: they bring different versions of the same libraries.
fetch() {
  local package=$1 program=$2 folder=$PWD/artifacts/model-servers/$1
  [[ ! -x $folder/bin/$program ]] || return 0
  command -v micromamba >/dev/null || { say "install micromamba to test with llama.cpp and Ollama."; return 1; }
  say "fetching $package"
  micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "$package=*=cpu*" ||
    { say "micromamba could not fetch $package; is the machine offline?"; return 1; }
}

missing=0
fetch llama.cpp llama-server || missing=1
fetch ollama ollama || missing=1
exit $missing
