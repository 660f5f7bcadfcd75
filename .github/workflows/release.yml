# Drafts the release for a tag of 'cargo xtask release', which has run the gate. A maintainer publishes the draft.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  packages:
    strategy:
      matrix:
        arch: [x86_64, aarch64]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: apt-get update && apt-get install -y --no-install-recommends rpm qemu-user
      - run: rustup target add ${{ matrix.arch }}-unknown-linux-gnu
      - run: cargo xtask dist --portable ${{ matrix.arch }}
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.arch }}
          path: target/dist

  demo:
    needs: packages
    runs-on: ubuntu-latest
    timeout-minutes: 10
    container:
      image: debian:12
      options: --init
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: x86_64
      - name: Run the demo from the archive, without Rust and without root
        run: |
          tar -xf systole-*-x86_64.tar.gz -C /opt
          useradd --create-home user
          runuser --login user --command '/opt/systole-*/systole demo --script'

  manual:
    uses: ./.github/workflows/manual.yml

  draft:
    needs: [packages, demo, manual]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          path: built
      - name: Collect the files and their checksums
        run: |
          mkdir assets
          cat built/*/SHA256SUMS >assets/SHA256SUMS
          mv built/*/*.{deb,rpm,tar.gz} assets
          cd assets
          sha256sum systole-manual.tar.gz >>SHA256SUMS
          sha256sum --check SHA256SUMS
      - name: Take the notes from the changelog
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { wanted = $2 == version; next } wanted' CHANGELOG.md |
            sed -E "s|\]\(([^):]+)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g" >notes.md
          test -s notes.md
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Systole ${GITHUB_REF_NAME#v}" --notes-file notes.md assets/*
        env:
          GH_TOKEN: ${{ github.token }}
