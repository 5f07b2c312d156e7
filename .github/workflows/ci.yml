name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: All tests on Linux, part ${{ matrix.part }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 360 || 90 }}
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    env:
      PART: ${{ matrix.part }}/${{ strategy.job-total }}
      # The nightly run kills at every step instead of a sample.
      CLUSTER_BACKUP_TEST_CRASHES: ${{ github.event_name == 'schedule' && 'all' || 'sample' }}
    # The tests install Debian packages, and start Docker engines in their own network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v4
      # The container's root does not own the checkout.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # For the servers that come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: npm test -- all --part "$PART"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-output-linux-${{ matrix.part }}
          path: test-output

  desktop:
    name: Quick tests on ${{ matrix.os }}, Node.js ${{ matrix.node }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
        # The editor has Node.js 24.
        node: [24, 26]
    env:
      # The tests can't start a Docker engine here. With CI=true that would be a failure; this way it is only reported.
      CI: 'false'
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm test
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-output-${{ matrix.os }}-${{ matrix.node }}
          path: test-output
