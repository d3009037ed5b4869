# `make` alone lists the commands. `up` and `test` share the everyday build in target/debug; `build` makes the tuned one in target/dist.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.NOTPARALLEL:
.DEFAULT_GOAL := help
.PHONY: help deps dev build package install up down status mixed otlp test test-rest test-times short-rust short-servers short-python test-full test-fresh test-systemd test-podman test-kubernetes test-alerts test-s3 test-litellm python-env lint-rust lint-sdks test-build test-crate test-rust test-doc test-sim test-python test-tools test-services test-sdks sdk-tools rust-driver test-deps compat lint verify arrows deny check-deploy fix bench pgo soak chaos chaos-partial chaos-wallets porcupine planted sim sim-planted fuzz fuzz-all fuzz-until fuzz-corpus clean-data

# Where the local cluster lives, how many nodes a new one has (three if nobody says), and what `make up` imports.
DIR ?= farthing-data
NODES ?=
SAMPLE := cluster/sample/payments.csv
FARTHING_PAYMENTS ?= $(SAMPLE)
# The sample has its own ids and names, so that a real file can be imported beside it.
SAMPLE_ARGS := --namespace sample --named-accounts --debit-prefix sample:customers: --credit-prefix sample:terminals:
# A ledger's scale is permanent, so a new cluster gets that of the guides, and an existing one keeps its own.
SAMPLE_SCALE = $(if $(wildcard $(DIR)/cluster.toml),,--scale 9)
IMPORT_ARGS ?= $(if $(filter $(SAMPLE),$(FARTHING_PAYMENTS)),$(SAMPLE_ARGS) $(SAMPLE_SCALE))

# `farthing cluster env` sets these. They override --dir, and would send the tests' commands to the user's cluster.
unexport FARTHING_ENDPOINTS FARTHING_IDENTITY

export CARGO ?= cargo
TARGET := $(or $(CARGO_TARGET_DIR),target)
BIN := $(abspath $(TARGET))/debug
FARTHING := $(BIN)/farthing
TUNED := $(TARGET)/dist/farthing
# Cargo compiles a dependency once for each set of features. Selecting support/everyday gives every command the same set.
SHARED := --locked --features farthing-everyday/testing
EVERYDAY := $(SHARED) --workspace
# The cargo flags that select these crates alone.
only = $(SHARED) $(addprefix -p ,farthing-everyday $(1))
SIM := $(TARGET)/release/farthing-sim
PREFIX ?= /usr/local
BENCH_DIR ?= $(TARGET)/bench
# Python in an environment of its own beside the build products; the packages come from PyPI the first time.
PYTHON ?= python3
PYTHON_ENV := $(abspath $(TARGET))/python
# The tests start Python hundreds of times, so its bytecode is cached, outside the checkout.
PYTEST := FARTHING_BIN="$(FARTHING)" PYTHONDONTWRITEBYTECODE= PYTHONPYCACHEPREFIX="$(PYTHON_ENV)/bytecode" \
  $(PYTEST_RUNNER) "$(PYTHON_ENV)/bin/python" -m pytest -v -rsfE -c .ci/pytest.ini --rootdir .
SDKS ?= rust python go typescript java
# Those whose toolchains work. Evaluated once, at first use.
USABLE_SDKS = $(eval USABLE_SDKS := $$(shell .ci/sdk-tools $(SDKS) 2>/dev/null))$(USABLE_SDKS)
# The workspace's own targets lint and test Rust and Python.
OTHER_SDKS = $(filter-out rust python,$(USABLE_SDKS))
DRIVERS = FARTHING_SDKS="$(or $(USABLE_SDKS),python)" FARTHING_DRIVER_RUST="$(BIN)/examples/conformance" CARGO_TARGET_DIR="$(abspath $(TARGET))"

include .ci/short.mk

help: ## list these commands
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

deps: ## install missing system packages, or list what to install
	@.ci/deps $(if $(filter test% lint% verify compat otlp bench,$(MAKECMDGOALS)),tests)
	@.ci/rocksdb

dev: deps ## build all development binaries into target/debug, with Kafka, NATS and SFTP
	$(CARGO) build $(EVERYDAY) --bins --example generate-sample --example conformance

build: deps ## build optimised binaries into target/dist, for production and benchmarks (PGO=1 trains a profile first)
	cluster/pgo/$(if $(filter 1,$(PGO)),train,build).sh

package: build ## build a tarball and a .deb in target/package
	deploy/package/archives "$(TARGET)/dist" "$(TARGET)/package"

# Under sudo it installs what `make build` made, because root usually has no Rust toolchain.
install: $(if $(SUDO_USER),,build) ## install optimised binaries, man pages, completions and systemd units (PREFIX=/usr/local)
	deploy/package/install "$(TARGET)/dist" "$(PREFIX)" "$(DESTDIR)"

# It leaves out Kafka, NATS and SFTP, unless `make dev` has built them.
up: deps ## start three nodes, import payments (FARTHING_PAYMENTS=FILE), verify the ledger
	$(CARGO) build $(EVERYDAY) $(addprefix --bin ,farthing farthing-node farthing-edge farthing-verify) \
	  $(if $(wildcard $(BIN)/jepsen),,--no-default-features)
	@$(FARTHING) --dir $(DIR) cluster up $(if $(NODES),--nodes $(NODES))
	@$(FARTHING) --dir $(DIR) import --top 5 $(IMPORT_ARGS) "$(FARTHING_PAYMENTS)"
	@$(FARTHING) --dir $(DIR) verify
	@printf '\nTo use the tool in this shell:\n  export PATH="%s:$$PATH"\n' "$(BIN)"

down: ## stop the local cluster; its data stays in DIR
	@$(FARTHING) --dir $(DIR) cluster down

status: ## show the nodes of the local cluster
	@$(FARTHING) --dir $(DIR) cluster status

test: $(if $(CRATE),test-crate,$(if $(ONLY),test-rust,test-deps)) ## run the main tests, or one crate's (CRATE=farthing-rules), or all Rust tests whose names contain ONLY
	$(if $(CRATE)$(ONLY),,@CHAOS_CELLS=$(SHORT_CHAOS) CELLS_ONLY=1 .ci/suites main)
	$(if $(CRATE)$(ONLY),,@.ci/sdk-tools $(SDKS) >/dev/null)

test-rest: test-deps ## run the tests that `make test` leaves out; CI runs both
	@NEXTEST_FILTER='not ($(SHORT_RUST) | $(SHORT_SERVERS))' \
	  PYTEST_ADDOPTS="$(addprefix --deselect ,$(SHORT_COMPAT) $(SHORT_GATEWAY) $(SHORT_SDKS))" .ci/suites rest $(WITH)
	@.ci/sdk-tools $(SDKS) >/dev/null

short-rust:
	NEXTEST_FILTER='$(SHORT_RUST)' .ci/nextest $(call only,$(SHORT_CRATES)) --tests

short-servers:
	NEXTEST_FILTER='$(SHORT_SERVERS)' .ci/nextest $(call only,$(SHORT_SERVER_CRATES)) --test cluster --test integration --test simulator

short-python:
	$(PYTEST) $(SHORT_COMPAT)
	$(PYTEST) $(SHORT_GATEWAY)
	$(DRIVERS) $(PYTEST) $(SHORT_SDKS)

test-times: ## make OF="test test-rest", and print the CPU time of each crate that it compiles and each test
	@$(PYTHON) .ci/cpu_times.py report $(MAKE) $(or $(OF),test test-rest)

test-full: export NEXTEST_PROFILE := full
test-full: export FARTHING_TEST_FULL := 1
test-full: export FARTHING_SDK_PAYMENTS := 100000
test-full: export FARTHING_SDK_INSTALL_RUST := 1
test-full: export FARTHING_SDK_OLDEST := 1
test-full: export FARTHING_EXAMPLE_CALLS := 100000
test-full: test test-rest compat mixed otlp test-litellm ## also run the long suites and those that need another build

test-fresh: ## run `make up` and `make test` in a minimal Debian root (needs root)
	.ci/fresh

test-systemd: dev $(PYTHON_ENV)/installed ## deploy, reboot, upgrade and restore under real systemd (needs root; installs debootstrap and systemd-container; FROM=DIR has a release's binaries)
	FARTHING_UPGRADE_FROM="$(FROM)" $(PYTEST) deploy/tests/real_systemd.py

test-podman: dev $(PYTHON_ENV)/installed ## build the image, and pay, upgrade and restore with Compose under rootless Podman (needs root; FROM=DIR has the last release's binaries)
	binaries="$(abspath $(FROM))"; source cluster/compat/release.sh; engine=$$(mktemp -d -p /var/tmp); trap 'rm -rf "$$engine"' EXIT; \
	  deploy/tests/with-podman "$$engine" env FARTHING_RELEASE="$$checkout" FARTHING_RELEASED_BINARIES="$$binaries" $(PYTEST) deploy/tests/real_podman.py

test-kubernetes: $(PYTHON_ENV)/installed ## roll out the manifests under a real Kubernetes control plane (from conda-forge; KUBERNETES=VERSION)
	FARTHING_KUBERNETES="$(KUBERNETES)" $(PYTEST) deploy/tests/real_kubernetes.py

test-alerts: dev $(PYTHON_ENV)/installed ## stop nodes and a backup, and count the notifications of a real Alertmanager (needs root)
	@.ci/deps alerts
	CI=1 $(PYTEST) deploy/tests/real_alerts.py

test-s3: dev $(PYTHON_ENV)/installed ## damage backups and interrupt archiving in a real S3 server (SeaweedFS, from conda-forge)
	deploy/test-s3 env $(PYTEST) deploy/test_backup_damage.py deploy/test_archive_faults.py

# LiteLLM pins many packages, so it has an environment of its own.
LITELLM_ENV := $(abspath $(TARGET))/litellm
test-litellm: dev $(PYTHON_ENV)/installed ## bill a real LiteLLM proxy, in a network namespace that has only loopback
	$(PYTHON) -m venv "$(LITELLM_ENV)"
	"$(LITELLM_ENV)/bin/pip" install --quiet --disable-pip-version-check --no-compile -e ./client/python -r .ci/requirements-litellm.txt
	unshare --map-root-user --net sh -c 'ip link set lo up && exec env "$$@"' - \
	  FARTHING_LITELLM_BIN="$(LITELLM_ENV)/bin/litellm" $(PYTEST) docs/example/tests/real_litellm.py

test-deps: deps sdk-tools

test-build: test-deps
	$(CARGO) build $(EVERYDAY) --bins --tests --example generate-sample --example conformance

test-rust: test-deps test-build
	.ci/nextest $(EVERYDAY) --tests $(ONLY)

test-crate: deps
	.ci/nextest $(call only,$(CRATE)) --tests $(ONLY)

test-doc: deps
	$(CARGO) test $(EVERYDAY) --doc

test-sim: deps ## test the simulator with a few seeds and planted bugs
	.ci/nextest $(call only,farthing-sim) --test simulator

# Editable installs point at one checkout, and several checkouts can share CARGO_TARGET_DIR.
ifneq ($(shell cat "$(PYTHON_ENV)/installed" 2>/dev/null),$(CURDIR))
.PHONY: $(PYTHON_ENV)/installed
endif
$(PYTHON_ENV)/installed: .ci/requirements.txt docs/example/requirements.txt docs/example/marketplace/requirements.txt client/python/pyproject.toml services/risk/training/pyproject.toml | deps
	$(PYTHON) -m venv "$(PYTHON_ENV)"
	"$(PYTHON_ENV)/bin/pip" install --quiet --disable-pip-version-check --no-compile -e "./client/python[test,generate]" -e services/risk/training -r .ci/requirements.txt
	@echo "$(CURDIR)" >"$@"

python-env: $(PYTHON_ENV)/installed

test-python: test-tools test-services ## test the Python SDK, deployment, packages, the console, the gateway, sinks and released data

test-tools: test-deps dev $(PYTHON_ENV)/installed
	PATH="$(PYTHON_ENV)/bin:$$PATH" client/python/generate.sh --check
	$(PYTEST) --numprocesses 2 --dist loadfile --ignore deploy/otlp \
	  .ci/test_deps.py client/python/tests services/risk/training cli/bench cluster/pgo deploy docs/example
	$(PYTEST) --ignore cluster/compat/test_upgrade.py cluster/compat

test-services: test-deps dev $(PYTHON_ENV)/installed
	$(PYTEST) services/console/browser
	$(PYTEST) services/gateway/tests
	$(PYTEST) services/sinks/tests/python

sdk-tools:
	@.ci/sdk-tools $(SDKS) >/dev/null

rust-driver: deps
	$(CARGO) build $(EVERYDAY) --example conformance

test-sdks: test-deps sdk-tools dev $(PYTHON_ENV)/installed ## run the SDK conformance suite and install each package (SDKS="go java")
	for sdk in $(OTHER_SDKS); do $(MAKE) -C client/$$sdk test; done
	$(DRIVERS) $(PYTEST) client/conformance

compat: sdk-tools dev $(PYTHON_ENV)/installed ## test a rolling upgrade from the last release, under load from its SDKs (FROM=DIR has its binaries)
	FARTHING_BIN="$(FARTHING)" FARTHING_SDKS="$(USABLE_SDKS)" PATH="$(PYTHON_ENV)/bin:$$PATH" cluster/compat/run $(FROM)

lint: lint-sdks lint-rust ## check formatting and lints: rustfmt, clippy, ruff, mypy and each SDK's own

lint-sdks: sdk-tools $(PYTHON_ENV)/installed
	PATH="$(PYTHON_ENV)/bin:$$PATH" .ci/lint-python
	for sdk in $(OTHER_SDKS); do $(MAKE) -C client/$$sdk lint; done

lint-rust: deps
	$(CARGO) fmt --all --check
	$(CARGO) clippy $(EVERYDAY) --all-targets --keep-going -- -D warnings

verify: lint arrows ## lint, and check dependency rules, documentation and licences
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc --locked --no-deps
	@if command -v cargo-deny >/dev/null 2>&1; then $(MAKE) --no-print-directory deny; else \
	  echo "Skipped: licences and advisories. For that check: cargo install --locked cargo-deny && make deny"; fi

arrows: deps ## check dependency rules between crates, and their features
	.ci/nextest $(call only,farthing-cluster) --test integration arrows::

deny: ## check licences, advisories, bans and sources of dependencies (needs cargo-deny)
	$(CARGO) deny --locked --all-features check licenses bans sources
	@if $(CARGO) deny --locked fetch db 2>/dev/null; then $(CARGO) deny --locked --all-features check advisories; else \
	  echo "Skipped: advisories, because their database (github.com/RustSec/advisory-db) is unreachable"; fi

check-deploy: ## check and test the alert rules (needs promtool and amtool: .ci/deps alerts)
	cd deploy/prometheus && promtool check rules alerts.yml alerts-*.yml && promtool test rules alerts.test.yml && amtool check-config alertmanager.yml

fix: deps ## apply formatting and automatic lint fixes
	$(CARGO) clippy $(EVERYDAY) --all-targets --fix --allow-dirty --allow-staged
	$(CARGO) fmt --all

# ONLY=list names the measures. Results in BENCH_DIR are not measured again.
# TIGERBEETLE_BIN=FILE adds a comparison with that server.
BENCH = $(PYTHON) cli/bench --farthing $(TUNED) --out "$(BENCH_DIR)" $(if $(RUNS),--runs $(RUNS))
bench: build ## run the main benchmarks in under 30 minutes, or ONLY="metered single-1"; resumes from target/bench
	@.ci/deps bench
	@$(BENCH) $(if $(filter list,$(ONLY)),--list,$(ONLY))

pgo: deps ## the same as `make build PGO=1` (two builds; needs gdb and llvm-tools)
	@cluster/pgo/train.sh

soak: build ## run full load on a new cluster for ten minutes; report elections, memory and disk usage
	@rm -rf "$(BENCH_DIR)-soak"
	@$(TUNED) --dir $(BENCH_DIR)-soak cluster up $(if $(NODES),--nodes $(NODES))
	@trap '$(TUNED) --dir $(BENCH_DIR)-soak cluster down && rm -rf "$(BENCH_DIR)-soak"' EXIT; \
	  $(TUNED) --dir $(BENCH_DIR)-soak bench --shape soak

# Fourteen cells of 20 s in a build with named points; a folder with a report is left for each.
CHAOS_DIR ?= $(TARGET)/jepsen/chaos
CHAOS_SEED ?= 1
# Or netns, as root; not all of these cells have run there.
CHAOS_HOSTS ?= proxy
CHAOS_CELLS ?= transfer:kill two-phase:partition bank:pause linked:net append:storm limits:bit-flip \
  idempotence:failpoint indefinite:snapshot membership:members transfer:upgrade bank:certificates \
  two-phase:roles settlements:kill,partition

chaos: dev ## inject faults for five minutes and check that no acknowledged write is lost
	@rm -rf "$(CHAOS_DIR)"
	@failed=0; for cell in $(CHAOS_CELLS); do \
	  $(BIN)/jepsen run --workload "$${cell%%:*}" --nemesis "$${cell##*:}" --time 20 \
	    --hosts $(CHAOS_HOSTS) --seed $(CHAOS_SEED) --dir "$(CHAOS_DIR)/$${cell/:/-}" || failed=1; \
	done; \
	$(if $(CELLS_ONLY),exit "$$failed";) \
	$(BIN)/jepsen run --workload events --billing --nemesis kill --target leader --time 20 \
	  --hosts $(CHAOS_HOSTS) --seed $(CHAOS_SEED) --dir "$(CHAOS_DIR)/billing" || failed=1; \
	$(BIN)/jepsen payouts --rounds 1 --lag 10 --seed $(CHAOS_SEED) --dir "$(CHAOS_DIR)/payouts" || failed=1; \
	exit "$$failed"

chaos-partial: dev ## cut nodes off, skew clocks and hang a disk under billing, key revocation and a sink (needs FUSE)
	@rm -rf "$(CHAOS_DIR)-partial"
	$(BIN)/jepsen run --workload transfer --rate 200 --billing --partial --nemesis partition,clock,slow-sync --time 100 \
	  --seed $(CHAOS_SEED) --dir "$(CHAOS_DIR)-partial"

chaos-wallets: dev ## race 64 callers on prepaid wallets while leaders are killed and their clocks skewed
	@rm -rf "$(CHAOS_DIR)-wallets"
	$(BIN)/jepsen run --workload transfer --rate 200 --wallets --nemesis kill,clock --target leader --time 60 \
	  --seed $(CHAOS_SEED) --dir "$(CHAOS_DIR)-wallets"

# A node that can have bugs planted is built, set apart under a name of its own, and the ordinary one built again.
PLANTED_DIR ?= $(TARGET)/jepsen/planted
planted: deps ## check that the chaos tests detect each planted bug (PLANTED=names, none, list)
	$(CARGO) build --release --locked -p farthing-node -p farthing-jepsen --features farthing-node/planted
	@cp $(TARGET)/release/farthing-node $(TARGET)/release/farthing-node-planted
	$(CARGO) build --release --locked -p farthing-node
	$(TARGET)/release/jepsen planted --node-bin $(TARGET)/release/farthing-node-planted --dir "$(PLANTED_DIR)" $(PLANTED)

# Builds a node with one more feature as farthing-node-FEATURE, then restores the ordinary one.
define node-with
$(CARGO) build $(EVERYDAY) --features farthing-node/$(1) --bin farthing-node
cp "$(BIN)/farthing-node" "$(BIN)/farthing-node-$(1)"
$(MAKE) --no-print-directory dev
endef

otlp: deps $(PYTHON_ENV)/installed ## test that a node built with the otlp feature exports traces
	@"$(PYTHON_ENV)/bin/pip" install --quiet --disable-pip-version-check opentelemetry-proto
	$(call node-with,otlp)
	FARTHING_OTLP_NODE_BIN="$(BIN)/farthing-node-otlp" $(PYTEST) deploy/otlp

mixed: deps ## test a mixed-version cluster: this build and one with the next feature level
	$(call node-with,next-level)
	FARTHING_NEXT_NODE_BIN="$(BIN)/farthing-node-next-level" .ci/nextest $(call only,farthing-cluster) --test integration --run-ignored only two_versions

# Seven minutes of appends under faults, judged by a checker that is not ours; then the same with a stale read in it.
PORCUPINE_DIR ?= $(TARGET)/jepsen/porcupine
porcupine: deps ## check an append history for linearizability with Porcupine (needs go)
	@command -v go >/dev/null || { echo "Porcupine is a Go library: install Go 1.22 or later (apt-get install golang-go)"; exit 1; }
	$(CARGO) build --release --locked -p farthing-node -p farthing-jepsen
	@rm -rf "$(PORCUPINE_DIR)"
	$(TARGET)/release/jepsen run --workload append --nemesis kill,partition --rate 4000 --time 420 \
	  --seed 7 --dir "$(PORCUPINE_DIR)"
	$(TARGET)/release/jepsen mutate --mutation stale-read "$(PORCUPINE_DIR)/history.jsonl" "$(PORCUPINE_DIR)/stale.jsonl"
	@for history in history stale; do $(TARGET)/release/jepsen export --porcupine \
	  "$(PORCUPINE_DIR)/$$history.jsonl" --out "$(PORCUPINE_DIR)/$$history.porcupine.jsonl"; done
	cd jepsen/porcupine && go build -o "$(abspath $(PORCUPINE_DIR))/porcupine" . && go test ./...
	"$(PORCUPINE_DIR)/porcupine" -least 100000 "$(PORCUPINE_DIR)/history.porcupine.jsonl"
	@code=0; "$(PORCUPINE_DIR)/porcupine" "$(PORCUPINE_DIR)/stale.porcupine.jsonl" || code=$$?; \
	  if ((code == 1)); then echo "Porcupine rejected the stale read, as expected"; \
	  else echo "Porcupine did not reject a stale read: exit code $$code"; exit 1; fi

SEEDS ?= 1000
JOBS ?= 2

sim: deps ## run the deterministic simulator (SEEDS=1000 FROM=0 JOBS=2), or trace one seed (SEED=4711)
	$(CARGO) build --release --locked -p farthing-sim --features planted
ifdef SEED
	@mkdir -p "$(TARGET)/sim"
	$(SIM) replay $(SEED) --trace "$(TARGET)/sim/$(SEED).trace"
else
	$(SIM) run --seeds $(SEEDS) --from $(or $(FROM),0) --jobs $(JOBS)
endif

sim-planted: deps ## check that the simulator detects each planted bug
	$(CARGO) build --release --locked -p farthing-sim --features planted
	$(SIM) planted

# What every decoder must hold is in the crate `hostile`; `make test-rest` runs it with seeded mutations.
MINUTES ?= 10
fuzz: ## fuzz one target: TARGET=peer MINUTES=10 (needs a nightly toolchain and cargo-fuzz)
	@$(if $(filter command,$(firstword $(origin TARGET))),jepsen/fuzz/run $(TARGET) $(MINUTES),\
	  echo "TARGET=NAME is required; targets: $(notdir $(basename $(wildcard jepsen/fuzz/fuzz_targets/*.rs)))"; exit 1)

fuzz-all: ## fuzz all targets, least fuzzed first (MINUTES=60 JOBS=2); results in target/fuzz
	@jepsen/fuzz/run all $(MINUTES) $(JOBS)

fuzz-until: ## fuzz until each target has MINUTES=60 of CPU time since its last crash; print totals
	@jepsen/fuzz/run until $(MINUTES) $(JOBS)

fuzz-corpus: ## regenerate the seed corpus
	$(CARGO) run --release --locked -p farthing-hostile -- corpus jepsen/fuzz

clean-data: ## stop the local cluster and delete its data
	@if [[ -x "$(FARTHING)" && -d "$(DIR)" ]]; then $(FARTHING) --dir $(DIR) cluster down; fi
	rm -rf "$(DIR)"
