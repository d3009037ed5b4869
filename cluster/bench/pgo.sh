#!/usr/bin/env bash
# Builds a node whose machine code is laid out by a profile of its own work: build it with counters, let three of them carry a few minutes
# of everything, build it again with what they counted. Called by `make pgo`; takes half an hour on two cores.
#
#   pgo.sh FARTHING TARGET    the tool, and the directory of build products
#
# The node is TARGET/pgo/farthing-node. Its own directory of build products stays for the next time (`rm -r TARGET/pgo`).
set -euo pipefail

farthing=$(realpath "$1")
out=$(realpath -m "$2")/pgo
host=$(rustc -vV | sed -n 's/^host: //p')
merge=$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata
if [ ! -x "$merge" ]; then
  echo "llvm-profdata is missing; install it with: rustup component add llvm-tools" >&2
  exit 1
fi
# A node leaves without the steps that would write its counters (see its `main`), so a debugger has them written.
if ! command -v gdb > /dev/null; then
  echo "gdb is missing; install it with: apt-get install gdb" >&2
  exit 1
fi

# With --target, flags are for the node alone and not for what runs while it is built. They are added to those of .cargo/config.toml.
build() {
  CARGO_TARGET_DIR=$out/build "${CARGO:-cargo}" build --config "target.$host.rustflags=['$1']" --profile dist --locked --target "$host" -p farthing-node --bin farthing-node
  cp "$out/build/$host/dist/farthing-node" "$2"
}

rm -rf "$out/counts"
build "-Cprofile-generate=$out/counts" "$out/farthing-node-counting"

cluster=$(mktemp -d)
trap '"$farthing" --dir "$cluster" cluster down > /dev/null || true; rm -rf "$cluster"' EXIT
"$farthing" --dir "$cluster" cluster up --node-bin "$out/farthing-node-counting"
work() {
  echo "counting: bench $*"
  "$farthing" --dir "$cluster" -o json bench "$@" > /dev/null
}
work --transfer-count 1500000
work --transfer-count 300000 --transfer-batch-size 1000
work --transfer-count 100000 --transfer-batch-size 100
work --transfer-count 300000 --transfer-batch-size 1 --callers 1000
work --transfer-count 100000 --transfer-batch-size 1 --callers 100
work --transfer-count 60000 --transfer-batch-size 1 --callers 32 --clients 32
work --transfer-count 5000 --transfer-batch-size 1 --callers 1
work --transfer-count 450000 --transfer-batch-size 500 --rate 30000 --queries 100
work --transfer-count 500000 --callers 1000 --lookups
work --transfer-count 5000 --callers 1 --lookups
for pid in $(sed -n 's/^pid = //p' "$cluster"/node-*/node.pid); do
  gdb -p "$pid" -batch -ex 'call (int)__llvm_profile_write_file()' > /dev/null 2>&1
done

"$merge" merge -o "$out/node.profdata" "$out"/counts/*.profraw
build "-Cprofile-use=$out/node.profdata" "$out/farthing-node"
echo "The node is $out/farthing-node; FARTHING_NODE_BIN=$out/farthing-node makes \`farthing cluster up\` and \`demo\` start it."
