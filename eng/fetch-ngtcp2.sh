#!/usr/bin/env bash
# Downloads Debian's libngtcp2 and its GnuTLS helper for the package RpcNet.Transports.Ngtcp2.Native. The build runs it.
set -euo pipefail

# Which build RpcNet ships: the newest one in this suite, and none before this version.
suite=trixie-backports
minimum=1.22.1

usage() {
  cat <<'EOF'
usage: eng/fetch-ngtcp2.sh [--release] [FOLDER]

Fills FOLDER (artifacts/ngtcp2) from the machine's own Debian mirror, unless it's filled. Needs no root, and changes
nothing else. apt verifies the signatures. On a failure, it prints why, and doesn't download again for an hour. Remove
FOLDER to try again at once, or to get a newer build.

  --release   ignores an earlier failure, and fails unless apt can read all package lists

On another system with apt, set RPCNET_DEBIAN_SOURCES to a *.sources or *.list file that names a Debian mirror.
EOF
}

release=0
case ${1:-} in
  --release) release=1; shift ;;
  -h | --help) usage; exit 0 ;;
  -*) usage >&2; exit 2 ;;
esac

eng=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=eng/apt-sources.sh
source "$eng/apt-sources.sh"
folder=${1:-$eng/../artifacts/ngtcp2}
choice="$suite $minimum"
attempt="$choice ${RPCNET_DEBIAN_SOURCES:-}"

fail() {
  echo "$1"
  exit 1
}

# A download can fail slowly, so later builds only repeat the reason.
fail_download() {
  local reason
  reason="$1: $(grep -m 1 -E '^(E|W|dpkg-deb): ' "$folder/log" || echo 'it took too long')"
  printf '%s\n%s\n' "$attempt" "$reason" >"$folder/failure"
  fail "$reason"
}

has_failed_recently() {
  [[ -n $(find "$folder" -maxdepth 1 -name failure -mmin -60) && $(head -n 1 "$folder/failure") == "$attempt" ]]
}

run_apt() { LC_ALL=C timeout 600 apt-get -q "${private_apt_options[@]}" "$@"; }

# Copies the library $2 of the package $1 for the architecture $3 into the folder of the runtime identifier $4.
unpack() {
  local package=("$private_apt/debs/$1"_*_"$3.deb") root=$private_apt/$1-$3 found
  found=$(dpkg-deb --field "${package[0]}" Version)
  dpkg --compare-versions "$found" ge "$minimum" || fail_version "$1 $found, but RpcNet needs $minimum or later"
  [[ $found == "${version:=$found}" ]] || fail_version "both $version and $found, but all libraries must have one version"
  dpkg-deb --extract "${package[0]}" "$root"
  mkdir -p "$staging/runtimes/$4/native"
  cp --dereference "$root"/usr/lib/*/"$2" "$staging/runtimes/$4/native/"
}

fail_version() {
  echo "E: it has $1" >"$folder/log"
  fail_download "the mirror can't be used"
}

[[ $(cat "$folder/files/choice" 2>/dev/null) != "$choice" ]] || exit 0
for program in apt-get dpkg-deb flock; do
  command -v $program >/dev/null || fail "this machine has no $program"
done

mkdir -p "$folder"
folder=$(cd "$folder" && pwd)
exec 9>"$folder/lock"
flock 9
[[ $(cat "$folder/files/choice" 2>/dev/null) != "$choice" ]] || exit 0

# Files of an earlier choice may lack a fix.
staging=$folder/staging
rm -rf "$folder/files" "$staging"
if ((!release)) && has_failed_recently; then
  fail "$(tail -n 1 "$folder/failure") (remove $folder to try again now)"
fi

make_download_apt "$suite" amd64 arm64 || fail "apt has no source for Debian here, and RPCNET_DEBIAN_SOURCES names none"
trap 'rm -rf "$private_apt" "$staging"' EXIT
if ((release)) && [[ $suite != *-backports ]] && ! grep -rqF "$suite-security" "$private_apt/sources"; then
  fail "apt has no source for Debian's security updates here"
fi

run_apt update --error-on=any >"$folder/log" 2>&1 || ((!release)) || fail_download "apt can't read the package lists"
mkdir "$private_apt/debs"
(cd "$private_apt/debs" && run_apt download {libngtcp2-16,libngtcp2-crypto-gnutls8}:{amd64,arm64}) >>"$folder/log" 2>&1 ||
  fail_download "apt can't download it"

version=
for target in amd64:linux-x64 arm64:linux-arm64; do
  unpack libngtcp2-16 libngtcp2.so.16 "${target%:*}" "${target#*:}"
  unpack libngtcp2-crypto-gnutls8 libngtcp2_crypto_gnutls.so.8 "${target%:*}" "${target#*:}"
done

cp "$private_apt/libngtcp2-16-amd64/usr/share/doc/libngtcp2-16/copyright" "$staging/runtimes/ngtcp2-LICENSE.txt"
(cd "$staging" && echo "$version" && sha256sum runtimes/*/native/*) >"$staging/manifest.txt"
echo "$choice" >"$staging/choice"
mv "$staging" "$folder/files"
rm -f "$folder/failure"
