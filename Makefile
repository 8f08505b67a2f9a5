# `make help` lists the targets. CONTRIBUTING.md describes the three tiers of tests.
GO        ?= go
TIER      ?= 1
FUZZTIME  ?= 30s
MODELTIME ?= 10m
CUTS      ?= 20000
SEEDS     ?= 2000
KINDS     ?= Registers|ConditionalWrites|SyncedVotes|Electorate|Hints|Rows|Counters|Batches|Views|Faults|Members|FirstNode|Moves|Repair|Days|Transactions|Feeds
WEEKS     ?= 500
SHIFTS    ?= 300
ORIGIN    ?= 5.0.6
MOVES     ?= 10
BIN       := bin/helenus
PAGE      := cluster/instance/console/page
RELEASE   ?= bin/release
KUBE      ?= .cache/kube/bin

IMAGEBUILD ?= docker build
GRADLE    ?= .cache/gradle/bin

# The tests of upgrades start from these two builds of version 0.1.0, which have no tags. OLDER supports the data formats up to 5.
# EARLIER_CHART supports those up to 8, and make kubernetes installs its Helm chart.
OLDER         ?= cf1b80d
EARLIER_CHART ?= eac56afa

# make versions runs this build beside each of these earlier releases.
RELEASED ?= eac56afa 11f918d7 ba541cb4
# It also upgrades the running change feeds of these builds.
WITH_FEEDS ?= 11f918d7 ba541cb4

NIGHTLY   ?= staticcheck test-long race many-cores planted badweek fuzz simulate simulate-repair year month model indexes powercuts small sweep hurried aftermath first-starts abuse multiply instructions \
	clients tutorial sstables encryption stores feeds medusa migrate migrate-live versions alerts platforms kubernetes release-test

# The tests get the settings of make build, so that both share what they compile. make lint has go vet. The timeout only catches hangs.
GOTEST ?= $(GO) test
TEST    = TEST_TIER=$(TIER) $(GOTEST) -trimpath -vet=off -timeout $(word $(TIER),15m 30m 90m)
test-module test-smoke test-integration: export CGO_ENABLED = 0
test-integration: export GOFLAGS += -trimpath

.DEFAULT_GOAL := help

##@ Every day
.PHONY: help build links run demo cluster test lint fmt docs ci nightly nightly-targets clean

help: ## this list
	@awk -F ':.*## ' '/^##@/ { print "\n" substr($$0, 5) } /^[a-z-]+:.*## / { printf "  %-20s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build bin/helenus, one static binary
	CGO_ENABLED=0 $(GO) build -trimpath -o $(BIN) ./cmd/helenus

links: build ## also make bin/nodetool and bin/cqlsh, which are links to bin/helenus
	ln -sf helenus bin/nodetool
	ln -sf helenus bin/cqlsh

run: build ## build and start a node on 127.0.0.1:9042, ready for cqlsh
	$(BIN) start

demo: build ## a cluster of three nodes in one process, with sample data and a prompt to make nodes fail
	$(BIN) demo

cluster: build ## a cluster of three nodes at 127.0.0.1 to 127.0.0.3, a process each, until Ctrl-C
	./integration/cluster.sh $(BIN)

test: build ## the quick tests, which need only Go; make test TIER=2 runs all tests of CI
ifeq ($(TIER),1)
	@$(MAKE) --no-print-directory -k test-module test-smoke
	@echo "This was the first tier. make test TIER=2 adds processes, drivers, old data formats and the race detector."
else
	@$(MAKE) --no-print-directory -k -j$(if $(filter 2,$(TIER)),2,1) test-module test-integration test-race
endif

lint: ## go vet and formatting
	$(GO) vet ./...
	cd integration && $(GO) vet -tags outside,kubernetes ./...
	@test -z "$$(gofmt -l .)" || { gofmt -l .; echo "run make fmt"; exit 1; }

fmt: ## format all Go files
	gofmt -w .

docs: build ## write the page of settings, the table of small files, and the chart and first table of docs/performance.md
	$(BIN) settings > docs/configuration.md
	$(GO) test ./storage/smallfile -run RecoveryPage -count=1 -rewrite
	cd integration && $(GO) run ./bench/chart

ci: ## what CI runs: the first two tiers and all linters
	.ci/run

nightly: ## the third tier, for hours: fresh seeds, checks of speed, long campaigns and outside programs (kubernetes and release-test need root)
	@$(MAKE) --no-print-directory -k $(patsubst release-test,release release-test,$(NIGHTLY))

# The nightly workflow for GitHub reads this list.
nightly-targets:
	@echo $(NIGHTLY)

clean: ## remove what was built
	rm -rf bin .cache integration/.cache

##@ Parts and variants of make test
.PHONY: test-module test-smoke test-integration test-race test-long race many-cores golden

test-module: ## the tests of the main module, up to TIER
	$(TEST) -tags invariants -parallel 4 ./...

test-smoke: build ## a short test of the real program with a real driver
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(TEST) -count=1 ./smoke

# The tests of the ring take longest, and mostly wait. They start first, so that the other packages use the processor meanwhile.
test-integration: build ## the real program with drivers, rings and recorded answers of Cassandra
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(TEST) -count=1 ./ring ./...

# Password hashes would take seconds each if the detector watched their cipher.
test-race: override TIER = 1
test-race: ## the first tier's tests of whole nodes under the race detector (needs a C compiler)
	CGO_ENABLED=1 $(TEST) -timeout 60m -tags invariants -race -gcflags=golang.org/x/crypto/blowfish=-race=false ./cluster ./cluster/instance ./internal/...

test-long: ## make test TIER=3: with fresh seeds, strict time limits and the longest tests
	@$(MAKE) --no-print-directory test TIER=3

race: ## the first two tiers of the main module under the race detector (needs a C compiler)
	CGO_ENABLED=1 TEST_TIER=2 $(GO) test -tags invariants -race -timeout 0 ./...

many-cores: build ## the tests of memory_limit, and a burst and a short bad week under the race detector, all as if on 96 cores (needs a C compiler)
	$(GO) test -tags invariants -exec 'env GOMAXPROCS=96' -count=1 -run 'TestSmallNode|TestLargeSearchesTakeTurns|TestPeersFollowMemory' ./cmd/helenus ./cluster/instance
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(GO) test -exec 'env GOMAXPROCS=96' -count=1 -run 'TestMultiply|TestFirstOfMany|TestUnreadAnswers' ./abuse
	CGO_ENABLED=1 $(GO) test -tags invariants,faults -race -exec 'env GOMAXPROCS=96' -count=1 -run 'TestBursts|SeveralCores|TestSharedRequests' ./helenustest ./cql/server ./cluster/messaging
	CGO_ENABLED=1 $(GO) build -tags invariants,faults -race -o .cache/helenus-race ./cmd/helenus
	cd integration && HELENUS_WEEK_CORES=96 $(GO) run ./badweek -program $(CURDIR)/.cache/helenus-race -steps 10 -patience 5m -shrink 0

golden: ## the tests of Cassandra's files on the large set in ../shared/golden-sstables, which is not part of the repository
	@test -d ../shared/golden-sstables || { echo "../shared/golden-sstables is missing"; exit 1; }
	TEST_TIER=2 $(GO) test -vet=off -tags invariants,golden -count=1 ./storage/sstable
	TEST_TIER=2 $(GO) test -vet=off -tags invariants,golden -count=1 -run 'Golden|ForeignSchema|OldFrozen' ./storage ./storage/compaction ./cluster/foreign ./cmd/helenus

##@ Long campaigns of generated cases
.PHONY: fuzz model indexes searches powercuts small sweep hurried aftermath first-starts simulate simulate-large simulate-repair year month simulate-migration badweek versions planted abuse multiply

fuzz: ## each fuzz target for FUZZTIME (30s)
	./integration/fuzz.sh $(FUZZTIME)

model: ## the storage engine against a naive model for MODELTIME (10m), under many sets of options
	HELENUS_MODEL=$(MODELTIME) $(GO) test -tags invariants ./storage -run 'TestModel$$' -count=1 -timeout 0 -v | grep -v -e '^=== ' -e '^    --- PASS'

indexes: ## 100,000 random operations and 5,000 power cuts, after which indexes must give what filtering gives
	HELENUS_INDEX_STEPS=100000 $(GO) test -tags invariants ./storage -run TestIndexesGive -count=1 -timeout 0

powercuts: ## CUTS (20000) random power cuts of the storage engine, each opened and compared
	HELENUS_CUTS=$(CUTS) $(GO) test -tags invariants ./storage -run TestPowerCuts -count=1 -timeout 0 -v | grep -v -e '^=== ' -e '^    --- PASS'

small: build ## 20 seeds (or TEST_SEEDS) of nodes and clients in containers of 128 to 512 MiB, with values of all sizes (needs Linux and unshare)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(GO) test ./small -run TestSmallContainers -count=1 -timeout 0 -v

sweep: ## every kind of file with failing writes and damage, every pair of operations, and histories of the schema; CI runs a sample
	cd cmd/helenus/internal/sweep && TEST_TIER=3 HELENUS_SWEEP=all $(GO) test -tags invariants -count=1 -timeout 0 -parallel 8

first-starts: ## 300 seeds of new clusters whose nodes are stopped and killed, and must become ready by themselves
	CGO_ENABLED=0 TEST_SEEDS=300 $(GO) test -trimpath -vet=off -tags invariants ./cmd/helenus/internal/firststart -count=1 -timeout 0 -v

hurried: ## SHIFTS (300) seeds of an operator who changes the ring and the replication in a hurry, and must lose no row
	CGO_ENABLED=0 TEST_SEEDS=$(SHIFTS) $(GO) test -trimpath -vet=off -tags invariants ./cmd/helenus/internal/sweep -run TestHurriedOperator -count=1 -timeout 0 -v

aftermath: ## 300 seeds that interrupt a stream, an import, a restore or the like, and then go on without a repair
	CGO_ENABLED=0 TEST_SEEDS=300 $(GO) test -trimpath -vet=off -tags invariants ./cmd/helenus/internal/sweep -run TestAftermath -count=1 -timeout 0 -v

searches: ## 500 seeds that compare OR and ranked searches with a scan
	CGO_ENABLED=0 TEST_SEEDS=500 $(GO) test -trimpath -vet=off -tags invariants ./cluster/instance -run TestSearchesAgainstScans -count=1 -timeout 0

# Each process runs 50 seeds: one that runs thousands grows to over 12 GB.
simulate: ## the cluster in the simulator, SEEDS (2000) runs of each kind
	@for first in $$(seq 1 50 $(SEEDS)); do \
		echo "seeds from $$first"; TEST_SEED=$$first TEST_SEEDS=$$(($(SEEDS) - first < 50 ? $(SEEDS) - first + 1 : 50)) \
		$(GO) test -tags invariants ./cluster/internal/replica ./cluster/metadata -run '$(KINDS)' -count=1 -timeout 0 || exit; \
	done

simulate-large: ## a simulated ring of 200 nodes through a rolling restart, a join and a schema change; CI has 40 nodes (about 8 minutes)
	SIMULATOR_NODES=200 $(GO) test -tags invariants ./cluster/metadata -run TestLargeRing -count=1 -timeout 0 -v

simulate-repair: ## three nodes through 500 histories of restores, old timestamps, lost files and months of being off
	TEST_SEEDS=500 $(GO) test -tags invariants ./cluster -run 'TestRepairedIsTrue|TestRefillKeepsPromise' -count=1 -timeout 0

month: ## a hundred nodes in two data centers through 30 short days, with one node always down and one always joining
	MONTH_NODES=100 MONTH_DAYS=30 $(GO) test -tags invariants ./cmd/helenus/internal/sweep -run TestMonth -count=1 -timeout 0 -v

year: ## a node and a ring through a year of daily work, after which nothing may have grown by more than 10%
	$(GO) test ./cluster/internal/agetest -run TestYear -count=1 -timeout 0 -v

simulate-migration: ## a live migration in the simulator, SEEDS (2000) runs
	TEST_SEEDS=$(SEEDS) $(GO) test -tags invariants ./cluster/migration -run TestSimulatedMigrations -count=1 -timeout 0

badweek: .cache/helenus-$(OLDER) ## real nodes through WEEKS (500) drawn weeks of operators' work, wrong clocks, bad disks and power cuts, and an upgrade from commit OLDER (needs git)
	cd integration && $(GO) run ./badweek -old $(CURDIR)/.cache/helenus-$(OLDER) -upgrade
	cd integration && $(GO) run ./badweek -old $(CURDIR)/.cache/helenus-$(OLDER) -seeds $(WEEKS) $(WEEKFLAGS)

versions: build $(addprefix .cache/helenus-,$(RELEASED) $(WITH_FEEDS)) ## the manuals, tools, nodes and running feeds of earlier releases against this build (needs Linux, git, Java and Maven)
	@code=0; for commit in $(RELEASED); do \
		echo "release $$commit"; mkdir -p .cache/manual-$$commit && git archive $$commit README.md docs | tar -x -C .cache/manual-$$commit && \
		HELENUS_BIN=$(CURDIR)/$(BIN) EARLIER_BIN=$(CURDIR)/.cache/helenus-$$commit EARLIER_MANUAL=$(CURDIR)/.cache/manual-$$commit \
		$(GO) -C integration test -tags outside ./pages -run TestVersions -count=1 -timeout 60m -v || code=1; \
	done; for commit in $(WITH_FEEDS); do \
		echo "feeds of $$commit"; HELENUS_BIN=$(CURDIR)/$(BIN) EARLIER_BIN=$(CURDIR)/.cache/helenus-$$commit integration/feeds/run.sh || code=1; \
	done; exit $$code

.cache/helenus-%:
	mkdir -p .cache/source-$* && git archive $* | tar -x -C .cache/source-$*
	cd .cache/source-$* && CGO_ENABLED=0 $(GO) build -trimpath -buildvcs=false -o ../helenus-$* ./cmd/helenus
	rm -rf .cache/source-$*

planted: ## well-known bugs put into the cluster and safeguards taken out, one at a time: the simulator, the bad week or the sweep over pairs must find each
	cd integration && $(GO) run ./planted

abuse: build ## a million malformed frames, half-sent headers, floods and endless functions beside a good client
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ABUSE_FRAMES=1000000 ABUSE_SECONDS=15 ABUSE_STRICT=1 $(GO) test ./abuse -run 'Campaign|HarmfulFunctions' -count=1 -timeout 40m -v

multiply: build ## 20,000 small statements that need much memory, from 32 clients, against a memory_limit of 256MiB
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ABUSE_STATEMENTS=20000 ABUSE_STRICT=1 $(GO) test ./abuse -run Multiply -count=1 -timeout 40m -v

##@ Comparisons with a real Cassandra
.PHONY: oracle cqlsh cqlsh-fields bulk sstables sample migrate migrate-live migrate-twins

oracle: build ## compare with a live Cassandra and record its answers anew (needs Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./oracle/run.sh

cqlsh: build ## one script through helenus cqlsh and the real cqlsh, against Helenus and Cassandra; records it anew (needs Python 3, Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./cqlsh/run.sh

cqlsh-fields: build ## 20,000 generated CSV fields through COPY FROM of helenus cqlsh and of the real cqlsh; records the sample anew (needs Python 3)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./cqlsh/run.sh -fields 20000

bulk: build ## 100 random tables through unload and load, and files to and from DuckDB, pyarrow and pandas (needs Python 3)
	TABLES=100 $(GO) test -vet=off -tags invariants -count=1 -run TestRandomTablesComeBack ./cmd/helenus/internal/bulk
	python3 -m venv .cache/bulk && .cache/bulk/bin/pip install -q -r integration/bulk/requirements.txt
	.cache/bulk/bin/python integration/bulk/others.py $(BIN)

sstables: build ## random schemas: Cassandra judges and serves our tables, we read its (needs Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./sstables/run.sh

sample: ## a real Cassandra writes the small set of its files in storage/testdata/sample anew (needs Java and Maven)
	./integration/sstables/sample.sh

migrate: build ## four nodes of Cassandra, one of them stale, move into three of Helenus and back (needs Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(GO) test -tags outside ./ring -run TestMigrateLive -count=1 -timeout 30m -v

migrate-live: build ## three running nodes of Cassandra ORIGIN (5.0.6) move into three of Helenus under load and crashes, MOVES (10) times (needs Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) MIGRATE_ORIGIN=$(ORIGIN) MIGRATE_SEEDS=$(MOVES) $(GO) test ./migration -run 'TestLive|TestForeignWrites' -count=1 -timeout 0 -v

migrate-twins: build ## TWINS (50) random histories on a Cassandra that is left alone and on one that is moved, by CQL and from snapshots with an operator's mistakes (needs Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) MIGRATE_ORIGIN=$(ORIGIN) MIGRATE_SEEDS=$(or $(TWINS),50) $(GO) test -tags outside ./migration -run TestTwins -count=1 -timeout 0 -v

##@ Drivers and other outside programs
.PHONY: clients clients-ring tutorial suites temporal dashboards alerts encryption stores feeds medusa

clients: build ## seven real clients against Helenus, as a table client x protocol version
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./clients/run.sh

clients-ring: build ## the same against three nodes, of which one is killed and started again in the middle of each run
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./clients/run.sh -ring

tutorial: build ## docs/tutorial.md as it is printed, in all four languages; CI runs its Go (needs Linux, Python 3, Java, Maven and Node.js)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) TUTORIAL=whole $(GO) test ./pages -run 'TestPages/tutorial' -count=1 -timeout 30m -v

suites: build ## the drivers' own test suites against Helenus, on one node, on three and with ccm, with what fails and why
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./suites/run.sh

temporal: build ## a Temporal server with Helenus as its database, killed under its workflows, or moved from Cassandra (TEMPORALFLAGS=-move); the first run compiles for minutes
	cd integration/temporal && $(GO) run . $(TEMPORALFLAGS) $(CURDIR)/$(BIN)

dashboards: build ## Prometheus checks /metrics and runs the queries of public Grafana dashboards (needs git; compiles for minutes)
	cd integration/dashboards && HELENUS_BIN=$(CURDIR)/$(BIN) ./run.sh

alerts: ## promtool tests the alert rules of docs/alerts.yaml (needs promtool or apt-get)
	./integration/alerts/run.sh

encryption: build ## Vault, age, a reader in Python and Cassandra judge encrypted nodes and backups (needs Linux with apt-get, micromamba, Python 3, Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./encryption/run.sh

stores: build ## backups into a directory, a real S3 server and Azure's emulator, and profiles of AWS against boto3 (needs Linux, micromamba, Node.js and Python 3)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./encryption/stores.sh

feeds: build ## real brokers of Kafka, Kafka Connect and Debezium's transform judge the change feeds and their page (needs Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./feeds/run.sh

medusa: build ## cassandra-medusa backs up and restores a node and a ring of three (needs Python 3)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./ring/medusa.sh

##@ Other systems and processors
.PHONY: test-one-address platforms narrow neon

test-one-address: ## the first two tiers as on a Mac: without root, and with no address but 127.0.0.1 (needs Linux and ip)
	cd integration && $(TEST) -count=1 -run 'TestPages/(tutorial|feeds)' ./pages # fetches their Go modules while there is a network
	./integration/oneaddress.sh $(MAKE) --no-print-directory test TIER=2

platforms: ## a user's day and the tests of storage, for Windows under Wine and for arm64 under qemu (needs Linux, wine, binutils-mingw-w64 and qemu-user)
	@code=0; for system in windows arm64; do ./integration/platforms/run.sh $$system || code=1; done; exit $$code

narrow: ## check that the program compiles for 32-bit processors
	CGO_ENABLED=0 GOARCH=386 $(GO) build -o /dev/null ./cmd/helenus
	CGO_ENABLED=0 GOARCH=arm $(GO) build -o /dev/null ./cmd/helenus

neon: ## compare the vector distances in arm64's NEON instructions with those in plain Go (needs qemu-user)
	GOARCH=arm64 $(GO) test -exec qemu-aarch64 ./storage/vector -run Kernels -count=1 -v

##@ Benchmarks
.PHONY: guided bench bench-paired bench-overview bench-sizes bench-shapes bench-ring bench-far bench-sick bench-neighbours bench-transactions bench-grow bench-index bench-dense instructions bench-serial bench-feed bench-storage bench-values bench-copy bench-bulk bench-migrate restart wide

DENSE := -dense 30 -memory 128 -seconds 3 -warmup 30

guided: ## build bin/helenus-guided, which the compiler optimizes by a profile as it does a release (takes minutes)
	CGO_ENABLED=0 $(GO) build -trimpath -pgo packaging/release.pgo -o $(BIN)-guided ./cmd/helenus

bench: build ## Helenus, Cassandra and a server that stores nothing in one run, as ratios
	cd integration && $(GO) run ./bench $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-overview: guided ## measure anew what the chart of docs/performance.md shows, and draw it (half an hour; needs Linux, FUSE with fusermount, Java and Maven)
	cd integration && $(GO) run ./bench -seconds 3 -warmup 75 -only write-gocql,read-gocql,mixed-gocql $(CURDIR)/$(BIN)-guided > ../bin/memory.txt
	cd integration && $(GO) run ./bench $(DENSE) -only point,slice,in,term,vector $(CURDIR)/$(BIN)-guided > ../bin/disk.txt
	mv bin/memory.txt bin/disk.txt integration/bench/results
	cd integration && $(GO) run ./bench/chart

bench-paired: guided .cache/helenus-ba541cb4 ## this version beside 0.2.0 in paired rounds, on one node and on three
	cd integration && for ring in false true; do \
		$(GO) run ./bench -paired $(CURDIR)/.cache/helenus-ba541cb4 -ring=$$ring -rounds 11 -seconds 1 $(BENCHFLAGS) $(CURDIR)/$(BIN)-guided || exit; done

bench-sizes: guided ## reads and writes in a table that fits the node's cache and in one that does not, beside a compaction
	cd integration && $(GO) run ./bench -sizes 1e5,1e7 -memory 512 -value 8 -seconds 2 $(BENCHFLAGS) $(CURDIR)/$(BIN)-guided

bench-shapes: build ## over 30 shapes of work beside Cassandra in one run, each also at ten times its size (BENCHFLAGS='-only slice,view' for some)
	cd integration && $(GO) run ./bench -shapes -seconds 1 $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-ring: build ## three nodes of Helenus and three of Cassandra in one run, as ratios
	cd integration && $(GO) run ./bench -ring $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-far: build ## rings of five with a delay between the nodes, beside Cassandra: round trips and processor time of each kind of statement
	cd integration && $(GO) run ./bench -far 5 -seconds 1 $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-sick: build ## the share of requests that fail while one of three nodes is sick, beside Cassandra; about half an hour (needs Linux, root, nftables, strace, Python 3, Java and Maven; BENCHFLAGS=--help)
	.cache/sick/bin/python -c 'import cassandra' 2>/dev/null || { python3 -m venv .cache/sick && .cache/sick/bin/pip install -q cassandra-driver==3.30.1; }
	PYTHONPATH=integration/bench .cache/sick/bin/python -m sick $(BIN) $(BENCHFLAGS)

bench-neighbours: build ## what a light client feels beside nine kinds of flood, on one node and on three, beside Cassandra (needs Java and Maven)
	cd integration && for nodes in 1 3; do $(GO) run ./bench -neighbours $$nodes -seconds 4 $(BENCHFLAGS) $(CURDIR)/$(BIN) || exit; done

bench-transactions: build ## transfers between accounts on one node and on three, beside Cassandra 6.0-alpha2 (needs Java and Maven)
	cd integration && for nodes in 1 3; do $(GO) run ./bench -transfers $$nodes -seconds 5 -warmup $$((30 + 30 * nodes)) $(BENCHFLAGS) $(CURDIR)/$(BIN) || exit; done

bench-grow: build .cache/helenus-ba541cb4 ## doubling a ring beside 0.2.0, adding a node to a ring with 2 GiB beside Cassandra, and the speed of a stream
	cd integration && $(GO) run ./bench -grow 192 -double $(CURDIR)/.cache/helenus-ba541cb4 $(CURDIR)/$(BIN)
	cd integration && $(GO) run ./bench -grow 2048 $(CURDIR)/$(BIN)
	$(GO) test ./cluster/stream -run '^$$' -bench Pull -benchtime 3x

bench-index: build ## indexes and ranked searches beside Cassandra, faiss and Lucene in one run, as ratios (needs Python 3, Java and Maven)
	cd integration && ./bench/index.sh $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-dense: guided ## reads and compactions with 30 times as much data as memory_limit on a disk of 1 ms, beside Cassandra (half an hour; needs Linux, and FUSE with fusermount)
	cd integration && $(GO) run ./bench $(DENSE) $(BENCHFLAGS) $(CURDIR)/$(BIN)-guided

instructions: build ## the instructions and system calls of a write, two reads and two searches, held to their budget (needs valgrind and strace on amd64)
	cd integration && $(GO) run ./bench -instructions $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-serial: build ## the time of a request that only one core can spend, on one node and on three, and one connection on one core and on two
	cd integration && $(GO) run ./bench -serial $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-values: build ## the cost of compacting, repairing and streaming a megabyte, in values of 100 KB and of 10 MB (needs Linux and unshare)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) $(GO) test ./small -run TestCostOfLargeValues -count=1 -timeout 0 -v

bench-feed: build ## a change feed on three nodes at 5,000 writes a second: its delay, its cost, its highest rate, and the time for a new runner
	cd integration && $(GO) run ./bench -feed 5000 $(BENCHFLAGS) $(CURDIR)/$(BIN)

bench-storage: ## the storage engine and Pebble on the same work in one run, as ratios (BENCHFLAGS=-quick for a look)
	cd integration && $(GO) run ./storagebench $(BENCHFLAGS)

bench-copy: build ## COPY of a million rows each way beside the real cqlsh, as ratios (needs Python 3)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./cqlsh/run.sh -copy 1000000

bench-bulk: build ## load and unload of two million rows beside COPY of the real cqlsh, and of twenty million alone (needs Python 3)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./cqlsh/run.sh -bulk 2000000
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) ./cqlsh/run.sh -bulk 20000000 -python ''

bench-migrate: build ## a live migration's two copies beside a scan of Cassandra, and a mirrored write beside a direct one (needs Linux, Java and Maven)
	cd integration && HELENUS_BIN=$(CURDIR)/$(BIN) MIGRATE_ORIGIN=$(ORIGIN) $(GO) test ./migration -run '^$$' -bench . -benchtime 1x -timeout 0

restart: build ## time from start to ready with 10 GiB of tables and a full commit log (BENCHFLAGS=-gib=2 for less, -schema=5000 for many tables, -many=25000 for many SSTables)
	cd integration && $(GO) run ./restart $(BENCHFLAGS) $(CURDIR)/$(BIN)

wide: ## a partition of 5 M rows and 2 GiB written, read both ways, compacted: how much memory that takes
	cd integration && $(GO) run ./wide $(BENCHFLAGS)

##@ Releases and Kubernetes
.PHONY: image profile release release-test chart kubernetes

image: VERSION = $(shell sed -n 's/^const version = "\(.*\)"/\1/p' cmd/helenus/version.go)
image: ## the three container images, and nothing else (needs only Docker, or another builder in IMAGEBUILD)
	$(IMAGEBUILD) -t helenus:$(VERSION) .
	$(IMAGEBUILD) -t helenus:$(VERSION)-cassandra --target cassandra .
	$(IMAGEBUILD) -t helenus:$(VERSION)-bitnami --target bitnami .

profile: build ## renew packaging/release.pgo, the profile by which the compiler optimizes releases and images (needs Linux)
	cd integration && $(GO) run ./bench -guide $(CURDIR)/packaging/release.pgo -seconds 6 $(CURDIR)/$(BIN)

release: ## archives, deb, rpm, container images, the Helm chart, wheels, npm packages and jars in RELEASE (bin/release), of TARGETS="linux/amd64 .." or of all systems (images need Debian's apt-get, or RELEASE_DEBS; jars need Java and Maven)
	cd packaging && $(GO) run . $(abspath $(RELEASE)) $(TARGETS)

release-test: $(GRADLE)/gradle ## install the deb, the rpm, the archive, the image, the wheel, the npm package, the jars and the module as users do, embed its packages, talk to each by cqlsh, and replay what tools do with the image (needs Linux, root, dpkg, rpm, buildah, debootstrap, ip, Python 3, Node.js, Java, Maven, micromamba or Gradle in GRADLE, and make release)
	cd packaging && $(GO) vet ./... && $(GO) test -count=1 . ./internal/... && $(GO) run ./check $(abspath $(RELEASE))
	PATH="$(abspath $(GRADLE)):$$PATH" packaging/projects/run.sh $(RELEASE) whole python uv git node pnpm yarn java gradle spring

.cache/gradle/bin/gradle:
	micromamba create -q -y --no-deps -p $(CURDIR)/.cache/gradle -c conda-forge gradle=9

chart: $(KUBE)/helm ## helm lint, and the chart's manifests on a real API server (needs micromamba, or Helm, kubectl, etcd and Kubernetes' servers in KUBE)
	cd integration && PATH="$(abspath $(KUBE)):$$PATH" $(GO) test -vet=off -tags kubernetes -count=1 -run TestManifests ./kubernetes

kubernetes: $(KUBE)/helm ## the chart, cass-operator's calls and Bitnami's pod on a real control plane, with the image of the last commit (also needs Linux, root and ip)
	$(MAKE) --no-print-directory release RELEASE=.cache/image TARGETS=linux/$$($(GO) env GOARCH)
	mkdir -p .cache/earlier && git archive $(EARLIER_CHART) docs/chart | tar -x -C .cache/earlier
	cd integration && PATH="$(abspath $(KUBE)):$$PATH" KUBE_IMAGE=$$(echo $(CURDIR)/.cache/image/*-image-*.tar) KUBE_EARLIER_CHART=$(CURDIR)/.cache/earlier/docs/chart \
		$(GO) test -tags kubernetes -count=1 -timeout 0 -v $(KUBEFLAGS) ./kubernetes

.cache/kube/bin/helm:
	micromamba create -q -y -p $(CURDIR)/.cache/kube -c conda-forge kubernetes-server=1.34 kubernetes-client etcd kubernetes-helm=4

##@ The packages for Python, Node.js and Java
.PHONY: packages packages-test packages-test-java packages-test-node packages-test-python bench-packages

packages: build ## the wheel, the npm package and the jars for this machine, in bin/packages (the jars need Java and Maven)
	rm -rf bin/packages
	cd packaging && CGO_ENABLED=0 $(GO) run -trimpath ./local $(CURDIR)/$(BIN) ../bin/packages

# The warnings of javac are the linter of the Java sources.
packages-test: export MAVEN_OPTS += -Dmaven.compiler.failOnWarning=true -XX:TieredStopAtLevel=1
packages-test: packages-test-java packages-test-node packages-test-python ## install each package and run a few tests, or all tests with MODE=whole (needs Python 3, Node.js, Java and Maven)

packages-test-java packages-test-node packages-test-python: packages-test-%: packages
	packaging/projects/run.sh bin/packages $(or $(MODE),quick) $*

bench-packages: packages ## 100 starts through each package beside the plain program, and a suite of 100 tests in each language beside Cassandra (needs Python 3, Node.js, Java and Maven)
	packaging/projects/run.sh bin/packages starts python node java
	packaging/projects/run.sh bin/packages suite python node java

##@ The web console
.PHONY: console console-lint console-test console-incidents

console: $(PAGE)/node_modules ## build the web console's page, which is committed so that Go alone builds the program (needs Node.js)
	cd $(PAGE) && npm run -s build

console-lint: $(PAGE)/node_modules ## the page's build against its source, the type checker and eslint (needs Node.js)
	cd $(PAGE) && npm run -s check

console-test: build $(PAGE)/node_modules ## each view of the console in Chromium, against real nodes (needs Node.js and chromium)
	cd $(PAGE) && HELENUS_BIN=$(CURDIR)/$(BIN) npm test

console-incidents: $(PAGE)/node_modules ## Chromium finds six staged incidents in the console, in six minutes; SCREENSHOTS=FOLDER keeps pictures (needs Node.js and chromium)
	CGO_ENABLED=0 $(GO) build -trimpath -tags faults -o $(BIN)-faults ./cmd/helenus
	cd $(PAGE) && HELENUS_BIN=$(CURDIR)/$(BIN)-faults npx tsx --test --test-concurrency=1 --test-reporter=spec test/incidents.ts test/outage.ts

$(PAGE)/node_modules: $(PAGE)/package-lock.json
	cd $(PAGE) && npm ci --ignore-scripts --no-audit --no-fund

##@ Further linters
.PHONY: golangci staticcheck pylint jslint actionlint

golangci: ## the further linters of .golangci.yml; the first run compiles them for minutes
	$(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0 run
	cd integration && $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0 run -c ../.golangci.yml

staticcheck: ## staticcheck on the program without build tags; CI has it with the tags, in make golangci
	$(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2 ./...

pylint: ## ruff and mypy for the Python package, the benchmarks, the tutorial and the reader of encrypted files (needs Python 3)
	.cache/pylint/bin/python -c 'import mypy, cryptography, pytest' 2>/dev/null || { python3 -m venv .cache/pylint && .cache/pylint/bin/pip install -q ruff==0.17.5 mypy==2.4.1 pytest==9.2.0 numpy cryptography; }
	.cache/pylint/bin/ruff check --no-cache --line-length 160 integration/bench integration/bulk integration/encryption integration/tutorial packaging
	.cache/pylint/bin/mypy --strict --ignore-missing-imports --cache-dir .cache/mypy integration/bench integration/bulk integration/encryption integration/tutorial packaging/python packaging/projects/python

jslint: $(PAGE)/node_modules ## the console's type checker and eslint on the npm package and the JavaScript of the tutorial (needs Node.js)
	test -d .cache/jslint/node_modules/cassandra-driver || npm install -s --prefix .cache/jslint --ignore-scripts --no-audit --no-fund cassandra-driver@4.10.0 @eslint/js@10.0.1 @types/node@20
	cp -R integration/tutorial/*.mjs packaging/node .cache/jslint && ln -sfn ../node .cache/jslint/node_modules/helenus
	cd .cache/jslint && PATH="$(CURDIR)/$(PAGE)/node_modules/.bin:$$PATH" && tsc --checkJs --strict --noEmit --skipLibCheck --module nodenext --types node notes*.mjs node/*.js && eslint notes*.mjs node

actionlint: ## check the workflows for GitHub
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
