#!/usr/bin/env bash
# Fetches the clients with which tests call the gRPC gateway and the HTTP endpoints into artifacts/clients: @grpc/grpc-js and
# openapi-typescript from npm, and for the nightly run grpcurl and grpcio from conda-forge. Needs npm and micromamba, but no root. Does nothing
# when all are there. If one can't be had, the exit code is 1, and its tests are skipped.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

readonly folder=$PWD/artifacts/clients

say() { printf 'setup/clients: %s\n' "$*"; }

fetch_conda() {
  [[ ! -x $folder/conda/bin/grpcurl ]] || return 0
  command -v micromamba >/dev/null || { say "install micromamba to test with grpcurl and grpcio."; return 1; }
  say "fetching grpcurl and grpcio"
  micromamba create --yes --quiet --prefix "$folder/conda" --override-channels --channel conda-forge grpcurl grpcio grpcio-tools ||
    { say "micromamba could not fetch grpcurl and grpcio; is the machine offline?"; return 1; }
}

fetch_npm() {
  [[ ! -f $folder/node_modules/.package-lock.json ]] || return 0
  command -v npm >/dev/null || { say "install Node.js 26 to test with @grpc/grpc-js and openapi-typescript."; return 1; }
  say "fetching @grpc/grpc-js and openapi-typescript"
  mkdir -p "$folder"
  npm install --prefix "$folder" --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel=error \
    @grpc/grpc-js@1 @grpc/proto-loader@0 openapi-typescript@7 openapi-fetch@0 typescript@5 ||
    { say "npm could not fetch the clients; is the machine offline?"; return 1; }
}

missing=0
[[ ${RPCNET_TESTS-} != all ]] || fetch_conda || missing=1
fetch_npm || missing=1
exit $missing
