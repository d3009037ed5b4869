#!/usr/bin/env bash
# Builds the tuned binaries with profile-guided optimisation: an instrumented build, a training run on three nodes, and the final
# build. Called by `make package PGO=1`. The profile stays in the build directory.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
out=$target/pgo/counting
merge=${LLVM_PROFDATA:-$(rustc --print sysroot)/lib/rustlib/$(rustc -vV | sed -n 's/^host: //p')/bin/llvm-profdata}
if [ ! -x "$merge" ]; then
  echo "llvm-profdata is missing; run 'rustup component add llvm-tools', or set LLVM_PROFDATA to one of rustc's LLVM version" >&2
  exit 1
fi
# A node leaves without the steps that would write its counters (see its `main`), so a debugger has them written.
if ! command -v gdb > /dev/null; then
  echo "gdb is missing; install it with: apt-get install gdb" >&2
  exit 1
fi

cluster/pgo/build.sh "-Cprofile-generate=$out/counts"
# Build scripts and macros have counted too. Nor may programs that count stay where people look for the fast ones.
rm -rf "$out" && mkdir -p "$out"
mv "$target"/dist/farthing{,-node,-edge,-verify} "$out"

cluster=$(mktemp -d)
farthing() { "$out/farthing" --dir "$cluster" "$@" > /dev/null; }
trap 'farthing cluster down || true; rm -rf "$cluster"' EXIT
work() {
  echo "profiling: $*"
  farthing -o json "$@"
}
write_counts() {
  gdb -p "$(sed -n 's/^pid = //p' "$1/node.pid")" -batch -ex 'print (int)__llvm_profile_write_file()' 2> /dev/null | grep -c '= 0$' > /dev/null
}

work cluster up --node-bin "$out/farthing-node"
work import cluster/sample/payments.csv
# The compiler takes for hot what ran most often, and a transfer in a batch counts like a whole call. So small calls get most of the time.
work bench --transfer-count 300000 --callers 32 --clients 32
work bench --transfer-count 40000 --callers 1
work bench --transfer-count 10000 --callers 100 --rate 1000
work bench --transfer-count 400000 --callers 100
work bench --transfer-count 800000 --callers 1000
work bench --transfer-count 300000 --transfer-batch-size 100
work bench --transfer-count 300000 --transfer-batch-size 1000 --transfer-pending --user-data --subscribers 1
work bench --transfer-count 1500000 --random-id-percent 1
work bench --transfer-count 1000000 --id-order random
work bench --transfer-count 300000 --mix keyed
work bench --transfer-count 100000 --mix metered
work bench --transfer-count 300000 --mix wallet --account-count 300000
work bench --transfer-count 300000 --transfer-batch-size 500 --rate 20000 --queries 100
work bench --transfer-count 800000 --callers 1000 --lookups
work bench --transfer-count 30000 --callers 1 --lookups
# What is never done is compiled for size. So also: replaying after a crash, a snapshot for a new node, checking the books.
write_counts "$cluster/node-2"
work cluster kill 2
work cluster up --node-bin "$out/farthing-node"
work cluster add
work verify
for node in "$cluster"/node-*/; do
  write_counts "$node"
done

# Sparse: a function that never ran is left out, and so compiled as without counts instead of for size.
"$merge" merge --sparse -o "$out/counts.profdata" "$out"/counts/*.profraw
work cluster down
# Named by its contents, so that a new profile is a new flag and cargo builds again.
profile=$out/$(cksum <"$out/counts.profdata" | cut -d ' ' -f 1).profdata
mv "$out/counts.profdata" "$profile"
# Loops over transfers have 99 % of all counts, LLVM's threshold for hot code. Work done once per entry is within 99.9 %.
cluster/pgo/build.sh "-Cprofile-use=$profile" -Cllvm-args=-profile-summary-cutoff-hot=999000 -Cllvm-args=-pgso-cold-code-only
