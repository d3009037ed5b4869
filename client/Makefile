# The Rust SDK's targets, as described in conformance/README.md.

.PHONY: lint test driver example oldest
CARGO ?= cargo
ROOT := $(abspath ..)
TARGET := $(or $(CARGO_TARGET_DIR),$(ROOT)/target)

lint:
	$(MAKE) -C .. lint SDKS=

test:
	$(MAKE) -C .. test-rust IN="--test sdk"

driver:
	$(MAKE) -C .. rust-driver
	mkdir -p build
	ln -sf "$(TARGET)/debug/examples/conformance" build/driver

oldest:
	CARGO="$(CARGO)" CARGO_TARGET_DIR="$(TARGET)/oldest-sdk" tests/oldest

# Installs the last commit, without uncommitted changes.
example:
	$(if $(and $(PROJECT),$(EXAMPLE)),,$(error PROJECT and EXAMPLE are required))
	cp ../rust-toolchain.toml "$(PROJECT)"
	cd "$(PROJECT)" && $(CARGO) init --quiet --vcs none --name example
	cd "$(PROJECT)" && $(CARGO) add --quiet farthing-client --git "file://$(ROOT)" --rev $(shell git rev-parse HEAD)
	cd "$(PROJECT)" && $(CARGO) add --quiet tokio --features macros,rt-multi-thread
	cp "$(EXAMPLE)" "$(PROJECT)/src/main.rs"
	cd "$(PROJECT)" && $(CARGO) run --quiet --config profile.dev.debug=false --target-dir "$(TARGET)/installed-sdk"
