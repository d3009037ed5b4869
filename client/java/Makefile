# client/conformance/README.md describes the targets.
VERSION := $(shell sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
JAR := $(CURDIR)/target/farthing-client-$(VERSION).jar
JAVA := $(if $(JAVA_HOME),$(JAVA_HOME)/bin/)java
MVN := mvn --batch-mode --no-transfer-progress
# The optimising compiler costs a short run more than it saves.
SHORT_RUN := -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
export MAVEN_OPTS ?= $(SHORT_RUN)

.PHONY: lint format test oldest driver example fixture toolchain

lint: target/built
	$(MVN) --quiet spotless:check

format: toolchain
	$(MVN) --quiet spotless:apply

test: target/built
	$(MVN) surefire:test -DfailIfNoTests "-DargLine=$(SHORT_RUN)"

# An application's dependency management can choose older libraries than the classes were compiled with.
oldest: target/built
	$(MVN) surefire:test -DfailIfNoTests "-DargLine=$(SHORT_RUN)" -Dgrpc.version=1.62.2 -Dprotobuf.version=3.25.1 -Dgson.version=2.10.1

driver: target/built
	@mkdir -p build
	@printf '#!/bin/sh\nexec "%s" -XX:+UseSerialGC -cp "%s" farthing.driver.Driver\n' \
		"$(JAVA)" "$(JAR):$(CURDIR)/target/test-classes:$$(cat target/classpath)" >build/driver
	@chmod +x build/driver

# The new project gets the jar and its dependencies from the local Maven repository.
example: target/built
	@test -d "$(PROJECT)" -a -f "$(EXAMPLE)" || { echo "usage: make example PROJECT=DIR EXAMPLE=FILE"; exit 1; }
	$(MVN) --quiet install:install-file "-Dfile=$(JAR)" -DpomFile=pom.xml
	cp example-pom.xml "$(PROJECT)/pom.xml"
	cp "$(EXAMPLE)" "$(PROJECT)/Example.java"
	cd "$(PROJECT)" && $(MVN) --quiet dependency:build-classpath -Dfarthing.version=$(VERSION) -DincludeScope=runtime -Dmdep.outputFile=classpath
	cd "$(PROJECT)" && "$(JAVA)" $(SHORT_RUN) -cp "$$(cat classpath)" Example.java

fixture: toolchain
	@test -f "$(PROJECT)/pom.xml" -a -f "$(EXAMPLE)" || { echo "usage, after make example: make fixture PROJECT=DIR EXAMPLE=FILE"; exit 1; }
	mkdir -p "$(PROJECT)/src/test/java"
	cp "$(EXAMPLE)" "$(PROJECT)/src/test/java/BillingTest.java"
	cd "$(PROJECT)" && $(MVN) --quiet compiler:testCompile surefire:test -DfailIfNoTests "-DargLine=$(SHORT_RUN)" -Dfarthing.version=$(VERSION)

target/built: pom.xml $(shell find src ../../proto/proto) | toolchain
	$(MVN) package dependency:build-classpath -DskipTests -Dmaven.compiler.failOnWarning -Dmdep.outputFile=target/classpath
	@touch $@

toolchain:
	@command -v mvn >/dev/null && "$(JAVA)" --list-modules | grep -Eq '^jdk.compiler@(1[7-9]|[2-9][0-9])' || \
		{ echo "the Java SDK needs JDK 17 and Maven 3.8 or later (Debian: default-jdk-headless maven)"; exit 1; }
