#!/usr/bin/env bash
# Runs tests/assets/RpcNet.Aot.Sample, a server and a client, for Linux on Arm64 under qemu-user. The emulated system has GnuTLS and no
# libngtcp2, so the calls use the packaged copy. Needs no root: the emulator and the system are unpacked into artifacts/arm64.
# Exits with 77 on a machine that has no Debian mirror to get them from.
set -euo pipefail
cd "$(dirname "$0")/.."
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# shellcheck source=eng/apt-sources.sh
source eng/apt-sources.sh

folder=$PWD/artifacts/arm64

unpack_system() {
  local host package
  if ! { command -v apt-get >/dev/null && host=$(dpkg --print-architecture) && make_download_apt trixie arm64 "$host"; }; then
    echo "check-arm64: apt has no source for Debian here."
    exit 77
  fi

  trap 'rm -rf "$private_apt"' EXIT
  local apt=(apt-get -qq "${private_apt_options[@]}" -o Debug::NoLocking=true)
  "${apt[@]}" update
  "${apt[@]}" --download-only --no-install-recommends install libc6 libstdc++6 libssl3t64 libgnutls30t64
  (cd "$private_apt" && "${apt[@]}" download "qemu-user:$host")

  rm -rf "$folder"
  mkdir -p "$folder/system"
  for package in "$private_apt"/cache/archives/*.deb; do dpkg-deb --extract "$package" "$folder/system"; done
  ln -s usr/lib "$folder/system/lib"
  dpkg-deb --fsys-tarfile "$private_apt"/qemu-user_*.deb | tar -x -C "$folder" --strip-components=3 ./usr/bin/qemu-aarch64
}

[[ -x $folder/qemu-aarch64 ]] || unpack_system
rm -rf "$folder/program"
dotnet publish tests/assets/RpcNet.Aot.Sample -c Release -r linux-arm64 --self-contained -o "$folder/program" --nologo -v:quiet \
  -p:PublishAot=false -p:UseSharedCompilation=true

# The emulator is slow with code that's mapped twice, and with the address space that the collector reserves by default.
DOTNET_EnableWriteXorExecute=0 DOTNET_GCHeapHardLimit=0x10000000 \
  timeout 900 "$folder/qemu-aarch64" -L "$folder/system" "$folder/program/RpcNet.Aot.Sample" --jit
