# Renders the manual for CI and for a release. A broken link fails it.
name: Manual

on: workflow_call

permissions:
  contents: read

jobs:
  render:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: book
          create-args: mdbook=0.5.2
      - run: packaging/book.py
        # a login shell activates the environment
        shell: bash -el {0}
      - run: tar -czf target/systole-manual.tar.gz -C target --transform 's/^book/systole-manual/' book
      - uses: actions/upload-artifact@v4
        with:
          name: manual
          path: target/systole-manual.tar.gz
          retention-days: 7
