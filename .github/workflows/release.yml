name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: write

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Download the previous release's native package
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download --pattern 'RpcNet.Transports.Ngtcp2.Native.*.nupkg' --dir "$RUNNER_TEMP/previous" ||
            echo "No previous package was downloaded."
      # Debian removes old builds, so the previous release comes first. The variable is needed only for a new build.
      - name: Choose a source of libngtcp2
        env:
          NGTCP2_SOURCE: ${{ vars.NGTCP2_SOURCE }}
        run: |
          shopt -s nullglob
          for source in "$RUNNER_TEMP"/previous/*.nupkg ${NGTCP2_SOURCE:+"$NGTCP2_SOURCE"}; do
            if Ngtcp2Source=$source eng/fetch-ngtcp2.sh --release; then
              echo "Ngtcp2Source=$source" >>"$GITHUB_ENV"
              exit 0
            fi
          done
          echo "::error::No source has the pinned libngtcp2. Set the repository variable NGTCP2_SOURCE to a Debian mirror."
          exit 1
      - run: eng/pack.sh
      - name: Keep the packages in a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "$GITHUB_REF_NAME" --notes '' artifacts/packages/*
