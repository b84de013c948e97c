#!/usr/bin/env bash
# Builds a test program of the working tree with the sources of a release, which come from the repository's history.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'EOF'
usage: eng/build-release.sh 0.1|0.2|0.3|0.4|0.5 PROJECT [CONFIGURATION]

Unpacks the release into artifacts/releases, builds tests/assets/PROJECT there unless it's up to date, and prints the release's folder.
The PROJECT RpcNet.LoadTest is the benchmark, without other systems. The script then prints the folder for 'compare --beside'.
EOF
}

case ${1:-} in
  0.1) commit=55d545a8ece0b9b153083600f0552fc2e2335e29 ;;
  0.2) commit=8d1df2838187bbe5a1ac44f4cf86c950e79054a7 ;;
  0.3) commit=f43d2140ae166b7c7b4012859565f667c83fd7e6 ;;
  0.4) commit=7820d0f459b772306a1c510eb7893c6fb17138bd ;;
  0.5) commit=05471526db91748f3a057ff397ce1bcec0526532 ;;
  -h | --help) usage; exit 0 ;;
  *) usage >&2; exit 2 ;;
esac
[[ ${2:-} == RpcNet.LoadTest || -n ${2:-} && -f tests/assets/$2/$2.csproj ]] || { usage >&2; exit 2; }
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
  # It saves a download, if the release asks for the same library.
  [[ ! -d artifacts/ngtcp2/files ]] || tar -cf - artifacts/ngtcp2/files | tar -xf - -C "$folder"
  touch "$folder/unpacked"
fi

stamp=$folder/built-$2-$configuration
build() {
  # A release can't be repaired, so warnings of a newer SDK don't count. MSBuild would find the working tree's targets above the folder.
  # The compiler's server outlives the build, so it must not inherit the lock.
  dotnet build "$@" -c "$configuration" --nologo -v:quiet -nodeReuse:false -p:RpcNetRelease="$version" \
    -p:UseSharedCompilation=true -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:NuGetAudit=false \
    -p:GenerateDocumentationFile=false -p:EnableSourceControlManagerQueries=false -p:ImportDirectoryBuildTargets=false \
    >"$stamp.log" 2>&1 9>&- || { tail -n 30 "$stamp.log" >&2; exit 1; }
}

sources() { find "$1" \( -name bin -o -name obj \) -prune -o -type f -print | sort; }

if [[ $2 == RpcNet.LoadTest ]]; then
  options=(-p:Grpc=false -p:SignalR=false -p:StreamJsonRpc=false -p:Orleans=false)
  if [[ $version == 0.5 ]]; then
    options+=(-p:UsePrecompiled=true "-p:CustomAfterMicrosoftCommonTargets=$folder/eng/precompile/Precompile.targets")

    # The working tree's benchmark builds with this release, and has more scenarios than the release's own.
    sources "$folder/benchmarks/$2" | while read -r file; do rm "$file"; done
    sources "benchmarks/$2" | tar -cf - -T - | tar -xf - -C "$folder"
  else
    # These releases block a thread of the pool while they measure. The working tree doesn't, and would have an unfair lead.
    sed -i.bak 's/Task.Run(commands.Join)/Task.Factory.StartNew(commands.Join, TaskCreationOptions.LongRunning)/' \
      "$folder/benchmarks/$2"/Children/{Client,Server}Process.cs
  fi
  build "$folder/benchmarks/$2" "${options[@]}"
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
