#!/usr/bin/env bash
# Builds the programs that people run, laid out by the counts beside this file (docs/decisions/0015-laid-out-by-counts.md).
# Called by `make build` and by the Dockerfile.
#
#   build.sh          with the counts
#   build.sh FLAG     with this flag of rustc instead; `train.sh` builds programs that count so
#
# Counts are found by the names of functions, and these depend on the packages and features asked for: hence one command for all.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

packed=cluster/pgo/counts.profdata.gz
if [ $# -gt 0 ]; then
  flags="'''$1'''"
else
  mkdir -p "${CARGO_TARGET_DIR:-target}/pgo"
  # Named by its contents, so that other counts are another flag and cargo builds again. Absolute: rustc runs in each crate's folder.
  counts=$(cd "${CARGO_TARGET_DIR:-target}/pgo" && pwd)/$(cksum < "$packed" | cut -d ' ' -f 1).profdata
  if [ ! -f "$counts" ]; then
    gzip -dc "$packed" > "$counts.$$"
    mv "$counts.$$" "$counts"
  fi
  # Loops over transfers have 99 % of all counts, which is what LLVM takes for hot; what is done once for an entry is within 99.9 %.
  flags="'''-Cprofile-use=$counts''', '-Cllvm-args=-profile-summary-cutoff-hot=999000', '-Cllvm-args=-pgso-cold-code-only'"
fi

# The flags are added to those of .cargo/config.toml; RUSTFLAGS replaces them all.
exec ${CARGO:-cargo} build --config "target.'cfg(all())'.rustflags=[$flags]" --profile dist --locked \
  -p farthing-cluster -p farthing-node -p farthing-proofs -p farthing-edge --bins
