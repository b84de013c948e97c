#!/usr/bin/env bash
# Gets the servers in which the tests keep leases: PostgreSQL, and in the nightly run the API server of Kubernetes with etcd. Safe to run again and
# again. PostgreSQL's package is only unpacked, into artifacts/stores, because installing it would start a server for the whole machine.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

# shellcheck source=eng/install-packages.sh
source eng/install-packages.sh

say() { printf 'setup/stores: %s\n' "$*"; }

folder=$PWD/artifacts/stores

get_postgresql() {
  compgen -G "/usr/lib/postgresql/*/bin/initdb" >/dev/null && return 0
  compgen -G "$folder/usr/lib/postgresql/*/bin/initdb" >/dev/null && return 0
  # The client's package brings the libraries that the server needs.
  install_packages "The tests of leases need PostgreSQL's libraries." postgresql-client libxml2 || return 1
  local package
  package=$(apt-cache depends postgresql | sed -n 's/^ *Depends: \(postgresql-[0-9]*\)$/\1/p')
  say "unpacking $package"
  mkdir -p "$folder"
  if ! (cd "$folder" && apt-get -q download "$package" >/dev/null 2>&1 && dpkg -x "$package"_*.deb . && rm "$package"_*.deb); then
    say "apt could not download PostgreSQL; is the machine offline?"
    return 1
  fi
}

get_kubernetes() {
  [[ ! -x $folder/kubernetes/bin/kube-apiserver ]] || return 0
  command -v micromamba >/dev/null || { say "install micromamba to test with Kubernetes."; return 1; }
  say "fetching kubernetes-server and etcd"
  micromamba create --yes --quiet --prefix "$folder/kubernetes" --override-channels --channel conda-forge kubernetes-server etcd ||
    { say "micromamba could not fetch kubernetes-server; is the machine offline?"; return 1; }
}

get_faketime() {
  compgen -G "/usr/lib/*/faketime/libfaketimeMT.so.1" >/dev/null && return 0
  install_packages "The tests of caches move the clock of a process." libfaketime
}

missing=0
get_postgresql || missing=1
[[ ${RPCNET_TESTS-} != all ]] || get_kubernetes || missing=1
[[ ${RPCNET_TESTS-} != all ]] || get_faketime || missing=1
exit $missing
