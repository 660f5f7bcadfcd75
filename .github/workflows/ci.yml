name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The tests need Debian and root. They create namespaces, mounts and cgroups, and Corosync needs shared memory.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init --shm-size=1g
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Debian 12's Node.js is too old to build the console.
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: rustup component add clippy rustfmt
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory "$PWD"
      # Only the dependencies: all of target is too large for a cache.
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: .ci/run

  manual:
    uses: ./.github/workflows/manual.yml
