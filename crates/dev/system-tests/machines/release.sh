#!/bin/bash
# release.sh COMMIT FOLDER: copies the packages of an earlier release into FOLDER. Run it in a clone that has the commit.
# They are built once, without optimisation, by that release's own packaging.
set -euo pipefail
cache=/var/cache/systole-tests/release-$1

# tests in other lanes may need the same release
mkdir -p "${cache%/*}"
exec 9>"$cache.lock"
flock 9
if [ ! -d "$cache" ]; then
    work=$(mktemp -d "$cache.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    git archive "$1" | tar -xC "$work"
    (
        cd "$work"
        export CARGO_TARGET_DIR=$work/target CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0
        # a newer compiler has lints that the release denies
        export RUSTFLAGS=--cap-lints=allow
        crates=(-p systole -p xtask)
        if grep -qx 'name = "postgresql-agent"' Cargo.lock; then crates+=(-p postgresql-agent); fi
        cargo build --locked "${crates[@]}"
        SYSTOLE_TEST_BINARY=$work/target/debug/systole target/debug/xtask dist --out "$work/packages"
    )
    mv -T "$work/packages" "$cache"
fi
cp -rT "$cache" "$2"
