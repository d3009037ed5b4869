# client/conformance/README.md describes the targets. The protobuf code in src/wire is generated, not committed.
BIN = $(CURDIR)/node_modules/.bin
NPM_FLAGS = --no-audit --no-fund --ignore-scripts --prefer-offline
PROTOS = $(shell find proto ../../proto/proto -name '*.proto')
SOURCES = $(shell find src test conformance -path src/wire -prune -o -name '*.ts' -print)
OLDEST = $(shell node -p 'Object.entries(require("./package.json").dependencies).map((pair) => pair.join("@").replace("^", "")).join(" ")')
INSTALLED = build/oldest/node_modules/@farthing/client

.PHONY: lint fix test driver package example fixture oldest

lint: dist/.built
	"$(BIN)/biome" ci --error-on-warnings

fix: node_modules/.package-lock.json
	"$(BIN)/biome" check --write

test: dist/.built
	node --test dist/test/*.test.js

driver: dist/.built
	mkdir -p build
	printf '#!/bin/sh\nexec node "$$(dirname "$$0")/../dist/conformance/driver.js"\n' > build/driver
	chmod +x build/driver

package: build/farthing-client.tgz

example: package
	@test -d "$(PROJECT)" -a -f "$(EXAMPLE)" || { echo "usage: make example PROJECT=DIR EXAMPLE=FILE"; exit 1; }
	cp "$(EXAMPLE)" "$(PROJECT)/example.mts"
	cd "$(PROJECT)" && echo '{"private": true}' > package.json \
		&& npm install $(NPM_FLAGS) "$(CURDIR)/build/farthing-client.tgz" @types/node@20 \
		&& "$(BIN)/tsc" --strict --module nodenext --target es2022 --types node example.mts \
		&& node example.mjs

fixture:
	@test -d "$(PROJECT)" -a -f "$(EXAMPLE)" || { echo "usage: make fixture PROJECT=DIR EXAMPLE=FILE"; exit 1; }
	cp "$(EXAMPLE)" "$(PROJECT)/fixture.test.mts"
	cd "$(PROJECT)" && "$(BIN)/tsc" --strict --module nodenext --target es2022 --types node fixture.test.mts \
		&& node --test fixture.test.mjs

# Runs the unit tests inside the installed package, and then loads it in Jest with no configuration.
oldest: package
	rm -rf build/oldest
	mkdir -p build/oldest
	cp test/jest.test.cjs build/oldest/package.test.js
	cd build/oldest && echo '{"private": true}' > package.json \
		&& npm install $(NPM_FLAGS) --save-exact ../farthing-client.tgz jest@29.7.0 $(OLDEST)
	cp -R dist/test $(INSTALLED)/dist
	for file in $(INSTALLED)/dist/test/*.test.js; do node $$file || exit; done
	cd build/oldest && node_modules/.bin/jest

build/farthing-client.tgz: dist/.built README.md
	mkdir -p build
	cp ../../LICENSE .
	mv "$$(npm pack --silent)" $@

# Node.js loads the CommonJS build for both `import` and `require`, so each error class exists once. Bundlers get ES modules.
dist/.built: src/wire/status.ts tsconfig.json tsconfig.commonjs.json $(SOURCES)
	rm -rf dist
	"$(BIN)/tsc"
	"$(BIN)/tsc" -p tsconfig.commonjs.json
	echo '{"type": "commonjs"}' > dist/commonjs/package.json
	touch $@

src/wire/status.ts: node_modules/.package-lock.json buf.gen.yaml $(PROTOS)
	"$(BIN)/buf" generate
	touch $@

node_modules/.package-lock.json: package.json package-lock.json
	@command -v npm >/dev/null || { echo "the TypeScript SDK needs Node.js 20.19 or later, with npm"; exit 1; }
	npm ci --include=dev --engine-strict $(NPM_FLAGS)
	touch $@
