#!/usr/bin/env bash
# Gets the proxies that calls are tested through: nginx, tinyproxy and HAProxy. Safe to run again and again. Their packages are only
# unpacked, into artifacts/proxies, because installing them would start servers for the whole machine.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

say() { printf 'setup/proxies: %s\n' "$*"; }

folder=$PWD/artifacts/proxies

# A fresh machine may have no package lists. Private ones need no root.
download() {
  local lists=(-o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder/lists/cache")
  download_with_libraries "$1" ||
    { mkdir -p lists/partial lists/cache && apt-get "${lists[@]}" update && download_with_libraries "$1" "${lists[@]}"; }
}

# Also gets the libraries that the machine lacks. $1 is the package, and the rest are options of apt-get.
download_with_libraries() {
  local libraries
  mapfile -t libraries < <(apt-get "${@:2}" --simulate --no-install-recommends install "$1" | awk '/^Inst lib/ { print $2 }')
  apt-get "${@:2}" download "$1" "${libraries[@]}"
}

extract() {
  local file
  for file in *.deb; do
    dpkg -x "$file" . && rm "$file" || return 1
  done
}

# $1 is the package, and $2 its program.
unpack() {
  [[ ! -x /$2 && ! -x $folder/$2 ]] || return 0
  command -v apt-get >/dev/null || { say "there's no apt-get; install nginx, tinyproxy and HAProxy with your package manager."; return 1; }
  say "unpacking $1"
  mkdir -p "$folder"
  if ! (cd "$folder" && download "$1" >/dev/null 2>&1 && extract && [[ -x $2 ]]); then
    say "apt could not download $1; is the machine offline?"
    return 1
  fi
}

unpack nginx usr/sbin/nginx && unpack tinyproxy-bin usr/bin/tinyproxy && unpack haproxy usr/sbin/haproxy
