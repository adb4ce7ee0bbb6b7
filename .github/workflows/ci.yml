name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq strace jq sqlite3 redis-server python3-venv
      - run: rustup update stable && rustup default stable && rustup component add clippy rustfmt
      - run: .ci/run

  # .ci/run needs Linux's tools, so other platforms build both programs and run short campaigns.
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      CARGO_INCREMENTAL: 0
    steps:
      - uses: actions/checkout@v4
      - run: rustup update stable && rustup default stable
      - run: cargo check --locked --workspace --all-targets
      - run: cargo build --locked --profile test -p cluster -p sim && echo "$PWD/target/debug" >>"$GITHUB_PATH"
      - name: A real disk
        run: |
          stormglass put --data "$RUNNER_TEMP/data" storm glass
          test "$(stormglass get --data "$RUNNER_TEMP/data" storm)" = glass
      - run: storm run network-minority-partition --real
      - run: storm fuzz swarm --seeds 1..50 --no-shrink
      - run: storm determinism swarm --seeds 1..6
      - run: storm crashes --time 10s --seed 1
      - name: The engine under weak memory ordering
        if: runner.os == 'Linux'
        run: storm threads --time 1m
      - name: The commands that need Linux say so
        if: runner.os == 'macOS'
        run: |
          refuses() {
            status=0
            storm "$@" 2>"$RUNNER_TEMP/error" || status=$?
            test "$status" = 3 && grep 'needs Linux' "$RUNNER_TEMP/error"
          }
          refuses syscalls
          refuses threads
          refuses dynamodb -- true
