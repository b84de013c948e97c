#!/usr/bin/env bash
# Installs the browser that tests/RpcNet.AspNetCore.Tests drives, where it's missing: Debian's chromium, with fonts for the screenshots. Safe to
# run again and again.
set -uo pipefail

# shellcheck source=eng/install-packages.sh
source "$(dirname "${BASH_SOURCE[0]}")/../install-packages.sh"

say() { printf 'setup/browser: %s\n' "$*"; }

# The places where the tests look.
for browser in "${RPCNET_BROWSER-}" /usr/bin/chromium /usr/bin/google-chrome; do
  [[ -f $browser ]] && { say "$browser is installed; nothing to do."; exit 0; }
done

install_packages "The tests of web pages need a browser; RPCNET_BROWSER can name one." chromium fonts-dejavu-core fonts-inter || exit 1
say "ready."
