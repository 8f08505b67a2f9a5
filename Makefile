# `make help` lists the targets of every day. integration/campaigns.yaml has the campaigns and the benchmarks, and CONTRIBUTING.md describes
# the three tiers of tests.
GO      ?= go
TIER    ?= 1
BIN     := bin/helenus
PAGE    := cluster/instance/console/page
RELEASE ?= bin/release
KUBE    ?= .cache/kube/bin
GRADLE  ?= .cache/gradle/bin
GOLANGCI   := 2.12.2
ACTIONLINT := 1.7.12
LINTERS    ?= $(CURDIR)/.cache/linters-$(GOLANGCI)-$(ACTIONLINT)/bin
IMAGEBUILD ?= docker build

# With pipefail, a command that fails within a pipe fails its recipe.
SHELL := $(or $(shell command -v bash),/bin/sh) -o pipefail

# The tests get the settings of make build, so that both share what they compile. make lint has go vet. The timeout only catches hangs.
GOTEST ?= $(GO) test
TEST    = TEST_TIER=$(TIER) $(GOTEST) -trimpath -vet=off -timeout $(word $(TIER),15m 30m 90m)
build-invariants test-module test-smoke test-integration golden chart golangci: export CGO_ENABLED = 0
test-integration golangci: export GOFLAGS += -trimpath

.DEFAULT_GOAL := help

# Every day
.PHONY: help build links run demo cluster test cover lint fmt docs ci clean

help:
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-12s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build bin/helenus, one static binary
	CGO_ENABLED=0 $(GO) build -trimpath -o $(BIN) ./cmd/helenus

links: build ## also link bin/nodetool and bin/cqlsh to it
	ln -sf helenus bin/nodetool
	ln -sf helenus bin/cqlsh

run: build ## start a node on 127.0.0.1:9042
	$(BIN) start

demo: build ## run three nodes in one process, with sample data and a prompt
	$(BIN) demo

cluster: build ## run three nodes as processes, until Ctrl-C
	./integration/cluster.sh $(BIN)

test: build ## run the quick tests; TIER=2 runs all Go tests of CI
ifeq ($(TIER),1)
	@$(MAKE) --no-print-directory -k -j2 test-module test-smoke
	@echo "This was the first tier. make test TIER=2 adds processes, drivers, old data formats and the race detector."
else
	@$(MAKE) --no-print-directory -k -j$(if $(filter 2,$(TIER)),2,1) test-module test-integration test-race
endif

cover: export CGO_ENABLED = 0
cover: COVER = $(CURDIR)/.cache/cover
cover: ## show how much of each layer make test runs
	rm -rf $(COVER) && mkdir -p $(COVER)/counters
	$(TEST) -tags invariants -parallel 4 -coverpkg=./... ./... -args -test.gocoverdir=$(COVER)/counters | sed 's/\tcoverage:.*//'
	$(GO) build -trimpath -tags invariants -coverpkg=./... -o $(COVER)/helenus ./cmd/helenus
	cd integration && GOCOVERDIR=$(COVER)/counters HELENUS_BIN=$(COVER)/helenus $(TEST) -count=1 ./smoke ./oracle
	$(GO) tool covdata textfmt -i $(COVER)/counters -o /dev/stdout | awk '{ print > "$(COVER)/profile" } \
		NR > 1 { layer = split($$1, path, "/") > 4 ? path[4] : "."; all[layer] += $$2; if ($$3 > 0) run[layer] += $$2 } \
		END { for (layer in all) printf "%-12s %3.0f %% of %6d statements\n", layer, 100 * run[layer] / all[layer], all[layer] }' | sort

lint: gofmt ## run go vet, and check the formatting
	$(GO) vet ./...
	cd integration && $(GO) vet -tags outside,kubernetes,pebble ./...

fmt: ## format all Go files
	gofmt -w .

docs: build ## write the generated pages, tables and charts of the manual
	$(BIN) settings > docs/configuration.md
	$(GO) test ./storage/smallfile -run RecoveryPage -count=1 -rewrite
	$(GO) test ./internal/noeffect -run Page -count=1 -rewrite
	$(GO) test ./planner/internal/java -run LibraryPage -count=1 -rewrite
	$(GO) test ./cmd/helenus/nodetool ./cluster/operations/metrics -run ReferencePage -count=1 -rewrite
	cd integration && $(GO) run ./bench/chart

ci: ## run what CI runs: two tiers of tests, and all linters
	.ci/run

clean: ## remove what was built
	rm -rf bin .cache integration/.cache

# Campaigns and benchmarks
CAMPAIGNS := $(shell sed -n '/^benchmarks:/q; s/^  - name: //p' integration/campaigns.yaml)
CAMPAIGN   = BIN='$(BIN)' KUBE='$(KUBE)' GO='$(GO)' $(GO) -C integration run -trimpath ./campaign
# Some systems set NAME in the environment, so only the command line counts.
CHOSEN     = $(if $(filter command line,$(origin NAME)),$(NAME))
.PHONY: campaign nightly bench benchmarks restart wide $(CAMPAIGNS)

campaign: ## list the long tests, or run one: NAME=model SEEDS=10
	@$(CAMPAIGN) $(CHOSEN)

nightly: ## run the campaigns of each night, for many hours
	@$(CAMPAIGN) $(or $(NIGHTLY),nightly)

benchmarks: ## list the benchmarks
	@$(CAMPAIGN) -bench

bench: ## run a benchmark: NAME=ring BENCHFLAGS='-seconds 3'
	@$(CAMPAIGN) -bench $(or $(CHOSEN),requests)

# Each entry of the table is also a target.
$(CAMPAIGNS):
	@$(CAMPAIGN) $@

bench-%:
	@$(CAMPAIGN) -bench $*

restart wide:
	@$(CAMPAIGN) -bench $@

# The tests of upgrades start from the program of an earlier commit.
.cache/helenus-%:
	mkdir -p .cache/source-$* && git archive $* | tar -x -C .cache/source-$*
	cd .cache/source-$* && CGO_ENABLED=0 $(GO) build -trimpath -buildvcs=false -o ../helenus-$* ./cmd/helenus
	rm -rf .cache/source-$*

# The parts of make test, and the further tests of CI
.PHONY: build-invariants test-module test-smoke test-integration test-race golden chart console-test

# The product is compiled twice: as it ships, and with the tag invariants for the tests, the chaos test and golangci-lint.
build-invariants: build
	$(GO) build -trimpath -tags invariants ./...

test-module:
	$(TEST) -tags invariants -parallel 4 ./...

# A short test of the real program with a real driver, and Cassandra's recorded answers, which are the main test of the planner.
# Its tests mostly wait, so all run at once.
test-smoke: build
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(TEST) -count=1 -parallel 16 ./smoke ./oracle

# The real program with drivers, rings and recorded answers of Cassandra. Most of these tests wait for their nodes, so several run at once.
test-integration: build
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(TEST) -count=1 -parallel $(if $(filter 3,$(TIER)),2,4) ./...

# The race detector watches the packages in which races would hurt most. It leaves out their slowest tests, which
# would take it minutes. The campaign "race" has everything. Password hashes would take seconds each if the detector watched their cipher.
test-race: override TIER = 1
test-race:
	CGO_ENABLED=1 $(TEST) -tags invariants -race -gcflags=golang.org/x/crypto/blowfish=-race=false \
		-skip 'PowerCut|Crash|Large|TooBig|Bounded|DiskFull|Idle|Model|Cost|Frames|Import|CopyOver' ./storage ./cql/server ./cluster/messaging

# The tests of Cassandra's files, on a large set that is not part of the repository.
golden: override TIER = 2
golden:
	@test -d ../shared/golden-sstables || { echo "../shared/golden-sstables is missing"; exit 1; }
	$(TEST) -tags invariants,golden -count=1 -skip 'WideSlices|WriterRandom' ./storage/sstable
	$(TEST) -tags invariants,golden -count=1 -run 'Golden|ForeignSchema|OldFrozen' ./storage ./storage/compaction ./cluster/migration/foreign ./cmd/helenus

# helm lint, and the chart's manifests on a real API server. It needs micromamba, or Helm, kubectl, etcd and Kubernetes' servers in KUBE.
chart: override TIER = 2
chart: $(KUBE)/helm
	cd integration && PATH="$(abspath $(KUBE)):$$PATH" $(TEST) -tags kubernetes -count=1 -run TestManifests ./kubernetes

.cache/kube/bin/helm:
	micromamba create -q -y -p $(CURDIR)/.cache/kube -c conda-forge kubernetes-server=1.34 kubernetes-client etcd kubernetes-helm=4

# Each view of the web console in Chromium, against real nodes. It needs Node.js and chromium.
console-test: build $(PAGE)/node_modules
	cd $(PAGE) && HELENUS_BIN=$(CURDIR)/$(BIN) npm test

# What is built or recorded
.PHONY: image packages release console guided profile sample

image: VERSION = $(shell sed -n 's/^const version = "\(.*\)"/\1/p' cmd/helenus/version.go)
image: ## build the three container images with Docker, or IMAGEBUILD
	$(IMAGEBUILD) -t helenus:$(VERSION) .
	$(IMAGEBUILD) -t helenus:$(VERSION)-cassandra --target cassandra .
	$(IMAGEBUILD) -t helenus:$(VERSION)-bitnami --target bitnami .

# The jars need Java and Maven.
packages: build ## build the wheel, the npm package and the jars in bin/packages
	rm -rf bin/packages
	cd packaging && CGO_ENABLED=0 $(GO) run -trimpath ./local $(CURDIR)/$(BIN) ../bin/packages

# A release has archives, debs, rpms, container images, the Helm chart, wheels, npm packages and jars, for all systems or for TARGETS.
# The images need libdeflate-gzip, and Debian's apt-get or RELEASE_DEBS. The jars need Java and Maven.
release: ## build a release in bin/release: TARGETS=linux/amd64
	cd packaging && $(GO) run . $(abspath $(RELEASE)) $(TARGETS)

# The page is committed, so that Go alone builds the program.
console: $(PAGE)/node_modules ## build the web console's page with Node.js
	cd $(PAGE) && npm run -s build

$(PAGE)/node_modules: $(PAGE)/package-lock.json
	cd $(PAGE) && npm ci --ignore-scripts --no-audit --no-fund

# The compiler optimizes bin/helenus-guided by a profile, as it does a release.
guided:
	CGO_ENABLED=0 $(GO) build -trimpath -pgo packaging/release.pgo -o $(BIN)-guided ./cmd/helenus

# This renews the profile by which the compiler optimizes releases and images. It needs Linux.
profile: build
	cd integration && $(GO) run ./bench -guide $(CURDIR)/packaging/release.pgo -seconds 6 $(CURDIR)/$(BIN)

# A real Cassandra writes the small set of its files in storage/testdata/sample anew. It needs Java and Maven.
sample:
	./integration/sstables/sample.sh

# Tests of the packages and of a release
.PHONY: packages-test packages-test-java packages-test-node packages-test-python release-test

# Each package is installed, and runs a few tests, or all with MODE=whole. The warnings of javac are the linter of the Java sources.
packages-test: packages-test-java packages-test-node packages-test-python
packages-test-java: export MAVEN_OPTS += -Dmaven.compiler.failOnWarning=true -XX:TieredStopAtLevel=1
packages-test-java packages-test-node packages-test-python: packages-test-%: packages
	packaging/projects/run.sh bin/packages $(or $(MODE),quick) $*

# This installs the files that make release has built. The campaign "installs" does both, and says what they need.
release-test: $(GRADLE)/gradle
	cd packaging && $(GO) vet ./... && $(GO) test -count=1 . ./internal/... && $(GO) run ./check $(abspath $(RELEASE))
	PATH="$(abspath $(GRADLE)):$$PATH" packaging/projects/run.sh $(RELEASE) whole python uv git node pnpm yarn java gradle spring

.cache/gradle/bin/gradle:
	micromamba create -q -y --no-deps -p $(CURDIR)/.cache/gradle -c conda-forge gradle=9

# The further linters of CI
.PHONY: linters golangci gofmt shapes pylint console-lint jslint actionlint

# This installs the released programs of golangci-lint and actionlint. Without micromamba it compiles them, which takes minutes.
linters: $(LINTERS)/actionlint

$(LINTERS)/actionlint:
ifneq ($(shell command -v micromamba),)
	micromamba create -q -y -p $(dir $(LINTERS)) -c conda-forge golangci-lint=$(GOLANGCI) actionlint=$(ACTIONLINT)
else
	GOBIN=$(LINTERS) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(GOLANGCI)
	GOBIN=$(LINTERS) $(GO) install github.com/rhysd/actionlint/cmd/actionlint@v$(ACTIONLINT)
endif

# Each checkout needs its own cache. A cached finding has the path of the checkout that made it, which no exclusion would match in another.
golangci: export GOLANGCI_LINT_CACHE = $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/helenus-lint$(CURDIR)
golangci: linters
	$(LINTERS)/golangci-lint run --allow-parallel-runners
	cd integration && $(LINTERS)/golangci-lint run --allow-parallel-runners -c ../.golangci.yml

# golangci-lint sees neither the module packaging nor the files for other systems.
gofmt:
	@files=$$(gofmt -l .) && test -z "$$files" || { echo "$$files"; echo "run make fmt"; exit 1; }

# This refuses compressed Go in the lines that were added or changed after the named commit.
shapes:
	$(GO) -C integration run ./shapes .. ffa61b25

# ruff and mypy check the Python package, the benchmarks, the tutorial and the reader of encrypted files.
pylint:
	.cache/pylint/bin/python -c 'import mypy, cryptography, pytest' 2>/dev/null || { python3 -m venv .cache/pylint && .cache/pylint/bin/pip install -q ruff==0.17.5 mypy==2.4.1 pytest==9.2.0 numpy cryptography; }
	.cache/pylint/bin/ruff check --no-cache --line-length 160 integration/applications integration/bench integration/bulk integration/encryption integration/tutorial integration/values packaging
	.cache/pylint/bin/mypy --strict --ignore-missing-imports --cache-dir .cache/mypy integration/applications integration/bench integration/bulk integration/encryption integration/tutorial integration/values packaging/python packaging/projects/python

# The committed build of the console's page must equal its source, and pass the type checker and eslint.
console-lint: $(PAGE)/node_modules
	cd $(PAGE) && npm run -s check

# The console's type checker and eslint check the npm package and the JavaScript of the tutorial.
jslint: $(PAGE)/node_modules
	test -d .cache/jslint/node_modules/cassandra-driver || npm install -s --prefix .cache/jslint --ignore-scripts --no-audit --no-fund cassandra-driver@4.10.0 @eslint/js@10.0.1 @types/node@20
	cp -R integration/tutorial/*.mjs packaging/node .cache/jslint && ln -sfn ../node .cache/jslint/node_modules/helenus
	cd .cache/jslint && PATH="$(CURDIR)/$(PAGE)/node_modules/.bin:$$PATH" && tsc --checkJs --strict --noEmit --skipLibCheck --module nodenext --types node notes*.mjs node/*.js && eslint notes*.mjs node

# This checks the workflows for GitHub.
actionlint: linters
	$(LINTERS)/actionlint
