#!/usr/bin/env bash
# Builds a test program of the working tree with the sources of a release, which come from the repository's history.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'EOF'
usage: eng/build-release.sh 0.6 PROJECT [CONFIGURATION]

Unpacks the release into artifacts/releases, builds tests/assets/PROJECT there unless it's up to date, and prints the release's folder.
The PROJECT RpcNet.CallBenchmarks is the benchmark, without other systems. The script then prints the folder for 'compare --beside'.
EOF
}

case ${1:-} in
  0.6) commit=edc977802f1b2287b0a00f837f60ecd63b57a44e ;;
  -h | --help) usage; exit 0 ;;
  *) usage >&2; exit 2 ;;
esac
[[ ${2:-} == RpcNet.CallBenchmarks || -n ${2:-} && -f tests/assets/$2/$2.csproj ]] || { usage >&2; exit 2; }
version=$1 project=tests/assets/$2 configuration=${3:-Release}
folder=$PWD/artifacts/releases/$version-${commit:0:7}

if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
  echo "Version $version is built from commit $commit, which this copy doesn't have." >&2
  echo "Run 'git fetch --unshallow', or clone with the whole history (actions/checkout: fetch-depth: 0)." >&2
  exit 1
fi

# Several test projects build in one release's folder, and may run at the same time.
mkdir -p "$folder"
exec 9>"$folder/lock"
! command -v flock >/dev/null || flock 9

if [[ ! -f $folder/unpacked ]]; then
  git archive "$commit" | tar -xf - -C "$folder"
  # The release asks for the SDK of .NET 10.
  rm "$folder/global.json"
  # It saves a download, if the release asks for the same library.
  [[ ! -d artifacts/ngtcp2/files ]] || tar -cf - artifacts/ngtcp2/files | tar -xf - -C "$folder"
  touch "$folder/unpacked"
fi

stamp=$folder/built-$2-$configuration
build() {
  # A release can't be repaired, so warnings of a newer SDK don't count. MSBuild would find the working tree's targets above the folder.
  # The release targets .NET 10, and runs on this machine's runtime.
  # The compiler's server outlives the build, so it must not inherit the lock.
  dotnet build "$@" -c "$configuration" --nologo -v:quiet -nodeReuse:false \
    -p:UseSharedCompilation=true -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:NuGetAudit=false \
    -p:RollForward=Major -p:GenerateDocumentationFile=false -p:EnableSourceControlManagerQueries=false -p:ImportDirectoryBuildTargets=false \
    >"$stamp.log" 2>&1 9>&- || { tail -n 30 "$stamp.log" >&2; exit 1; }
}

sources() { find "$1" \( -name bin -o -name obj \) -prune -o -type f -print | sort; }

if [[ $2 == RpcNet.CallBenchmarks ]]; then
  mkdir -p "$folder/benchmarks/$2"
  sources "$folder/benchmarks/$2" | while read -r file; do rm "$file"; done
  sources "benchmarks/$2" | tar -cf - -T - | tar -xf - -C "$folder"
  build "$folder/benchmarks/$2" -p:Grpc=false -p:SignalR=false -p:StreamJsonRpc=false -p:Orleans=false \
    -p:UsePrecompiled=true "-p:CustomAfterMicrosoftCommonTargets=$folder/eng/precompile/Precompile.targets"
  echo "$folder/benchmarks/$2/bin/$configuration/net10.0"
  exit 0
fi

hash=$({ sources "$project"; echo eng/build-release.sh; } | git hash-object --stdin-paths | git hash-object --stdin)
if [[ ! -f $stamp || $(<"$stamp") != "$hash" ]]; then
  rm -rf "$stamp" "${folder:?}/$project"
  sources "$project" | tar -cf - -T - | tar -xf - -C "$folder"
  build "$folder/$project"
  echo "$hash" >"$stamp"
fi
echo "$folder"
