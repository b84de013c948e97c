#!/usr/bin/env bash
# Checks the files that were added after the base commit below. Older files are exempt, also when they have been renamed.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

usage() {
  cat <<'EOF'
usage: eng/lint.sh [--fix]

Runs dotnet format, ShellCheck, ESLint and tsc --checkJs on files added after its base commit, whether they're committed or not.
A check whose program is missing is skipped, or fails with RPCNET_REQUIRE_LINT=1.

  --fix   formats the C# files
EOF
}

mode=--verify-no-changes
case ${1:-} in
  '') ;;
  --fix) mode= ;;
  -h | --help) usage; exit 0 ;;
  *) usage >&2; exit 2 ;;
esac

base=8d1df2838187bbe5a1ac44f4cf86c950e79054a7
status=0
skip() {
  echo "lint: skipped $1"
  [[ ${RPCNET_REQUIRE_LINT:-} != 1 ]] || status=1
}

# Goes through the history step by step: a file that was renamed and then rewritten no longer resembles its original.
new_files() {
  local git=(git -c core.quotePath=false)
  {
    "${git[@]}" ls-tree -r --name-only $base | sed $'s/^/old\t/'
    "${git[@]}" log --reverse --topo-order --format= --name-status -M --diff-filter=R $base..HEAD
    "${git[@]}" diff --name-status -M --diff-filter=R HEAD
    "${git[@]}" ls-files --cached --others --exclude-standard | sed $'s/^/now\t/'
  } | awk -F '\t' '$1 == "old" { old[$2] } $1 ~ /^R/ && $2 in old { old[$3] } $1 == "now" && !($2 in old) { print $2 }'
}

# The build already fails on the style rules and analyzers that dotnet format runs. Whitespace and the order of usings remain, which need
# no references: one project with only these files loads in seconds, and the solution in minutes.
check_csharp() {
  # The list is in a file, because Linux limits an argument or an environment variable to 128 KiB.
  local list result=0
  list=$(mktemp) || return
  printf '%s\n' "${@/#/"$PWD"/}" >"$list"
  LintList=$list dotnet format eng/lint/NewFiles.csproj ${mode:+"$mode"} --diagnostics IMPORTS || result=1
  rm -f "$list"
  return $result
}

check_shell() {
  command -v shellcheck >/dev/null || { skip "shell scripts: install shellcheck."; return; }
  shellcheck --external-sources "$@"
}

check_javascript() {
  command -v npm >/dev/null || { skip "JavaScript: install Node.js 26."; return; }
  npm install --prefix eng/lint --no-package-lock --no-audit --no-fund --ignore-scripts --loglevel=error || return
  local modules=eng/lint/node_modules result=0 report
  $modules/.bin/eslint --config eng/lint/eslint.config.mjs --max-warnings 0 "$@" || result=1
  if ! report=$($modules/.bin/tsc --allowJs --checkJs --noEmit --skipLibCheck --pretty false --target esnext --module preserve \
    --moduleDetection force --typeRoots $modules/@types --types node "$@"); then
    # tsc also reports the old files that new ones import.
    grep -F -f <(printf '%s(\n' "$@") <<<"$report" && result=1
    grep -q '): error TS' <<<"$report" || { echo "$report"; result=1; }
  fi
  return $result
}

git cat-file -e $base 2>/dev/null || { skip "everything: this copy doesn't have the base commit $base."; exit $status; }

csharp=() shell=() javascript=()
while IFS= read -r file; do
  [[ -f $file ]] || continue
  case $file in
    eng/lint/*) ;;
    *.cs) csharp+=("$file") ;;
    *.js | *.mjs | *.cjs) javascript+=("$file") ;;
    *.sh) shell+=("$file") ;;
    *) head -n 1 "$file" | grep -qE '^#!.*[/ ](ba)?sh( |$)' && shell+=("$file") ;;
  esac
done < <(new_files)

((${#csharp[@]} == 0)) || check_csharp "${csharp[@]}" || status=1
((${#shell[@]} == 0)) || check_shell "${shell[@]}" || status=1
((${#javascript[@]} == 0)) || check_javascript "${javascript[@]}" || status=1
echo "lint: ${#csharp[@]} C#, ${#shell[@]} shell and ${#javascript[@]} JavaScript files are new; $( ((status)) && echo failed || echo passed)"
exit $status
