#!/usr/bin/env bash
# Gets the proxies that WebSockets are tested through: nginx and tinyproxy. Safe to run again and again. Their packages are only unpacked,
# into artifacts/proxies, because installing them would start servers for the whole machine.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

say() { printf 'setup/proxies: %s\n' "$*"; }

folder=$PWD/artifacts/proxies

# A fresh machine may have no package lists. Private ones need no root.
download() {
  local lists=(-o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder/lists/cache")
  apt-get download "$1" || { mkdir -p lists/partial lists/cache && apt-get "${lists[@]}" update && apt-get "${lists[@]}" download "$1"; }
}

# $1 is the package, and $2 its program.
unpack() {
  [[ ! -x /$2 && ! -x $folder/$2 ]] || return 0
  command -v apt-get >/dev/null || { say "there's no apt-get; install nginx and tinyproxy with your package manager."; return 1; }
  say "unpacking $1"
  mkdir -p "$folder"
  if ! (cd "$folder" && download "$1" >/dev/null 2>&1 && dpkg -x "$1"_*.deb . && rm "$1"_*.deb && [[ -x $2 ]]); then
    say "apt could not download $1; is the machine offline?"
    return 1
  fi
}

unpack nginx usr/sbin/nginx && unpack tinyproxy-bin usr/bin/tinyproxy
