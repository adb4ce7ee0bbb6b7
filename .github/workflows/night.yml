name: night

on:
  workflow_dispatch:
  schedule:
    - cron: "0 1 * * *"

permissions:
  contents: read

jobs:
  night:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      # A job may take six hours, so each runs one group of sections.
      matrix:
        group: [tests, campaigns, nodes, components, mutants, packages]
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrades build earlier releases.
          fetch-depth: 0
      - run: rustup update stable && rustup default stable && rustup component add clippy rustfmt llvm-tools
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      # The runbooks, the load balancer and the release files need user namespaces.
      - if: matrix.group == 'nodes' || matrix.group == 'packages'
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - if: matrix.group == 'packages'
        run: go install github.com/rhysd/actionlint/cmd/actionlint@latest && echo "$HOME/go/bin" >>"$GITHUB_PATH"
      - run: sudo apt-get update -qq
      - run: .ci/night
        timeout-minutes: 340
        env:
          NIGHT_GROUP: ${{ matrix.group }}
          # The sections install the other tools.
          SUDO: sudo
          CARGO_INCREMENTAL: 0
      - if: failure()
        uses: actions/upload-artifact@v4
        with: { name: "${{ matrix.group }}", path: out, if-no-files-found: ignore, overwrite: true }
