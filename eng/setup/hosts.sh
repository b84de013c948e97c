#!/usr/bin/env bash
# Installs the programs that tests/RpcNet.Deployment.Tests/Hosts builds its hosts with, where they're missing: ip, nft, dnsmasq, nsenter. Safe to run
# again and again. No service is started: dnsmasq-base is the program alone, and nftables comes with its service disabled.
set -uo pipefail

# shellcheck source=eng/install-packages.sh
source "$(dirname "${BASH_SOURCE[0]}")/../install-packages.sh"

say() { printf 'setup/hosts: %s\n' "$*"; }

# Debian keeps some of them out of the PATH of ordinary users.
PATH=$PATH:/usr/sbin:/sbin

[[ $(uname -s) == Linux ]] || { say "hosts are made of Linux network namespaces; nothing to install on $(uname -s)."; exit 1; }
# The tests themselves need root, so sudo is of no use here.
[[ $(id -u) -eq 0 ]] || { say "network namespaces need root."; exit 1; }

missing=()
declare -A packages=([ip]=iproute2 [nft]=nftables [dnsmasq]=dnsmasq-base [nsenter]=util-linux)
for program in ip nft dnsmasq nsenter; do
  command -v "$program" >/dev/null || missing+=("${packages[$program]}")
done
((${#missing[@]})) || { say "ip, nft, dnsmasq and nsenter are installed; nothing to do."; exit 0; }

install_packages "The tests on real hosts need more programs." "${missing[@]}" || exit 1
say "ready."
