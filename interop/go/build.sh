#!/usr/bin/env bash
# Builds the peers in Go into the folder $1, with the compiler and the packages that eng/setup/interop.sh has fetched.
set -euo pipefail
target=$(realpath -m "$1")
cd "$(dirname "${BASH_SOURCE[0]}")"
root=$(realpath ../../artifacts/interop)
# Packages come from GOPATH; nothing is downloaded.
export GOROOT=$root/go/usr/lib/go-1.23 GOPATH=$root/go/usr/share/gocode GOCACHE=$root/go-cache
export GO111MODULE=off GOTOOLCHAIN=local GOFLAGS=-buildvcs=false GOTELEMETRY=off CGO_ENABLED=0
mkdir -p "$target"
(cd echo && "$GOROOT/bin/go" build -o "$target/echo" .)
quic=$GOPATH/src/github.com/quic-go/quic-go
# quic-go 0.46 takes a missing max_idle_timeout for 0 ms, and then gives up after three probe timeouts. In RFC 9000, it means none.
sed 's/if s.idleTimeout > 0 && params.MaxIdleTimeout </if params.MaxIdleTimeout > 0 \&\& params.MaxIdleTimeout </' \
  "$quic/connection.go" >"$target/idle.go"
printf '{"Replace":{"%s":"%s"}}\n' "$quic/connection.go" "$target/idle.go" >"$target/idle.json"
(cd rpcclient && "$GOROOT/bin/go" build -overlay "$target/idle.json" -o "$target/rpcclient" .)
# The hostile peer has a quic-go of its own, with one more file in it, and one that bears answers which it did not ask for.
sed 's/err = errors.New("unexpected PATH_RESPONSE frame")/err = nil/' "$quic/connection.go" >"$target/connection.go"
printf '{"Replace":{"%s":"%s","%s":"%s"}}\n' \
  "$quic/hostile.go" "$PWD/hostile-hook/hook.go" "$quic/connection.go" "$target/connection.go" >"$target/overlay.json"
(cd hostile && "$GOROOT/bin/go" build -overlay "$target/overlay.json" -o "$target/hostile" .)
