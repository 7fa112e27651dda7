# shellcheck shell=bash disable=SC2034
# How scripts/demo and scripts/test call Cargo. They share one build as long as they use the same settings.

# clippy-driver is the compiler plus the lints. No lint stops the build; scripts/test fails on the warnings afterwards.
readonly cargo=(env RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=--cap-lints=warn cargo)
# Two drills need the kill points. They do nothing unless a drill sets their variable.
readonly targets=(--locked --workspace --features kill-points)
# Incremental state slows a first build, and takes gigabytes.
export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}
