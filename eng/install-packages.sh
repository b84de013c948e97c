#!/usr/bin/env bash
# For other scripts to source: the only way in which they change the system. They define say(), which prints a line with their name.
#
# At a terminal, nothing is installed without a yes. Without one, as in CI, or with RPCNET_INSTALL=yes, nothing is asked. Without root or
# passwordless sudo, nothing is installed.

install_allowed=0

as_root() {
  ((install_allowed)) || { say "call confirm_install before $1."; return 1; }
  if [[ $(id -u) -eq 0 ]]; then "$@"; else sudo -n "$@"; fi
}

apt_get() { as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -o Dpkg::Use-Pty=0 "$@"; }

# Uses the terminal itself, because the standard streams may be pipes.
ask() (
  # A background job then fails to read instead of being stopped.
  trap '' TTIN TTOU
  printf '%s [y/N] ' "$1" >/dev/tty
  read -r answer </dev/tty 2>/dev/null || echo >/dev/tty
  [[ ${answer-} =~ ^[yY]([eE][sS])?$ ]]
)

# Allows as_root and apt_get, or says why not and fails. $1 names the packages, and $2 is what else to know before answering.
confirm_install() {
  install_allowed=0
  if ! command -v apt-get >/dev/null; then
    say "there's no apt-get; install $1 with your package manager."
    return 1
  fi
  if [[ $(id -u) -ne 0 ]] && ! sudo -n true 2>/dev/null; then
    say "installing $1 needs root: sudo $0"
    return 1
  fi
  if [[ ${RPCNET_INSTALL-} != yes ]] && (: </dev/tty) 2>/dev/null && ! ask "${2:+$2 }Install $1 with apt-get?"; then
    say "you didn't agree to install $1."
    return 1
  fi
  install_allowed=1
}

# Installs packages from the machine's own sources. $1 is a sentence that says what needs them.
install_packages() {
  local reason=$1 log
  shift
  confirm_install "$*" "$reason" || return 1
  say "installing $*"
  local install=(apt_get install -y --no-install-recommends "$@")
  log=$({ "${install[@]}" || { apt_get update && "${install[@]}"; }; } 2>&1) && return 0
  tail -n 5 <<<"$log"
  say "apt could not install $*; is the machine offline?"
  return 1
}
