#!/usr/bin/env bash
# Packs every package of a clean clone of HEAD, as a release does.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'EOF'
usage: eng/pack.sh [OUTPUT]

Clones HEAD into a temporary folder and packs from there into OUTPUT (artifacts/packages): uncommitted files stay out, and
paths are the same on every machine. REPOSITORY_URL is what packages and SourceLink name as the source.

It fails unless it gets the libngtcp2 that eng/ngtcp2-manifest.txt names. The variable Ngtcp2Source can name a Debian mirror
or an earlier RpcNet package that has it. The script needs jq too.

Each package has a list of all packages that it needs beside it, for scanners: NAME.cdx.json (CycloneDX).
EOF
}

[[ ${1:-} == -h || ${1:-} == --help ]] && { usage; exit 0; }
output=$(mkdir -p "${1:-artifacts/packages}" && cd "${1:-artifacts/packages}" && pwd)
url=${REPOSITORY_URL:-$(git remote get-url origin 2>/dev/null || true)}
[[ $url == https://* ]] || url=https://github.com/rpcnet/rpcnet.git

command -v jq >/dev/null || { echo "pack: install jq first." >&2; exit 1; }

# Adds Debian's packages to the list $1, so that scanners match them with Debian's advisories.
list_ngtcp2() {
  local suite
  read -r suite _ <artifacts/ngtcp2/files/choice
  jq --arg version "$(head -n 1 artifacts/ngtcp2/files/manifest.txt)" --arg distro "${suite%-backports}" '
    [("libngtcp2-16", "libngtcp2-crypto-gnutls8")
      | "pkg:deb/debian/\(.)@\($version | @uri)?distro=\($distro)&upstream=ngtcp2" as $purl
      | {type: "library", "bom-ref": $purl, name: ., version: $version, licenses: [{license: {id: "MIT"}}], purl: $purl}] as $added
    | .metadata.component["bom-ref"] as $root
    | .components += $added
    | (.dependencies[]? | select(.ref == $root) | .dependsOn) += ($added | map(.purl))' "$1" >"$1.new"
  mv "$1.new" "$1"
}

clone=$(mktemp -d)
trap 'rm -rf "$clone"' EXIT
git clone --quiet --no-hardlinks . "$clone"
git -C "$clone" remote set-url origin "$url"
# The earlier package may be among those that are removed next.
if [[ -f ${Ngtcp2Source:-} ]]; then
  mkdir "$clone/artifacts"
  cp "$Ngtcp2Source" "$clone/artifacts/"
  export Ngtcp2Source=$clone/artifacts/${Ngtcp2Source##*/}
fi
rm -f "$output"/*.nupkg "$output"/*.snupkg "$output"/*.cdx.json
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# MSBuild splits a property at each comma.
dotnet pack "$clone/RpcNet.sln" -p:PackageOutputPath="${output//,/%2C}" ${VERSION_SUFFIX:+-p:VersionSuffix=$VERSION_SUFFIX} --nologo -v:quiet -p:ContinuousIntegrationBuild=true \
  -p:RequireNgtcp2=true -p:UseSharedCompilation=true

cd "$clone"
dotnet tool restore >/dev/null
for package in "$output"/*.nupkg; do
  file=$(basename "$package" .nupkg)
  name=${file%%.[0-9]*}
  # Templates and the generator bring nothing along.
  [[ -f src/$name/$name.csproj ]] || continue
  dotnet tool run dotnet-CycloneDX -- "src/$name/$name.csproj" --output "$output" --filename "$file.cdx.json" --output-format Json --disable-package-restore \
    --exclude-dev --set-name "$name" --set-version "${file#"$name".}" --set-type Library >/dev/null
  if grep -q 'RpcNet\.Transports\.Ngtcp2\.Native' "src/$name/obj/project.assets.json"; then list_ngtcp2 "$output/$file.cdx.json"; fi
done
ls "$output"
