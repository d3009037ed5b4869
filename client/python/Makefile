# The targets are described in ../conformance/README.md. They use the repository's Python environment.

.PHONY: lint test driver example fixture oldest
ROOT := $(abspath ../..)
PYTHON_ENV ?= $(or $(CARGO_TARGET_DIR),$(ROOT)/target)/python
PYTHON := $(PYTHON_ENV)/bin/python

lint: | $(PYTHON)
	export PATH="$(PYTHON_ENV)/bin:$$PATH" && ./generate.sh --check && ../../.ci/lint-python

test: | $(PYTHON)
	"$(PYTHON)" -m pytest -q tests/test_batcher.py tests/test_metering_edge.py tests/test_scripted.py tests/test_values.py tests/test_wallet_values.py

driver: | $(PYTHON)
	mkdir -p build
	printf '#!/bin/sh\nexec "%s" "%s" "$$@"\n' "$(PYTHON)" "$(CURDIR)/tests/driver.py" > build/driver
	chmod +x build/driver

example: | $(PYTHON)
	$(if $(and $(PROJECT),$(EXAMPLE)),,$(error PROJECT and EXAMPLE are required))
	rm -rf build/lib
	"$(PYTHON)" -m pip wheel --quiet --no-deps --wheel-dir "$(PROJECT)" .
	"$(PYTHON)" -m venv "$(PROJECT)/venv"
	"$(PROJECT)/venv/bin/pip" install --quiet --no-compile "$(PROJECT)"/farthing-*.whl
	cp "$(EXAMPLE)" "$(PROJECT)/main.py"
	cd "$(PROJECT)" && venv/bin/python -I main.py

fixture:
	$(if $(and $(PROJECT),$(EXAMPLE)),,$(error PROJECT and EXAMPLE are required))
	"$(PROJECT)/venv/bin/pip" install --quiet --no-compile pytest
	cp "$(EXAMPLE)" "$(PROJECT)/test_fixture.py"
	cd "$(PROJECT)" && venv/bin/python -I -m pytest -q test_fixture.py

# The lower bounds of pyproject.toml, as exact versions. The tests need the binaries of `make dev`.
OLDEST = $(shell sed -n 's/^    "\([a-z-]*\)>=\([0-9.]*\).*/\1==\2/p' pyproject.toml)
oldest: | $(PYTHON)
	$(if $(OLDEST),,$(error pyproject.toml has no lower bounds))
	test -x build/oldest/bin/pip || "$(PYTHON)" -m venv build/oldest
	build/oldest/bin/pip install --quiet --disable-pip-version-check --no-compile -e ".[test]" $(OLDEST)
	build/oldest/bin/python -m pytest -q $(patsubst %,tests/test_%.py,scripted *values parity processes network identity)

$(PYTHON):
	$(MAKE) -C "$(ROOT)" "$(PYTHON_ENV)/installed"
