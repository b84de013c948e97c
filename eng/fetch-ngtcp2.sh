#!/usr/bin/env bash
# Gets Debian's libngtcp2 and its GnuTLS helper for the package RpcNet.Transports.Ngtcp2.Native. The build runs it.
set -euo pipefail

# eng/ngtcp2-manifest.txt names the build that RpcNet ships, which is from this suite.
suite=forky
# Debian removes a build when it has a newer one. An ordinary build then takes another one, from either suite.
other_suite=trixie-backports
# Earlier versions have CVE-2026-40170.
minimum=1.22.1

usage() {
  cat <<'END'
usage: eng/fetch-ngtcp2.sh [--release] [FOLDER]

Fills FOLDER (artifacts/ngtcp2) from the machine's own Debian mirror, unless it's filled. Needs no root, and changes
nothing else. apt verifies the signatures. It takes the build that eng/ngtcp2-manifest.txt names, or else the newest one
that this machine can load. On a failure, it prints why, and doesn't download again for an hour. Remove FOLDER to try
again at once.

  --release   takes only the version and checksums of eng/ngtcp2-manifest.txt, and ignores an earlier failure

On a system other than Debian, set one of these to a full path:

  RPCNET_NGTCP2_DEBS      a folder with Debian's libngtcp2-16 and libngtcp2-crypto-gnutls8, each for amd64 and arm64
  RPCNET_DEBIAN_SOURCES   a *.sources or *.list file that names a Debian mirror; needs apt
END
}

release=0
case ${1:-} in
  --release) release=1; shift ;;
  -h | --help) usage; exit 0 ;;
  -*) usage >&2; exit 2 ;;
esac

export LC_ALL=C
eng=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=eng/apt-sources.sh
source "$eng/apt-sources.sh"
folder=${1:-$eng/../artifacts/ngtcp2}
pinned_manifest=$(tr -d '\r' <"$eng/ngtcp2-manifest.txt")
pinned=${pinned_manifest%%$'\n'*}
choice="$suite $pinned"
attempt="$choice ${RPCNET_DEBIAN_SOURCES:-}"

fail() {
  echo "$1"
  exit 1
}

# A download can fail slowly, so later builds only repeat the reason.
fail_download() {
  printf '%s\n%s\n' "$attempt" "$1" >"$folder/failure"
  fail "$1"
}

has_failed_recently() {
  [[ -n $(find "$folder" -maxdepth 1 -name failure -mmin -60) && $(head -n 1 "$folder/failure") == "$attempt" ]]
}

# Prints the manifest for the version $1 and the files in the folder $2.
make_manifest() { (cd "$2" && echo "$1" && sha256sum runtimes/*/native/*); }

is_filled() {
  [[ $(cat "$folder/files/choice" 2>/dev/null) == "$choice" ]] || return 1
  ((release)) || return 0
  [[ $(make_manifest "$(head -n 1 "$folder/files/manifest.txt")" "$folder/files") == "$pinned_manifest" ]]
}

# Extracts the files and the control file of the package $1 into the folder $2.
extract() {
  mkdir -p "$2"
  if command -v dpkg-deb >/dev/null; then
    dpkg-deb --extract "$1" "$2" && dpkg-deb --field "$1" >"$2/control"
  else
    ar p "$1" data.tar.xz | tar -xJ -C "$2" && ar p "$1" control.tar.xz | tar -xJ -C "$2"
  fi
}

# Debian adds "+b1" when it builds the same source again, often for one architecture only.
without_rebuild() { sed -E 's/\+b[0-9]+$//'; }

# Copies the library $3 of the package $2 in the folder $1, for the architecture $4 and the runtime identifier $5.
unpack() {
  local packages=("$1/$2"_*_"$4.deb") root=$work/roots/$2-$4 found
  [[ ${#packages[@]} == 1 && -f ${packages[0]} ]] || fail "it must have exactly one $2_VERSION_$4.deb"
  extract "${packages[0]}" "$root" 2>>"$folder/log" || fail "${packages[0]##*/} can't be unpacked: $(tail -n 1 "$folder/log")"
  grep -qx "Architecture: $4" "$root/control" || fail "${packages[0]##*/} isn't for $4"
  found=$(sed -n 's/^Version: //p' "$root/control" | without_rebuild)
  printf '%s\n' "$minimum" "${found%%-*}" | sort -CV || fail "it has $2 $found, but RpcNet needs $minimum or later"
  [[ $found == "${version:=$found}" ]] || fail "it has both $version and $found, but all libraries must have one version"
  mkdir -p "$staging/runtimes/$5/native"
  cp --dereference "$root"/usr/lib/*/"$3" "$staging/runtimes/$5/native/" 2>>"$folder/log" || fail "$2 $found has no $3"
}

# Fills $staging from the packages in the folder $1, or prints why they can't be used. Call it in a subshell.
stage() {
  local version='' target missing
  rm -rf "$staging" "$work/roots"
  for target in amd64:linux-x64 arm64:linux-arm64; do
    unpack "$1" libngtcp2-16 libngtcp2.so.16 "${target%:*}" "${target#*:}"
    unpack "$1" libngtcp2-crypto-gnutls8 libngtcp2_crypto_gnutls.so.8 "${target%:*}" "${target#*:}"
  done

  cp "$work/roots/libngtcp2-16-amd64/usr/share/doc/libngtcp2-16/copyright" "$staging/runtimes/ngtcp2-LICENSE.txt" ||
    fail "libngtcp2-16 $version has no license"
  make_manifest "$version" "$staging" >"$staging/manifest.txt"
  [[ $(<"$staging/manifest.txt") != "$pinned_manifest" ]] || return 0
  ((!release)) || fail "it has a build of $version, but a release needs $pinned with the checksums in eng/ngtcp2-manifest.txt"

  # A newer build may need a newer glibc or GnuTLS.
  missing=$(ldd "$staging"/runtimes/*/native/* 2>&1 | grep -o -m 1 'version .* not found' || true)
  [[ -z $missing ]] || fail "this machine can't load $version: $missing"
}

run_apt() { timeout 600 apt-get -q "${private_apt_options[@]}" "$@"; }

apt_problem() { echo "apt can't download it: $(grep -m 1 -E '^(E|W): ' "$folder/log" || echo "the mirror doesn't offer it")"; }

# Prints the mirror's versions of the package $1, the newest first.
list_versions() { apt-cache "${private_apt_options[@]}" madison "$1" 2>>"$folder/log" | awk '{ print $3 }'; }

# Like stage, for the mirror's packages of the version $1.
download_and_stage() {
  local package version wanted=() debs=$private_apt/debs-$1
  for package in {libngtcp2-16,libngtcp2-crypto-gnutls8}:{amd64,arm64}; do
    for version in $(list_versions "$package"); do
      if [[ $(without_rebuild <<<"$version") == "$1" ]]; then
        wanted+=("$package=$version")
        break
      fi
    done
  done

  mkdir "$debs"
  (cd "$debs" && run_apt download "${wanted[@]}") >"$folder/log" 2>&1 || fail "$(apt_problem)"
  stage "$debs"
}

stage_from_mirror() {
  local versions version problem first_problem=''
  if ((!release)) && has_failed_recently; then
    fail "$(tail -n 1 "$folder/failure") (remove $folder to try again now)"
  fi

  if ! command -v apt-get >/dev/null || ! make_download_apt "$suite $other_suite" amd64 arm64; then
    fail "this machine has no Debian mirror, and RPCNET_NGTCP2_DEBS names no folder with Debian's packages"
  fi

  # One suite is enough.
  run_apt update >"$folder/log" 2>&1 || true
  versions=$(list_versions libngtcp2-16:amd64 | without_rebuild | awk '!seen[$0]++' || true)
  [[ -n $versions ]] || fail_download "$(apt_problem)"
  for version in $(grep -xF "$pinned" <<<"$versions") $(grep -vxF "$pinned" <<<"$versions"); do
    if problem=$(download_and_stage "$version"); then return; fi
    first_problem=${first_problem:-$problem}
  done

  fail_download "the mirror can't be used: $first_problem"
}

! is_filled || exit 0
command -v flock >/dev/null || fail "this machine has no flock"
mkdir -p "$folder"
folder=$(cd "$folder" && pwd)
exec 9>"$folder/lock"
flock 9
! is_filled || exit 0

# Files of an earlier choice may lack a fix.
[[ $(cat "$folder/files/choice" 2>/dev/null) == "$choice" ]] || rm -rf "$folder/files"
work=$folder/work
staging=$work/files
trap 'rm -rf "$work" "${private_apt:-$work}"' EXIT
if [[ -n ${RPCNET_NGTCP2_DEBS:-} ]]; then
  problem=$(stage "$RPCNET_NGTCP2_DEBS") || fail "the folder $RPCNET_NGTCP2_DEBS can't be used: $problem"
else
  stage_from_mirror
fi

echo "$choice" >"$staging/choice"
rm -rf "$folder/files" "$folder/failure"
mv "$staging" "$folder/files"
