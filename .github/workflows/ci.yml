name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1
  # A Debian mirror's or an RpcNet package's address. Without it, the runners build without libngtcp2.
  Ngtcp2Source: ${{ vars.NGTCP2_SOURCE }}

jobs:
  # Only what a user has: the SDK and the system's own shell.
  sdk:
    name: ${{ matrix.os }}${{ matrix.msquic && ' with libmsquic' || '' }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-latest, msquic: false }
          - { os: windows-latest, msquic: false }
          - { os: macos-latest, msquic: false }
          - { os: macos-latest, msquic: true }
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The compatibility tests build the last release from the history.
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Install libmsquic
        if: matrix.msquic
        run: brew install libmsquic
      - name: Build
        run: dotnet build -c Release
      - name: Play the tutorial
        if: ${{ !matrix.msquic }}
        run: dotnet run --project samples/ClusterTutorial -c Release --no-build -- --play
      # macOS removes DYLD_ variables when it starts its own shells, so the step sets it itself.
      - name: Play the tutorial over QUIC
        if: matrix.msquic
        env:
          RpcNet__Transport__Engine: SystemNetQuic
        run: |
          DYLD_FALLBACK_LIBRARY_PATH="$(brew --prefix)/lib" dotnet samples/ClusterTutorial/bin/Release/net11.0/ClusterTutorial.dll --play
      - name: Pack
        if: ${{ !cancelled() && !matrix.msquic }}
        run: dotnet pack --no-build
      - name: Test
        if: ${{ !cancelled() && !matrix.msquic }}
        run: dotnet test -c Release --no-build

  # With a QUIC library, a browser, other QUIC stacks and the lint.
  scripts:
    name: run-tests.sh
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: ./run-tests.sh
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-logs
          path: artifacts/test-logs
