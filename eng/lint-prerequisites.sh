#!/usr/bin/env bash
# Installs Debian's ShellCheck for eng/lint.sh, where it's missing. At a terminal, it asks first.
set -uo pipefail

say() { printf 'lint-prerequisites: %s\n' "$*"; }

command -v shellcheck >/dev/null && exit 0
if ! command -v apt-get >/dev/null || [[ $(id -u) -ne 0 ]]; then
  say "install shellcheck with your package manager."
  exit 1
fi
if [[ -t 0 ]]; then
  read -r -p "Install the package shellcheck? [y/N] " answer
  [[ $answer == [yY]* ]] || exit 1
fi

say "installing shellcheck"
install() { DEBIAN_FRONTEND=noninteractive apt-get -q -o Dpkg::Use-Pty=0 install -y --no-install-recommends shellcheck; }
log=$({ install || { apt-get -q update && install; }; } 2>&1) || { tail -n 5 <<<"$log"; exit 1; }
