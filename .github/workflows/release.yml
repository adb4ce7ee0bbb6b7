# Builds and checks the files of a release, and attaches them to the run. It publishes nothing.
name: release

on:
  workflow_dispatch:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  release:
    strategy:
      fail-fast: false
      # The programs need the glibc of their builder or a newer one.
      matrix:
        os: [ubuntu-22.04, ubuntu-22.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - name: The tag names the version
        if: github.ref_type == 'tag'
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq python3-venv
      - run: rustup update stable && rustup default stable && cargo install --locked cargo-deb
      - run: .ci/release dist
      - run: SUDO=sudo .ci/check-release dist
      - uses: actions/upload-artifact@v4
        with: { name: "${{ matrix.os }}", path: dist, if-no-files-found: error }
