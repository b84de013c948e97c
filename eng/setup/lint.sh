#!/usr/bin/env bash
# Installs Debian's ShellCheck for eng/lint.sh, where it's missing.
set -uo pipefail

# shellcheck source=eng/install-packages.sh
source "$(dirname "${BASH_SOURCE[0]}")/../install-packages.sh"

say() { printf 'setup/lint: %s\n' "$*"; }

command -v shellcheck >/dev/null && exit 0
install_packages "New shell scripts are checked with ShellCheck." shellcheck
