# A nightly campaign of one hour on sixteen machines, with one report. Copy it to .github/workflows/; see README.md.
name: campaign
on:
  workflow_dispatch:
    inputs:
      name:
        description: The id of an earlier run, to repeat its seeds
  schedule:
    - cron: "0 2 * * *"
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: rustup update stable && rustup default stable
      - run: cargo build --release --locked -p sim --bin storm
      - uses: actions/upload-artifact@v4
        with: { name: storm, path: target/release/storm }
  storm:
    needs: build
    runs-on: ubuntu-24.04
    strategy:
      # One failure must not end the other shards: they may find other causes.
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: storm, path: bin }
      - run: chmod +x bin/storm && PATH="$PWD/bin:$PATH" scenarios/campaigns/shard.sh "$NAME" "$SHARD" out
        # Four campaigns, and time to shrink their failures.
        timeout-minutes: 120
        env:
          NAME: ${{ inputs.name || github.run_id }}
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
          CAMPAIGN_TIME: 15m
      - if: always()
        uses: actions/upload-artifact@v4
        with: { name: "shard-${{ matrix.shard }}", path: out, overwrite: true }
  report:
    needs: [build, storm]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/download-artifact@v4
        with: { name: storm, path: bin }
      - uses: actions/download-artifact@v4
        with: { pattern: "shard-*", path: out, merge-multiple: true }
      - run: chmod +x bin/storm && bin/storm report campaign out --out report --check
      - if: always()
        run: cat report/campaign.md >>"$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v4
        with: { name: report, path: report, overwrite: true }
