#!/usr/bin/env bash
# Builds the documentation and the API reference into a searchable site: artifacts/docs-site/site. With --serve, also shows it at
# http://localhost:8080.
set -euo pipefail
cd "$(dirname "$0")/.."

case ${1:-} in
  "" | --serve) ;;
  *) echo "usage: eng/docs-site.sh [--serve]" >&2; exit 2 ;;
esac

work=$PWD/artifacts/docs-site
source=$work/source
rm -rf "$source" "$work/site"
mkdir -p "$source/docs"

# This test project references all packages, so its output has their assemblies, documentation files and dependencies in one place.
dotnet build tests/RpcNet.Architecture.Tests -c Release --nologo -v:q
# RpcNet.AspNetCore doesn't bring the OpenAPI assemblies that it can use. This application has them.
dotnet build tests/assets/RpcNet.Existing.App -c Release --nologo -v:q
dotnet tool restore

# Pages keep their places, so that links between them hold. The files that they link to come along.
git ls-files --cached --others --exclude-standard -- '*.md' ':!src' | while read -r page; do
  [[ -f $page ]] || continue
  install -D -m 644 "$page" "$source/$page"
  while read -r link; do
    file=$(dirname "$page")/${link#](}
    if [[ -f $file ]]; then
      install -D -m 644 "$file" "$source/$file"
    fi
  done < <(grep -o ']([^)#]*' "$page")
done

title() { sed -n '/^# /{s/^# //;s/"/\\"/g;p;q}' "$1"; }

# The index is also the table of contents. Pages beside a README.md that it names are listed below that README.md.
chapter='^## (.+)$' page='^- \[([^]]+)\]\(([^)]+)\)'
while IFS= read -r line; do
  if [[ $line =~ $chapter ]]; then
    printf -- '- name: "%s"\n  items:\n' "${BASH_REMATCH[1]}"
  elif [[ $line =~ $page ]]; then
    name=${BASH_REMATCH[1]} href=${BASH_REMATCH[2]}
    printf -- '  - name: "%s"\n    href: %s\n' "$name" "$href"
    if [[ $href == */README.md ]]; then
      printf '    items:\n'
      for file in "docs/${href%README.md}"*.md; do
        [[ $file == */README.md ]] || printf -- '    - name: "%s"\n      href: %s\n' "$(title "$file")" "${file#docs/}"
      done
    fi
  fi
done <docs/README.md >"$source/docs/toc.yml"

cat >"$source/toc.yml" <<'EOF'
- name: Documentation
  href: docs/
  homepage: docs/README.md
- name: API
  href: api/
EOF

cat >"$source/docfx.json" <<EOF
{
  "metadata": [
    {
      "src": [{ "src": "$PWD/tests/RpcNet.Architecture.Tests/bin/Release/net11.0", "files": ["RpcNet.*.dll"], "exclude": ["*.Tests.dll", "RpcNet.TestKit.dll"] }],
      "references": [{ "src": "$PWD/tests/assets/RpcNet.Existing.App/bin/Release/net11.0", "files": ["*OpenApi.dll"] }],
      "dest": "api",
      "namespaceLayout": "flattened"
    }
  ],
  "build": {
    "content": [
      { "files": ["**/*.md", "**/toc.yml"], "exclude": ["templates/**"] },
      { "files": ["api/*.yml"] }
    ],
    "resource": [{ "files": ["**", ".github/**"], "exclude": ["**/*.md", "**/toc.yml", "docfx.json", "api/**"] }],
    "output": "../site",
    "template": ["default", "modern"],
    "globalMetadata": { "_appTitle": "RpcNet", "_appName": "RpcNet", "_enableSearch": true, "_disableContribution": true }
  }
}
EOF

dotnet tool run docfx -- "$source/docfx.json" --warningsAsErrors
cp "$work/site/README.html" "$work/site/index.html"
echo "docs-site: $work/site/index.html"
if [[ ${1:-} == --serve ]]; then
  exec dotnet tool run docfx -- serve "$work/site"
fi
