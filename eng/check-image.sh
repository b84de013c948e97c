#!/usr/bin/env bash
# Runs the RUN lines of deploy/docker/Dockerfile, and shows that they fail without QUIC and that a host then starts with
# QUIC, as the image's user. Instead of a container it uses a minimal root file system of Debian 13 without GnuTLS. Needs
# root, mmdebstrap, Debian's archive and a built sample (dotnet build -c Release); no container engine.
set -euo pipefail
cd "$(dirname "$0")/.."

say() { printf 'check-image: %s\n' "$*"; }

sample=$PWD/samples/ClusterTutorial/bin/${CONFIGURATION:-Release}/net11.0
[[ -f $sample/ClusterTutorial.dll ]] || { say "$sample has no sample; build it first"; exit 1; } >&2
command -v mmdebstrap >/dev/null || { say "install it first: apt-get install mmdebstrap"; exit 1; } >&2

root=$(mktemp -d)
trap 'umount "$root/proc" 2>/dev/null || true; rm -rf "$root"' EXIT
say "a root file system with what .NET needs"

# What Microsoft's images contain beside .NET, by Debian's names.
mmdebstrap --quiet --variant=minbase --include="ca-certificates libicu76 libssl3t64 libstdc++6 tzdata" trixie "$root"
mkdir -p "$root/app" "$root/usr/share/dotnet"
cp -r "$sample/." "$root/app"
runtime=$(dotnet --list-runtimes | sed -n 's/^Microsoft\.NETCore\.App 10\..* \[\(.*\)\/shared\/.*/\1/p' | tail -1)
cp -r "$runtime/dotnet" "$runtime/host" "$runtime/shared" "$root/usr/share/dotnet"
mkdir -p "$root/home/app" && chown 1654:1654 "$root/home/app"
mount -t proc proc "$root/proc"

# Each RUN instruction as one line.
mapfile -t steps < <(sed -e ':join' -e '/\\$/ { N; s/\\\n//; b join' -e '}' deploy/docker/Dockerfile | sed -n 's/^RUN //p')
log=$root/log
run_step() { env -i PATH=/usr/sbin:/usr/bin chroot "$root" /bin/sh -c "$1" >"$log" 2>&1; }

expect_no_quic() {
  if run_step "${steps[-1]}" || ! grep -q 'No QUIC' "$log"; then
    say "the Dockerfile doesn't report the lack of QUIC $1"
    exit 1
  fi >&2
  say "the Dockerfile fails $1"
}

expect_no_quic "without GnuTLS"
for step in "${steps[@]}"; do
  run_step "$step" || { say "this step fails: $step"; cat "$log"; exit 1; } >&2
done
say "the Dockerfile's steps succeed"

mv "$root/app/runtimes" "$root/runtimes"
expect_no_quic "without libngtcp2"
mv "$root/runtimes" "$root/app/runtimes"

: >"$log"
env -i PATH="$PATH" HOME=/home/app DOTNET_ENVIRONMENT=Development DIRECTOR_ADDR=127.0.0.1:0 RpcNet__Transport__Engine=Ngtcp2 \
  timeout --signal=INT 60 chroot --userspec=1654:1654 "$root" /usr/share/dotnet/dotnet /app/ClusterTutorial.dll --role director >"$log" 2>&1 &
host=$!
for _ in {1..300}; do
  if grep -q 'Director ready' "$log" || ! kill -0 $host 2>/dev/null; then break; fi
  read -rt 0.2 <> <(:) || true
done
ready=0
grep -q 'Director ready' "$log" && ready=1
kill -INT $host 2>/dev/null || true
wait $host || true
if ((!ready)); then
  say "the host does not start:"
  cat "$log"
  exit 1
fi >&2
say "the host starts with QUIC"
