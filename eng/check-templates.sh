#!/usr/bin/env bash
# Installs the templates from packed packages, generates both projects, builds them and runs them, the cluster with Native AOT.
# Then it does the same with the templates of 0.6.
set -euo pipefail
cd "$(dirname "$0")/.."
[[ ${1:-} == -h || ${1:-} == --help ]] && { echo "usage: eng/check-templates.sh [--keep]   (packs HEAD, takes a few minutes; --keep leaves the folder)"; exit 0; }

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_ENVIRONMENT=Development
repository=$PWD
work=$(mktemp -d)
pids=()
stop() {
  for pid in "${pids[@]}"; do
    if kill "$pid" 2>/dev/null; then wait "$pid" 2>/dev/null || true; fi
  done
  pids=()
}
finish() {
  trap - EXIT
  stop
  [[ ${keep:-} ]] && echo "kept: $work" || rm -rf "$work"
}
trap finish EXIT
[[ ${1:-} == --keep ]] && keep=1

# A version of its own, so that the package cache cannot answer with an older build.
suffix=check.$(date +%s)
version=$(sed -n 's|.*<VersionPrefix>\(.*\)</VersionPrefix>.*|\1|p' Directory.Build.props)-$suffix
VERSION_SUFFIX=$suffix ./eng/pack.sh "$work/packages" >"$work/pack.log" 2>&1 || { tail -n 20 "$work/pack.log"; exit 1; }

fail() { echo "check-templates: $1" >&2; shift; (($#)) && tail -n 30 "$@" >&2; exit 1; }
expect() { # FILE SECONDS TEXT
  local limit=$((SECONDS + $2))
  until grep -q -s -F -- "$3" "$1"; do
    ((SECONDS < limit)) || fail "\"$3\" did not come" "$1"
    sleep 0.1
  done
}
start() { # LOG COMMAND ...
  local log=$1; shift
  "$@" >"$log" 2>&1 &
  pids+=($!)
}

cat >"$work/nuget.config" <<CONFIG
<configuration>
  <packageSources>
    <add key="local" value="$work/packages" />
  </packageSources>
</configuration>
CONFIG

check() { # NAME TEMPLATES
  folder=$work/$1
  mkdir "$folder"
  hive=(--debug:custom-hive "$folder/hive")
  dotnet new install "$2" "${hive[@]}" >/dev/null
  for template in service cluster; do
    (
      mkdir "$folder/my-$template" && cd "$folder/my-$template"
      dotnet new "rpcnet-$template" -n "My.$template" -o . "${hive[@]}" >/dev/null
      grep -rq 'RPCNET_VERSION\|PACKAGE_VERSION\|RpcNetService1\|RpcNetCluster1' --include=* . && fail "a placeholder is left in rpcnet-$template"
      dotnet build -warnaserror --nologo -v:quiet >"$folder/build.log" 2>&1 || fail "$1 rpcnet-$template does not build" "$folder/build.log"
    )
  done

  # A test passes the ports that it has reserved.
  port=${SERVICE_PORT:-$((20000 + RANDOM % 10000))}
  cd "$folder/my-service"
  app=bin/Debug/net11.0/My.service
  start "$folder/service.log" "$app" --RpcNet:Listen:Address "127.0.0.1:$port"
  expect "$folder/service.log" 30 "RpcNet listens on"
  "$app" --call you --RpcNet:Listen:Address "127.0.0.1:$port" >"$folder/call.log" 2>&1 || fail "the client failed" "$folder/call.log"
  reply=$(grep '^Hello' "$folder/call.log") || fail "the client printed no answer" "$folder/call.log"
  [[ $reply == "Hello you (after 0 others)" ]] || fail "the service answered: $reply"
  echo "$1 rpcnet-service: $reply"

  cd "$folder/my-cluster"
  dotnet publish -p:PublishAot=true -o native -warnaserror --nologo -v:quiet >"$folder/build.log" 2>&1 ||
    fail "$1 rpcnet-cluster does not publish with Native AOT" "$folder/build.log"
  app=native/My.cluster
  director=127.0.0.1:${DIRECTOR_PORT:-$((port + 1))}
  start "$folder/director.log" "$app" --role director --RpcNet:Listen:Address "$director"
  expect "$folder/director.log" 30 "RpcNet listens on"
  for i in 1 2; do start "$folder/worker-$i.log" "$app" --role worker --RpcNet:Cluster:Seeds:0 "$director" --RpcNet:Cluster:Tags:label "worker-$i"; done
  worker=${pids[-1]}
  expect "$folder/worker-1.log" 30 "Joined the cluster"
  expect "$folder/worker-2.log" 30 "Joined the cluster"
  start "$folder/client.log" "$app" --role client --RpcNet:Clients:IWork:Target "director:$director?role=worker"
  expect "$folder/client.log" 30 "says worker-2"
  kill -KILL "$worker"
  lines=$(wc -l <"$folder/client.log")
  sleep_until=$((SECONDS + 30))
  until tail -n +$((lines + 1)) "$folder/client.log" | grep -q "says worker-1"; do
    ((SECONDS < sleep_until)) || fail "the client did not go on after a worker was killed" "$folder/client.log"
    sleep 0.1
  done
  echo "$1 rpcnet-cluster: $(grep -c 'says worker' "$folder/client.log") calls answered, one worker killed"
  stop
}

check current "$work/packages/RpcNet.Templates.$version.nupkg"

# A project that was created with 0.6 and then updated its packages and its framework, as the changelog says.
git -C "$repository" archive edc977802f1b2287b0a00f837f60ecd63b57a44e templates/content | tar -xf - -C "$work"
sed -i "s/PACKAGE_VERSION/$version/" "$work"/templates/content/*/.template.config/template.json
sed -i 's/>net10\.0</>net11.0</; /"Microsoft\.Extensions\./s/"10\.0\.0"/"11.0.0"/' "$work"/templates/content/*/*.csproj
check 0.6 "$work/templates/content"
