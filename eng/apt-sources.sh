#!/usr/bin/env bash
# For other scripts to source: apt with further suites of the machine's own archive, for single calls. The machine's own apt
# configuration (sources, pins, package lists) stays as it was.

# Writes the machine's own main archive again, for other suites, to $1/extra.list and $1/extra.sources: same addresses,
# keys and options. $2 is the suite to look for, the rest are the suites to write. If $keyring is set, the sources trust
# only that file.
derive_sources() {
  local folder=$1 own=$2 suites="${*:3}" file
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list; do
    [[ -r $file ]] || continue
    awk -v own="$own" -v suites="$suites" -v keyring="${keyring:-}" '
      $1 != "deb" { next }
      {
        sub(/[ \t]#.*$/, "")
        at = 2
        if ($2 ~ /^\[/) { while (at <= NF && $at !~ /\]$/) at++; at++ }
        if ($at ~ /^cdrom:/ || $(at + 1) != own) next
        has_main = 0
        for (i = at + 2; i <= NF; i++) if ($i == "main") has_main = 1
        if (!has_main) next
        head = ""
        for (i = 1; i <= at; i++) head = head $i " "
        if (keyring) head = "deb [signed-by=" keyring (head ~ /check-valid-until=no/ ? " check-valid-until=no] " : "] ") $at " "
        n = split(suites, suite, " ")
        for (i = 1; i <= n; i++) print head suite[i] " main"
      }' "$file" >>"$folder/extra.list"
  done
  for file in /etc/apt/sources.list.d/*.sources; do
    [[ -r $file ]] || continue
    awk -v own="$own" -v suites="$suites" -v keyring="${keyring:-}" '
      function flush_stanza(   i, text) {
        if (count && binary && enabled && has_own && has_main) {
          for (i = 1; i <= count; i++) if (!dropped[i]) text = text line[i] "\n"
          if (keyring) text = text "Signed-By: " keyring "\n"
          printf "%sTypes: deb\nSuites: %s\nComponents: main\n\n", text, suites
        }
        count = 0; binary = 0; enabled = 1; has_own = 0; has_main = 0; field = ""
        delete line; delete dropped
      }
      function read_words(text,   words, n, i) {
        n = split(text, words, /[ \t]+/)
        for (i = 1; i <= n; i++) {
          if (field == "types" && words[i] == "deb") binary = 1
          if (field == "suites" && words[i] == own) has_own = 1
          if (field == "components" && words[i] == "main") has_main = 1
        }
      }
      BEGIN { enabled = 1 }
      /^#/ { next }
      /^[ \t]*$/ { flush_stanza(); next }
      {
        line[++count] = $0
        text = $0
        if ($0 !~ /^[ \t]/) {
          field = tolower($0); sub(/:.*/, "", field)
          sub(/^[^:]*:/, "", text)
          if (field == "enabled" && tolower(text) ~ /no|false/) enabled = 0
        }
        read_words(text)
        if (field == "types" || field == "suites" || field == "components") dropped[count] = 1
        if (keyring && field != "uris" && field != "check-valid-until") dropped[count] = 1
      }
      END { flush_stanza() }' "$file" >>"$folder/extra.sources"
  done
  [[ -s $folder/extra.list || -s $folder/extra.sources ]]
}

# Makes a folder for private use of apt: $private_apt, with the options for apt-get in $private_apt_options. The caller
# removes the folder.
create_private_apt() {
  private_apt=$(mktemp -d)
  # apt's download user must be able to pass.
  chmod 755 "$private_apt"
  mkdir -p "$private_apt/sources" "$private_apt/lists/partial" "$private_apt/cache/archives/partial"
  : >"$private_apt/preferences"
  private_apt_options=(
    -o "Dir::Etc::SourceList=/dev/null" -o "Dir::Etc::SourceParts=$private_apt/sources"
    -o "Dir::Etc::Preferences=$private_apt/preferences" -o "Dir::Etc::PreferencesParts=/dev/null"
    -o "Dir::State::Lists=$private_apt/lists" -o "Dir::Cache=$private_apt/cache"
    -o "APT::Get::List-Cleanup=false" -o "Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false"
    -o "Acquire::Languages=none")
}

# Like create_private_apt, with sources. $1 is the machine's own suite, the rest are the suites to use. False where no
# source is there to derive from.
make_private_apt() {
  create_private_apt
  derive_sources "$private_apt/sources" "$@" || { rm -rf "$private_apt"; return 1; }
  local file
  for file in "$private_apt"/sources/extra.*; do [[ -s $file ]] || rm -f "$file"; done
}

# Writes sources for Debian's suites $1 and their security updates into $private_apt. False on another system.
derive_debian_sources() {
  # Other vendors use Debian's names for their suites, so only Debian's signature tells which source is Debian.
  local keyring=/usr/share/keyrings/debian-archive-keyring.gpg codename own suite
  # shellcheck source=/dev/null
  codename=$(. /etc/os-release && [[ ${ID:-} == debian ]] && echo "${VERSION_CODENAME:-}") || return 1
  for own in $codename stable testing unstable sid; do
    for suite in $1; do
      derive_sources "$private_apt/sources" "$own" "$suite" || true
      [[ $suite == *-backports ]] || derive_sources "$private_apt/sources" "$own-security" "$suite-security" || true
    done
  done
  grep -rq . "$private_apt/sources"
}

# Like make_private_apt, but only for downloads, which need no root: apt sees no installed package and runs none of the
# machine's hooks. $1 lists suites of Debian, whose security updates are included. The rest are architectures. A machine
# that isn't Debian names a sources file (*.sources or *.list) in RPCNET_DEBIAN_SOURCES.
make_download_apt() {
  create_private_apt
  if [[ -n ${RPCNET_DEBIAN_SOURCES:-} ]]; then
    cp "$RPCNET_DEBIAN_SOURCES" "$private_apt/sources/" || { rm -rf "$private_apt"; return 1; }
  else
    derive_debian_sources "$1" || { rm -rf "$private_apt"; return 1; }
  fi

  : >"$private_apt/status"
  cat >"$private_apt/apt.conf" <<EOF
#clear APT::Architectures;
#clear APT::Default-Release;
#clear APT::Update;
APT::Architecture "$2";
APT::Architectures { $(printf '"%s"; ' "${@:2}")};
Dir::Cache::pkgcache "pkgcache.bin";
Dir::State::status "$private_apt/status";
Dir::State::extended_states "$private_apt/extended_states";
Acquire::IndexTargets::deb::Contents-deb::DefaultEnabled "false";
Acquire::Retries "1";
Acquire::http::Timeout "15";
Acquire::https::Timeout "15";
EOF
  private_apt_options+=(-c "$private_apt/apt.conf")
}
