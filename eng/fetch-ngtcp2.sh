#!/usr/bin/env bash
# Gets Debian's libngtcp2 and its GnuTLS helper for the package RpcNet.Transports.Ngtcp2.Native. A build on Linux runs it
# if no source is named. It only downloads with apt: the program in eng/FetchNgtcp2 unpacks and verifies.
set -euo pipefail

# eng/ngtcp2-manifest.txt names the build that RpcNet ships, which is from the first suite. Debian removes a build when it
# has a newer one. An ordinary build then takes another one, from either suite.
suites='forky trixie-backports'

usage() {
  cat <<'END'
usage: eng/fetch-ngtcp2.sh [--release] [FOLDER]

Fills FOLDER (artifacts/ngtcp2) from the machine's own Debian mirror, unless it's filled. Needs no root, and changes
nothing else. apt verifies the signatures. It takes the build that eng/ngtcp2-manifest.txt names, or else the newest one
that this machine can load. On a failure, it prints why, and doesn't download again for an hour. Remove FOLDER to try
again at once.

  --release   takes only the version and checksums of eng/ngtcp2-manifest.txt, and ignores an earlier failure

To use another source, set one of these variables:

  Ngtcp2Source            a Debian mirror's address, an earlier RpcNet package or a folder; takes only the pinned build
  RPCNET_DEBIAN_SOURCES   a *.sources or *.list file that names a Debian mirror; needs apt
END
}

release=
case ${1:-} in
  --release) release=$1; shift ;;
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
attempt="$pinned ${RPCNET_DEBIAN_SOURCES:-}"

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

is_current() { [[ $(cat "$folder/files/choice" 2>/dev/null) == *" $pinned" ]]; }

# Saves the download, and the time to compile the program.
is_filled() {
  is_current || return 1
  [[ $release || ${Ngtcp2Source:-} ]] || return 0
  [[ $(cd "$folder/files" && head -n 1 manifest.txt && sha256sum runtimes/*/native/*) == "$pinned_manifest" ]]
}

# Fills the folder from the source in Ngtcp2Source, or with the arguments --debs FOLDER, or prints why it can't.
# The compiler's server outlives the script, so it must not inherit the lock.
run_program() {
  ArtifactsPath=$program DOTNET_NOLOGO=1 MSBUILDDISABLENODEREUSE=1 "${DOTNET_HOST_PATH:-dotnet}" run \
    --project "$eng/FetchNgtcp2" -p:RunAnalyzers=false -p:NuGetAudit=false \
    -- "$eng/ngtcp2-manifest.txt" "$folder" "$@" ${release:+"$release"} 2>&1 9>&-
}

# Debian adds "+b1" when it builds the same source again, often for one architecture only.
without_rebuild() { sed -E 's/\+b[0-9]+$//'; }

run_apt() { timeout 600 apt-get -q "${private_apt_options[@]}" "$@"; }

apt_problem() { echo "apt can't download it: $(grep -m 1 -E '^(E|W): ' "$folder/log" || echo "the mirror doesn't offer it")"; }

# Prints the mirror's versions of the package $1, the newest first.
list_versions() { apt-cache "${private_apt_options[@]}" madison "$1" 2>>"$folder/log" | awk '{ print $3 }'; }

# Fills the folder from the mirror's packages of the version $1, or prints why it can't. Call it in a subshell.
fill_with_version() {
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
  run_program --debs "$debs"
}

fill_from_mirror() {
  local versions version problem first_problem=''
  if [[ ! $release ]] && has_failed_recently; then
    fail "$(tail -n 1 "$folder/failure") (remove $folder to try again now)"
  fi

  if ! command -v apt-get >/dev/null || ! make_download_apt "$suites" amd64 arm64; then
    fail "this machine has no Debian mirror, and Ngtcp2Source isn't set"
  fi

  # One suite is enough.
  run_apt update >"$folder/log" 2>&1 || true
  versions=$(list_versions libngtcp2-16:amd64 | without_rebuild | awk '!seen[$0]++' || true)
  [[ -n $versions ]] || fail_download "$(apt_problem)"
  for version in $(grep -xF "$pinned" <<<"$versions") $(grep -vxF "$pinned" <<<"$versions"); do
    if problem=$(fill_with_version "$version"); then return; fi
    first_problem=${first_problem:-${problem#*" be used: "}}
  done

  fail_download "the mirror can't be used: $first_problem"
}

! is_filled || exit 0
mkdir -p "$folder"
folder=$(cd "$folder" && pwd)
program=$(mktemp -d "$folder/program-XXXXXX")
trap 'rm -rf "$program" "${private_apt:-$program}"' EXIT
if [[ ${Ngtcp2Source:-} ]]; then
  run_program
  exit
fi

# Parallel builds download once. The program has a lock of its own.
if command -v flock >/dev/null; then
  exec 9>"$folder/apt-lock"
  flock 9
  ! is_filled || exit 0
fi

# Files for an earlier pin may lack a fix.
[[ ! -d $folder/files ]] || is_current || rm -rf "$folder/files"
fill_from_mirror
