#!/usr/bin/env bash
# Feeds the parsers that see strangers' bytes with inputs that a fuzzer evolves by the code they reach: AFL++ and SharpFuzz.
set -uo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
usage: eng/fuzz.sh [--seconds N] [--save] [TARGET ...]

  --seconds N  how long to run each target; default 60
  --save       add what was found to the corpus in tests/assets/RpcNet.Fuzz/Corpus, without inputs that reach no code of their own
  TARGET       default: all; `tests/assets/RpcNet.Fuzz/FuzzTarget.cs` has them

Inputs that break a parser are in artifacts/fuzz/TARGET/found/default/crashes. The script fails if there are any.
TEXT
}

seconds=60 save=0 targets=()
while (($#)); do
  case $1 in
    --seconds) seconds=${2:?}; shift ;;
    --save) save=1 ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; exit 2 ;;
    *) targets+=("$1") ;;
  esac
  shift
done

say() { printf 'fuzz: %s\n' "$*"; }

# shellcheck source=eng/install-packages.sh
source eng/install-packages.sh
command -v afl-fuzz >/dev/null || install_packages "Fuzzing needs AFL++." afl++ || exit 1

folder=$PWD/artifacts/fuzz
app=$folder/app
rm -rf "$folder"
mkdir -p "$folder"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_ROLL_FORWARD=Major
dotnet tool restore >"$folder/build.log" 2>&1 \
  && dotnet publish tests/assets/RpcNet.Fuzz -c Release -o "$app" --nologo -v:quiet -p:UseSharedCompilation=true >>"$folder/build.log" 2>&1 \
  || { tail -n 20 "$folder/build.log"; say "the build failed"; exit 1; }
((${#targets[@]})) || mapfile -t targets < <(dotnet "$app/RpcNet.Fuzz.dll" list)
for target in "${targets[@]}"; do
  mkdir -p "$folder/$target/seeds"
  dotnet "$app/RpcNet.Fuzz.dll" export "$target" "$folder/$target/seeds" 2>>"$folder/build.log" || { say "$target: there is no such target"; exit 2; }
done

# From here on, the assemblies only run under the fuzzer.
for assembly in RpcNet.Abstractions RpcNet.Core RpcNet.Cluster RpcNet.Transports.Ngtcp2 RpcNet.Serialization.MessagePack Nerdbank.MessagePack MessagePack; do
  dotnet sharpfuzz "$app/$assembly.dll" >>"$folder/build.log" 2>&1 || { tail -n 5 "$folder/build.log"; say "$assembly can't be instrumented"; exit 1; }
done

# The program isn't native, and runs on machines whose settings suit other programs better.
export AFL_SKIP_BIN_CHECK=1 AFL_SKIP_CPUFREQ=1 AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES=1 AFL_NO_AFFINITY=1 AFL_NO_UI=1 AFL_FORKSRV_INIT_TMOUT=60000
# Compiled once and for all, code is as fast at the beginning as at the end.
export DOTNET_TieredPGO=0 DOTNET_TC_QuickJitForLoops=0

failed=0
for target in "${targets[@]}"; do
  work=$folder/$target
  afl-fuzz -i "$work/seeds" -o "$work/found" -V "$seconds" -t 5000 -m none -- dotnet "$app/RpcNet.Fuzz.dll" run "$target" >"$work/log" 2>&1
  stats=$work/found/default/fuzzer_stats
  [[ -f $stats ]] || { tail -n 20 "$work/log"; say "$target: the fuzzer didn't start"; failed=1; continue; }
  number() { sed -nE "s/^$1 +: ([0-9.]+).*/\1/p" "$stats"; }
  say "$target: $(number execs_done) inputs, $(number execs_per_sec) a second; $(number corpus_count) in the corpus, $(number saved_crashes) failures, $(number saved_hangs) hangs"
  (($(number saved_crashes) + $(number saved_hangs) == 0)) || failed=1

  if ((save)); then
    afl-cmin -i "$work/found/default/queue" -o "$work/least" -t 5000 -m none -- "$(command -v dotnet)" "$app/RpcNet.Fuzz.dll" run "$target" >>"$work/log" 2>&1 \
      || { tail -n 5 "$work/log"; say "$target: the corpus can't be reduced"; exit 1; }
    dotnet "$app/RpcNet.Fuzz.dll" import "$target" "$work/least" tests/assets/RpcNet.Fuzz/Corpus
  fi
done
exit $failed
