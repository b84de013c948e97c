name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

env:
  # A Debian mirror's or an RpcNet package's address. Without it, the runners build without libngtcp2.
  Ngtcp2Source: ${{ vars.NGTCP2_SOURCE }}

jobs:
  projects:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "names=$(basename -a tests/*.Tests | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  # A job for each project, so that a failed project can run again alone.
  all:
    name: ${{ matrix.project }}
    needs: projects
    runs-on: ubuntu-latest
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        project: ${{ fromJSON(needs.projects.outputs.names) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The compatibility tests build the last release from the history.
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
      - run: ./run-tests.sh --nightly ${{ matrix.project }}
        env:
          RPCNET_INSTALL: 'yes'
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ${{ matrix.project }}
          path: artifacts/test-logs
