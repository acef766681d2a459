# Runs all tiers of tests, with seeds that CI has not tried. Each failure prints what is needed to repeat it.
name: Weekly
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        command: ["test --all --hypothesis-profile=search", "elsewhere --all"]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: .ci/install_servers
      - run: ./dev ${{ matrix.command }}
