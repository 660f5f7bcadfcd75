# New seeds from Monday to Saturday, and the whole soak on Sunday. If a run is out of time, run it again: it resumes.
name: Soak

on:
  schedule:
    - cron: '17 1 * * 1-6'
    - cron: '17 1 * * 0'
  workflow_dispatch:
    inputs:
      part:
        description: What to run
        type: choice
        options: [all, searches, new-seeds]

permissions:
  contents: read

# each run continues from the progress of the one before
concurrency: soak

jobs:
  soak:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    # as in ci.yml
    container:
      image: rust:1.100-bookworm
      options: --privileged --init --shm-size=1g
    env:
      PART: ${{ inputs.part || (github.event.schedule == '17 1 * * 0' && 'all') || 'new-seeds' }}
      CARGO_INCREMENTAL: 0
      CARGO_TERM_COLOR: never
      PROGRESS: |
        target/full-tests.txt
        target/random
        target/soak.txt
    steps:
      - uses: actions/checkout@v4
        with:
          # the upgrade tests build the previous release
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: rustup component add clippy rustfmt
      - uses: actions/cache/restore@v4
        id: progress
        with:
          path: ${{ env.PROGRESS }}
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: soak-
      - name: Soak
        # leaves time to save the progress
        timeout-minutes: 345
        run: |
          case $PART in
            all) cargo xtask prepare; cargo xtask soak ;;
            searches) cargo xtask soak searches ;;
            new-seeds) cargo xtask soak --minutes 60 ;;
          esac
      - uses: actions/cache/save@v4
        if: always() && steps.progress.outcome == 'success'
        with:
          path: ${{ env.PROGRESS }}
          key: ${{ steps.progress.outputs.cache-primary-key }}
