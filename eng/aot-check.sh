#!/usr/bin/env bash
# Publishes a program with Native AOT, fails on any warning of trimming or AOT (IL2xxx, IL3xxx), and runs the result. Needs a C compiler
# and linker (Debian: gcc or clang). The last line is "aot-check: passed" or "aot-check: FAILED: why".
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

usage() {
  cat <<'EOF'
usage: eng/aot-check.sh [PROGRAM [OPTION OF dotnet publish ...]]

  core       a server and a client without a host (the default)
  hosted     hosts: settings, [Authorize], a cluster with a singleton, a topic and an agent
  packages   the same with gRPC code, a web application and the optional packages
  trimmed    the same, trimmed but not native
EOF
}

fail() {
  echo "aot-check: FAILED: $*"
  exit 1
}

kind=${1:-core}
out=artifacts/aot/$kind
project=tests/assets/RpcNet.Aot.Hosted options=()
# The trimmed program restores other packages than the solution's build does, so it gets its own folders.
apart=(--use-current-runtime --artifacts-path "$PWD/artifacts/aot/build" -p:RunAnalyzers=false -p:TrimmerSingleWarn=false)
case $kind in
  core) project=tests/assets/RpcNet.Aot.Sample ;;
  hosted) options=(-p:AllPackages=false) ;;
  packages) ;;
  trimmed) options=("${apart[@]}" -p:PublishAot=false -p:PublishTrimmed=true --self-contained) ;;
  -h | --help) usage; exit 0 ;;
  *) usage >&2; exit 2 ;;
esac

command -v clang >/dev/null || command -v gcc >/dev/null || fail "no C compiler; on Debian: apt-get install gcc"
log=$out.log
rm -rf "$out"
mkdir -p "$out"
dotnet publish "$project" -o "$out" --nologo -v:minimal -p:UseSharedCompilation=true "${options[@]}" "${@:2}" >"$log" 2>&1
published=$?
if grep -E 'IL[23][0-9]{3}' "$log" | sort -u | head -40 | grep .; then
  fail "warnings of trimming or AOT (log: $log)"
fi
((published == 0)) || { tail -n 20 "$log"; fail "the publish failed (log: $log)"; }

program=$out/${project##*/}
[[ $kind == trimmed || ! -e $program.dll ]] || fail "$program isn't a native program"
# Its messages need none of them. The name is in the program's symbols.
[[ $kind != hosted ]] || ! grep -qa MessagePack_StandardVisitor "$program" || fail "$program has the converters of Nerdbank.MessagePack"
echo "aot-check: $program, $(stat -c %s "$program") bytes"
timeout 300 "$program" || fail "the program ended with code $?"
echo "aot-check: passed"
