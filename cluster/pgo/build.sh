#!/usr/bin/env bash
# Builds the tuned binaries: build.sh [RUSTC_FLAG...]. Called by `make build`, the Dockerfile and train.sh.
#
# A PGO profile is keyed by symbol names, which depend on the selected packages and features: hence one script for all.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

mkdir -p "${CARGO_TARGET_DIR:-target}/pgo"
# Absolute: rustc runs in each crate's folder.
work=$(cd "${CARGO_TARGET_DIR:-target}/pgo" && pwd)
flags=()

if [[ -n ${RUSTFLAGS+set} ]]; then
  echo "RUSTFLAGS replaces the default flags: building without the AVX2 default and its CPU check." >&2
  read -ra flags <<<"$RUSTFLAGS"
else
  if [[ $(uname -m) == x86_64 ]]; then
    if [[ -r /proc/cpuinfo ]] && ! grep -qw avx2 /proc/cpuinfo; then
      echo 'This CPU lacks AVX2. Build for it with: RUSTFLAGS="-C target-cpu=x86-64" make build' >&2
      exit 1
    fi
    cc -O1 -fPIC -march=x86-64 -c cluster/pgo/cpu_check.c -o "$work/cpu_check.new"
    # Cargo does not track this object, so a change must force the binaries to link again.
    cmp -s "$work"/cpu_check.{new,o} || touch {cli,services/edge,node,ledger/proofs}/src/main.rs
    mv "$work"/cpu_check.{new,o}
    flags+=(-Ctarget-cpu=x86-64-v3 "-Clink-arg=$work/cpu_check.o")
  fi
fi
flags+=("$@")
[[ -z ${ROCKSDB_LIB_DIR:-} ]] || flags+=("-Clink-arg=-Wl,-rpath,$ROCKSDB_LIB_DIR")

build() { CARGO_ENCODED_RUSTFLAGS=$(IFS=$'\x1f' && echo "${flags[*]:-}") ${CARGO:-cargo} build --profile dist --locked --bins "$@"; }
# Alone, because the tool's NATS client turns on tokio's `test-util`, which makes every reading of the clock slower.
build -p farthing-node
build -p farthing-cluster -p farthing-proofs -p farthing-edge
