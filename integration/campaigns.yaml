# The campaigns, which are the tests that take too long for CI or need outside programs, and the benchmarks.
# make campaign NAME=x SEEDS=n, make bench NAME=x and the workflow nightly.yml read this table.
#
#   name      make NAME also runs a campaign, and make bench-NAME a benchmark.
#   shows     What a run proves or measures.
#   needs     What the machine must have besides Go.
#   takes     The rough time on two cores, with a warm build cache.
#   schedule  When the workflow runs the campaign: nightly or weekly. A job may take at most six hours.
#   apt, root The packages that the workflow installs, and whether it runs the campaign as root.
#   seeds     The usual number of drawn cases, which SEEDS replaces. Tests get it in TEST_SEEDS, and scripts in SEEDS.
#   batch     The number of seeds for each process. The seeds then begin with 1, and are the same in each run.
#   make      The targets that are made first. With build or guided among them, HELENUS_BIN names that program.
#   env       More variables, written as for a shell.
#   tests     Packages, each with the names of its tests. A package alone means those of its seeded tests which no campaign names.
#   flags     More flags of go test for those tests.
#   run       A script for bash, which begins at the root of the repository.

campaigns:
  # The ordinary tests, run harder

  - name: test-long
    shows: All tests pass with fresh seeds and strict time limits, and so do those of the third tier.
    needs: a C compiler
    takes: an hour
    schedule: nightly
    make: test TIER=3

  - name: outer-steps
    shows: The chart, the console, the packages for other languages and all linters pass. CI runs most of them only after some changes.
    needs: Node.js, Python 3, Java, Maven, micromamba and chromium
    takes: 15 minutes
    schedule: nightly
    run: CI_BASE= .ci/run others

  - name: race
    shows: The race detector finds nothing in the first two tiers of the main module. GitHub also runs this for each change.
    needs: a C compiler
    takes: an hour
    schedule: nightly
    run: CGO_ENABLED=1 TEST_TIER=2 $GO test -trimpath -vet=off -tags invariants -race -timeout 0 ./...

  - name: many-cores
    shows: As if on 96 cores, a node keeps to memory_limit, and neither a burst nor a short bad week has a race.
    needs: a C compiler
    takes: 15 minutes
    schedule: nightly
    make: build
    run: |
      many=(-exec 'env GOMAXPROCS=96' -count=1)
      $GO test -tags invariants "${many[@]}" -run 'TestSmallNode|TestLargeSearchesTakeTurns|TestPeersFollowMemory' ./cmd/helenus ./cluster/instance
      $GO -C integration test "${many[@]}" -run 'TestMultiply|TestFirstOfMany|TestUnreadAnswers' ./abuse
      export CGO_ENABLED=1
      $GO test -tags invariants,faults -race "${many[@]}" -run 'TestBursts|SeveralCores|TestSharedRequests' ./helenustest ./cql/server ./cluster/messaging
      $GO build -tags invariants,faults -race -o .cache/helenus-race ./cmd/helenus
      HELENUS_WEEK_CORES=96 $GO -C integration run ./badweek -program "$PWD/.cache/helenus-race" -steps 10 -patience 5m -shrink 0

  - name: planted
    shows: The tests find each of the well-known bugs that are put in, and miss each safeguard that is taken out.
    takes: hours
    schedule: nightly
    run: $GO -C integration run ./planted

  - name: fuzz
    shows: No decoder fails within FUZZTIME (30s) of fuzzing.
    takes: half an hour
    schedule: nightly
    run: integration/fuzz.sh "${FUZZTIME:-30s}"

  - name: staticcheck
    shows: go vet and staticcheck find nothing in the program without build tags. CI has them with the tags, in make golangci.
    takes: minutes
    schedule: nightly
    make: lint
    run: $GO run honnef.co/go/tools/cmd/staticcheck@v0.8.2 ./...

  # The storage engine

  - name: model
    shows: The storage engine answers as a naive model does, under many sets of options, for MODELTIME (10m) or for SEEDS.
    takes: 10 minutes
    schedule: nightly
    env: HELENUS_MODEL=${MODELTIME:-10m} TEST_SEEDS=${SEEDS:-}
    tests: [storage TestModel]

  - name: undo-model
    shows: A copy from the undo window equals the storage model of its time, through imports, schema changes, power cuts, encryption and damage.
    takes: minutes
    schedule: nightly
    seeds: 500
    tests: [storage TestUndoModel]

  - name: powercuts
    shows: After a power cut at a drawn moment, the storage engine opens with all that it had synced. Each seed is one cut.
    takes: minutes
    schedule: nightly
    seeds: 20000
    env: HELENUS_CUTS=$SEEDS
    tests: [storage TestPowerCuts]

  - name: columns
    shows: The data of 10,000 random tables come back from ColumnCompressor byte for byte.
    takes: minutes
    schedule: nightly
    seeds: 1000
    tests: [storage/sstable TestRandomTablesByColumn]

  - name: crowded-model
    shows: The storage model holds through power cuts and failed syncs on a crowded disk, where tables are cut into stripes and compactions run out of room.
    takes: 10 minutes
    schedule: nightly
    seeds: 100
    tests: [storage TestModelOnCrowdedDisk TestPowerCutsOnCrowdedDisk TestFailedSyncsOnCrowdedDisk]

  - name: views
    shows: Views of each shape equal their table through TTLs, ties, deletions, purges, crowded disks, kills, power cuts and restores.
    takes: 10 minutes
    schedule: nightly
    seeds: 10000
    tests: [storage TestViewsEqualTheirTable]

  - name: view-doubts
    shows: With any ties, writes below purged tombstones and early purges, a view differs only after a write has asked for its check.
    takes: 3 minutes
    schedule: nightly
    seeds: 3000
    tests: [storage TestNoViewDiffersUnnoticed]

  - name: view-checks
    shows: In histories beyond the limits of views, a comparison finds each difference, and a rebuild removes it.
    takes: 10 minutes
    schedule: nightly
    seeds: 3000
    tests: [storage TestViewsAreMended]

  - name: indexes
    shows: Through 100,000 operations and 5,000 power cuts, indexes give what filtering gives.
    takes: minutes
    schedule: nightly
    env: HELENUS_INDEX_STEPS=100000
    tests: [storage/index/sai TestIndexesGiveWhatFilteringGives]

  - name: storage-seeds
    shows: The other seeded tests of storage pass with many seeds.
    takes: half an hour
    schedule: nightly
    seeds: 50
    tests: [storage, storage/commitlog, storage/compaction, storage/index/legacy, storage/internal/memtable, storage/internal/slab, storage/sstable]

  # The cluster in the simulator and in virtual time

  - name: simulate
    shows: The protocols of replicas and of the metadata keep their promises under the simulator's faults.
    takes: three hours
    schedule: nightly
    seeds: 500
    batch: 50 # a process that runs thousands of seeds grows to over 12 GB
    tests: [cluster/requests/replica, cluster/requests/coordinator, cluster/requests/paxos, cluster/requests/transaction, cluster/metadata,
      cluster/antientropy/hint, cluster/antientropy/repair, cluster/antientropy/repair/autorepair, cluster/topology/mover, cluster/feed]

  - name: simulate-repair
    shows: Three nodes stay right through histories of restores, old timestamps, lost files and months of being off.
    takes: minutes
    schedule: nightly
    seeds: 500
    tests: [cluster/node TestRepairedIsTrue TestRefillKeepsPromise]

  - name: simulate-migration
    shows: A live migration loses no write under the simulator's faults.
    takes: minutes
    schedule: nightly
    seeds: 2000
    tests: [cluster/migration]

  - name: simulate-large
    shows: A simulated ring of 200 nodes gets through a rolling restart, a join and a schema change. CI has 40 nodes.
    takes: 8 minutes
    schedule: weekly
    env: SIMULATOR_NODES=200
    tests: [cluster/metadata TestLargeRing]

  - name: tombstone-model
    shows: Reads over tombstones of every kind give a model's rows, with tiny shares and pages, and with replicas that differ.
    takes: 5 minutes
    schedule: nightly
    seeds: 500
    tests: [cluster/node TestTombstoneModel]

  - name: full-pages
    shows: Each page but the last is full, whatever the tombstones, the row sizes and the timeouts, on one node and on three.
    takes: 2 minutes
    schedule: nightly
    seeds: 100
    tests: [internal/nodetests/pagetest TestPagesAreFull]

  - name: ring-views
    shows: Views equal their table after kills, joins and decommissions under writes, without a repair of the views.
    takes: 5 minutes
    schedule: nightly
    seeds: 100
    tests: [internal/nodetests/writetest TestViewsFollowTheRing]

  - name: mixed-writes
    shows: Plain and conditional writes to one row take effect in their order, with each kind of timestamps, on one node and on three.
    takes: 2 minutes
    schedule: nightly
    seeds: 100
    tests: [internal/nodetests/writetest TestMixedWritesKeepTheirOrder]

  - name: cluster-seeds
    shows: The other seeded tests of whole nodes in virtual time pass with many seeds.
    takes: an hour
    schedule: nightly
    seeds: 30
    tests: [cluster/node, cluster/instance, internal/nodetests/sicktest, cluster/antientropy/tableevents, cluster/instance/testdb]

  - name: test-pairs
    shows: After any test and a reset, a second test has the same results as on a new database, on one node and on three.
    takes: 5 minutes
    schedule: nightly
    seeds: 500
    tests: [cluster/instance/testdb TestPairsOfTests]

  - name: searches
    shows: Searches with OR and ranked searches give what a scan gives.
    takes: 10 minutes
    schedule: weekly
    seeds: 500
    tests: [cluster/instance TestSearchesAgainstScans]

  - name: sweep
    shows: Nodes survive failing writes and damage of every kind of file, every pair of operations, and histories of the schema.
    takes: an hour
    schedule: nightly
    run: TEST_TIER=3 HELENUS_SWEEP=all CGO_ENABLED=0 $GO -C internal/nodetests/sweep test -trimpath -vet=off -tags invariants -count=1 -timeout 0 -parallel 8

  - name: hurried
    shows: An operator who changes the ring and the replication in a hurry loses no row.
    takes: half an hour
    schedule: nightly
    seeds: 300
    tests: [internal/nodetests/sweep TestHurriedOperator]

  - name: aftermath
    shows: After an interrupted stream, import or restore, the rows stay right without a repair.
    takes: 5 minutes
    schedule: nightly
    seeds: 300
    tests: [internal/nodetests/sweep TestAftermath]

  - name: table-options
    shows: Each table whose options CQL accepts can be written, flushed, compacted, streamed and read.
    takes: 2 minutes
    schedule: nightly
    seeds: 300
    tests: [internal/nodetests/obeytest TestAcceptedTablesWork]

  - name: first-starts
    shows: A new cluster becomes ready by itself, although its nodes are stopped and killed.
    takes: 5 minutes
    schedule: nightly
    seeds: 300
    tests: [cmd/helenus/internal/firststart]

  - name: protections
    shows: No client gets more than the operator has allowed, although nodes restart, join, are replaced, restored and upgraded without their settings.
    takes: 3 minutes
    schedule: nightly
    seeds: 200
    tests: [internal/nodetests/guardtest]

  - name: logs
    shows: A node whose operator moves, copies and mixes up commit log folders starts with every acknowledged write, or refuses to start.
    takes: minutes
    schedule: nightly
    seeds: 300
    tests: [internal/nodetests/logtest]

  - name: month
    shows: A hundred nodes in two data centers get through 30 short days, with one node always down and one always joining.
    takes: 15 minutes
    schedule: nightly
    env: MONTH_NODES=100 MONTH_DAYS=30
    tests: [internal/nodetests/sweep TestMonth]

  - name: year
    shows: In a year of daily work, repairs and outages, nothing in a node or a ring grows by more than 10%.
    takes: minutes
    schedule: nightly
    tests: [internal/nodetests/agetest TestYear]
    flags: -tags=

  # Real processes

  - name: badweek
    shows: Real nodes survive weeks of operators' work, wrong clocks, bad disks and power cuts, and an upgrade from the commit OLDER.
    needs: git
    takes: hours
    schedule: nightly
    seeds: 500
    env: OLDER=${OLDER:-d1c19746} # release 0.5.0
    run: |
      $MAKE --no-print-directory ".cache/helenus-$OLDER"
      $GO -C integration run ./badweek -old "$PWD/.cache/helenus-$OLDER" -upgrade
      $GO -C integration run ./badweek -old "$PWD/.cache/helenus-$OLDER" -seeds "$SEEDS" $WEEKFLAGS

  - name: process-seeds
    shows: Real nodes that are killed under load, moved and altered lose nothing, with several seeds.
    takes: half an hour
    schedule: nightly
    seeds: 5
    make: build
    tests: [integration/crash, integration/ring]

  - name: versions
    shows: The manual, tools, nodes and running feeds of the release before, which is the commit RELEASED, work with this build.
    needs: Linux, git, Java and Maven
    takes: half an hour
    schedule: nightly
    make: build
    env: RELEASED=${RELEASED:-d1c19746} # release 0.5.0
    run: |
      $MAKE --no-print-directory ".cache/helenus-$RELEASED"
      mkdir -p ".cache/manual-$RELEASED"
      git archive "$RELEASED" README.md docs | tar -x -C ".cache/manual-$RELEASED"
      export EARLIER_BIN=$PWD/.cache/helenus-$RELEASED EARLIER_MANUAL=$PWD/.cache/manual-$RELEASED
      code=0
      $GO -C integration test -tags outside ./pages -run TestVersions -count=1 -timeout 60m -v || code=1
      integration/feeds/run.sh || code=1
      $GO -C integration test -tags outside ./ring -run TestAllNodesBesideEarlier -count=1 -v || code=1
      exit $code

  - name: filled
    shows: A node that writes, a restore, an import, a join, a repair or a load have filled to 70 % takes two overwrites of each row.
    needs: Linux with user namespaces
    takes: 10 minutes
    schedule: nightly
    make: build
    tests: [integration/filled TestFilledNodeTakesOverwrites]

  - name: small
    shows: Nodes and clients work in containers of 128 to 512 MiB, with values of all sizes.
    needs: Linux and unshare
    takes: half an hour
    schedule: nightly
    seeds: 20
    make: build
    tests: [integration/small]

  - name: abuse
    shows: A good client keeps its speed beside a million malformed frames, half-sent headers, floods and endless functions.
    takes: minutes
    schedule: nightly
    make: build
    env: ABUSE_FRAMES=1000000 ABUSE_SECONDS=15 ABUSE_STRICT=1 TEST_SEEDS=${SEEDS:-}
    tests: [integration/abuse TestCampaign TestHarmfulFunctions]
    flags: -timeout=40m

  - name: multiply
    shows: 20,000 small statements that need much memory, from 32 clients, stay within a memory_limit of 256MiB.
    takes: minutes
    schedule: nightly
    make: build
    env: ABUSE_STATEMENTS=20000 ABUSE_STRICT=1
    tests: [integration/abuse TestMultiply]
    flags: -timeout=40m

  - name: instructions
    shows: The instructions and system calls of a write, two reads and two searches stay within their budget.
    needs: valgrind and strace on amd64
    takes: minutes
    schedule: nightly
    apt: valgrind strace
    make: build
    run: $GO -C integration run ./bench -instructions $BENCHFLAGS "$HELENUS_BIN"

  - name: console-incidents
    shows: The web console reveals six staged incidents, and gets over reloads, restarts and ended logins. SCREENSHOTS=FOLDER keeps pictures.
    needs: Node.js and chromium
    takes: 8 minutes
    schedule: weekly
    make: cluster/instance/console/page/node_modules
    run: |
      export HELENUS_BIN=$PWD/bin/helenus-faults
      CGO_ENABLED=0 $GO build -trimpath -tags faults -o "$HELENUS_BIN" ./cmd/helenus
      cd cluster/instance/console/page
      TEST_TIER=3 npx tsx --test --test-concurrency=1 --test-reporter=spec test/incidents.ts test/outage.ts test/access.test.ts test/history.test.ts test/workbench.test.ts

  # Comparisons with a real Cassandra

  - name: oracle
    shows: Helenus answers the scripts as a live Cassandra does. The run records Cassandra's answers anew.
    needs: Java and Maven
    takes: half an hour
    schedule: weekly
    make: build
    run: integration/oracle/run.sh

  - name: pairs
    shows: All pairs of writes, selectors, functions and restrictions, and drawn triples of writes, act as in Cassandra, also after a restart.
    needs: Java and Maven
    takes: half an hour
    schedule: weekly
    seeds: 20000
    make: build
    run: |
      export JUDGE_HOST=127.0.8.5 JUDGE_YAML='materialized_views_enabled: true'
      trap 'integration/oracle/cassandra clean' EXIT
      address=$(integration/oracle/cassandra start | tail -1)
      $GO -C integration run ./pairs -cassandra "$address" -triples "$SEEDS" -seed "${TEST_SEED:-1}"

  - name: branches
    shows: The recorded scripts reach 75 % of the branches of Cassandra's CQL layer, and 90 % in statements, conditions and restrictions, apart from those with a written reason.
    needs: Java and Maven
    takes: 10 minutes
    schedule: weekly
    run: $GO -C integration run ./branches

  - name: values
    shows: Empty, null, short and long values of each type are refused, or survive flushes and kills, and the drivers for Go, Python and Java read them.
    needs: Python 3, Java and Maven
    takes: 10 minutes
    schedule: nightly
    seeds: 14
    make: build
    tests: [integration/values TestValues TestValuesWithDrivers]
    flags: -tags=outside -timeout=2h

  - name: cqlsh
    shows: helenus cqlsh prints what the real cqlsh prints, against Helenus and Cassandra. The run records that output anew.
    needs: Python 3, Java and Maven
    takes: minutes
    schedule: weekly
    make: build
    run: integration/cqlsh/run.sh

  - name: cqlsh-fields
    shows: COPY FROM reads 20,000 generated CSV fields as the real cqlsh does. The run records its sample anew.
    needs: Python 3
    takes: minutes
    schedule: weekly
    make: build
    run: integration/cqlsh/run.sh -fields 20000

  - name: sstables
    shows: For random schemas, Cassandra verifies and serves the SSTables of Helenus, and Helenus reads those of Cassandra.
    needs: Java and Maven
    takes: an hour
    schedule: nightly
    make: build
    run: integration/sstables/run.sh

  - name: migrate
    shows: Four nodes of Cassandra, one of them stale, move into three of Helenus and back.
    needs: Java and Maven
    takes: minutes
    schedule: nightly
    make: build
    tests: [integration/ring TestMigrateLive]
    flags: -tags=outside -timeout=30m

  - name: migrate-live
    shows: Three running nodes of Cassandra ORIGIN (5.0.6) move into three of Helenus, under load and crashes.
    needs: Java and Maven
    takes: half an hour
    schedule: nightly
    seeds: 10
    make: build
    env: MIGRATE_ORIGIN=${ORIGIN:-5.0.6} MIGRATE_SEEDS=$SEEDS
    tests: [integration/migration TestLive TestForeignWrites]

  - name: migrate-twins
    shows: After a random history, a Cassandra that was moved by CQL or from snapshots answers as one that was left alone.
    needs: Java and Maven
    takes: an hour
    schedule: weekly
    seeds: 50
    make: build
    env: MIGRATE_ORIGIN=${ORIGIN:-5.0.6} MIGRATE_SEEDS=$SEEDS
    tests: [integration/migration TestTwins]
    flags: -tags=outside

  # Drivers and other outside programs

  - name: clients
    shows: Seven real clients work with each version of the protocol.
    needs: Python 3, Java, Maven, Node.js and Rust
    takes: minutes
    schedule: nightly
    make: build
    run: integration/clients/run.sh

  - name: clients-ring
    shows: Seven real clients work with three nodes, of which one is killed and started again in the middle of each run.
    needs: Python 3, Java, Maven, Node.js and Rust
    takes: minutes
    schedule: weekly
    make: build
    run: integration/clients/run.sh -ring

  - name: applications
    shows: Drawn applications for Go, Python, Java and Node.js get the right answer or an error, also while a node is killed, paused or restarted.
    needs: Python 3, Java, Maven and Node.js
    takes: 15 minutes
    schedule: nightly
    seeds: 24
    make: build
    tests: [integration/applications TestApplications]
    flags: -tags=outside -timeout=4h

  - name: applications-sick
    shows: Those applications get the right answer or an error beside a node whose disk hangs, or whose links are slow or cut.
    needs: Python 3, Java, Maven and Node.js
    takes: 10 minutes
    schedule: nightly
    seeds: 12
    make: build
    tests: [integration/applications TestApplicationsBesideSickNode]
    flags: -tags=outside -timeout=4h

  - name: suites
    shows: The drivers' own test suites pass on one node, on three and with ccm, or have a reason for each failure.
    needs: Python 3, Node.js and git
    takes: half an hour
    schedule: weekly
    make: build
    run: integration/suites/run.sh

  - name: temporal
    shows: A Temporal server finishes its workflows while Helenus is killed, or is moved from Cassandra (TEMPORALFLAGS=-move).
    takes: minutes
    schedule: weekly
    make: build
    run: $GO -C integration/temporal run . $TEMPORALFLAGS "$HELENUS_BIN"

  - name: tutorial
    shows: docs/tutorial.md works as it is printed, in all four languages. CI runs its Go.
    needs: Linux, Python 3, Java, Maven and Node.js
    takes: minutes
    schedule: nightly
    make: build
    run: TUTORIAL=whole $GO -C integration test ./pages -run TestPages/tutorial -count=1 -timeout 30m -v

  - name: bulk
    shows: Random tables come back from unload and load, odd values are kept or rejected, changes of many rows race with an application, and files go to and from DuckDB, pyarrow, pandas and Spark.
    needs: Python 3 and Java
    takes: 15 minutes
    schedule: weekly
    seeds: 500
    make: build
    tests: [cmd/helenus/internal/bulk]
    run: |
      python3 -m venv .cache/bulk
      .cache/bulk/bin/pip install -q -r integration/bulk/requirements.txt
      .cache/bulk/bin/python integration/bulk/others.py "$HELENUS_BIN"

  - name: dashboards
    shows: Prometheus accepts /metrics, and the queries of public Grafana dashboards have results.
    needs: git
    takes: minutes
    schedule: weekly
    make: build
    run: |
      cd integration/dashboards
      ./run.sh

  - name: alerts
    shows: The alert rules of docs/alerts.yaml fire when they should.
    needs: promtool or apt-get
    takes: seconds
    schedule: nightly
    run: integration/alerts/run.sh

  - name: encryption
    shows: Vault, age, a reader in Python and Cassandra accept encrypted nodes and backups.
    needs: Linux with apt-get, micromamba, Python 3, Java and Maven
    takes: minutes
    schedule: nightly
    make: build
    run: integration/encryption/run.sh

  - name: stores
    shows: Backups work with a directory, a real S3 server and Azure's emulator, and profiles of AWS give the keys that boto3 gives.
    needs: Linux, micromamba, Node.js and Python 3
    takes: minutes
    schedule: nightly
    make: build
    run: integration/encryption/stores.sh

  - name: feeds
    shows: Real brokers of Kafka, Kafka Connect and Debezium's transform accept the change feeds, and their page works.
    needs: Java and Maven
    takes: minutes
    schedule: nightly
    make: build
    run: integration/feeds/run.sh

  - name: medusa
    shows: cassandra-medusa backs up and restores a node and a ring of three.
    needs: Python 3
    takes: minutes
    schedule: nightly
    make: build
    run: integration/ring/medusa.sh

  # Other systems and processors, and what a release installs

  - name: test-one-address
    shows: The first two tiers pass as on a Mac, without root and with no address but 127.0.0.1.
    needs: Linux, ip and a C compiler
    takes: 15 minutes
    schedule: weekly
    run: |
      $GO -C integration test -trimpath -vet=off -count=1 -run 'TestPages/(tutorial|feeds)' ./pages # fetches their Go modules while there is a network
      integration/oneaddress.sh $MAKE --no-print-directory test TIER=2

  - name: platforms
    shows: A user's day and the tests of storage pass for Windows under Wine, and for arm64 under qemu.
    needs: Linux, wine, binutils-mingw-w64 and qemu-user
    takes: an hour
    schedule: nightly
    apt: wine wine64 binutils-mingw-w64 qemu-user
    run: |
      code=0
      for system in windows arm64; do integration/platforms/run.sh $system || code=1; done
      exit $code

  - name: narrow
    shows: The program compiles for 32-bit processors.
    takes: 10 minutes
    schedule: weekly
    run: for processor in 386 arm; do CGO_ENABLED=0 GOARCH=$processor $GO build -o /dev/null ./cmd/helenus; done

  - name: neon
    shows: The vector distances in arm64's NEON instructions equal those in plain Go.
    needs: qemu-user
    takes: a minute
    schedule: weekly
    apt: qemu-user
    run: GOARCH=arm64 $GO test -exec qemu-aarch64 ./storage/index/vector -run Kernels -count=1 -v

  - name: installs
    shows: Each file of a release installs and works as users would have it, and tools can run the images.
    needs: Linux, root, dpkg, rpm, buildah, debootstrap, libdeflate-gzip, ip, Python 3, Node.js, Java, Maven, and micromamba or Gradle in GRADLE
    takes: an hour
    schedule: nightly
    apt: rpm buildah debootstrap debian-archive-keyring libdeflate-tools
    root: true
    make: release release-test

  - name: kubernetes
    shows: The chart, cass-operator's calls and Bitnami's pod work on a real control plane, with the image of the last commit.
    needs: Linux, root, ip, libdeflate-gzip, and micromamba or Helm, kubectl, etcd and Kubernetes' servers in KUBE
    takes: half an hour
    schedule: nightly
    apt: libdeflate-tools
    root: true
    env: EARLIER_CHART=${EARLIER_CHART:-d1c19746} # release 0.5.0, whose chart is upgraded
    run: |
      $MAKE --no-print-directory "$KUBE/helm" release RELEASE=.cache/image TARGETS="linux/$($GO env GOARCH)"
      mkdir -p .cache/earlier
      git archive "$EARLIER_CHART" docs/chart | tar -x -C .cache/earlier
      PATH=$(cd "$KUBE" && pwd):$PATH KUBE_IMAGE=$(echo "$PWD"/.cache/image/*-image-*.tar) KUBE_EARLIER_CHART=$PWD/.cache/earlier/docs/chart \
        $GO -C integration test -tags kubernetes -count=1 -timeout 0 -v $KUBEFLAGS ./kubernetes

# A benchmark should have the machine to itself, so none has a schedule. BENCHFLAGS passes on more flags.
benchmarks:
  - name: requests
    shows: Helenus, Cassandra and a server that stores nothing serve the same requests. make bench without a name runs this one.
    needs: Java and Maven
    takes: minutes
    make: build
    run: $GO -C integration run ./bench $BENCHFLAGS "$HELENUS_BIN"

  - name: overview
    shows: The figures of the chart in docs/performance.md are measured anew, and the chart is drawn.
    needs: Linux, FUSE with fusermount, Java and Maven
    takes: half an hour
    make: guided
    run: |
      cd integration
      $GO run ./bench -seconds 3 -warmup 75 -only write-gocql,read-gocql,mixed-gocql "$HELENUS_BIN" >../bin/memory.txt
      $GO run ./bench -dense 30 -memory 128 -seconds 3 -warmup 30 -only point,slice,in,term,vector "$HELENUS_BIN" >../bin/disk.txt
      mv ../bin/memory.txt ../bin/disk.txt bench/results
      $GO run ./bench/chart

  - name: durable
    shows: Writes that are synced before their answer run beside periodic syncs and Cassandra's default, also on a slow disk.
    needs: Linux, strace, Java and Maven
    takes: minutes
    make: build
    run: $GO -C integration run ./bench -durable -seconds 3 $BENCHFLAGS "$HELENUS_BIN"

  - name: paired
    shows: This version runs beside 0.5.0 in paired rounds, on one node and on three.
    needs: git
    takes: minutes
    make: build .cache/helenus-d1c19746
    env: HELENUS_COMMITLOG_SYNC=periodic # waits for the disk would hide the processor's time
    run: |
      for ring in false true; do
        $GO -C integration run ./bench -paired "$PWD/.cache/helenus-d1c19746" -ring=$ring -rounds 11 -seconds 1 $BENCHFLAGS "$HELENUS_BIN"
      done

  - name: light
    shows: This version and 0.5.0 get 200 requests a second, on one node and on three, with synced writes and without.
    needs: git, Linux
    takes: minutes
    make: build .cache/helenus-d1c19746
    run: |
      for sync in batch periodic; do
        for ring in false true; do
          echo "commitlog_sync: $sync, three nodes: $ring"
          HELENUS_COMMITLOG_SYNC=$sync $GO -C integration run ./bench -paired "$PWD/.cache/helenus-d1c19746" -light 200 -ring=$ring -rounds 5 -seconds 1 $BENCHFLAGS "$HELENUS_BIN"
        done
      done

  - name: rewrites
    shows: This version, 0.5.0 and Cassandra compact the same SSTables. Flushes, streams, cleanups and repairs run beside 0.5.0.
    needs: git, Java and Maven
    takes: 10 minutes
    make: build .cache/helenus-d1c19746
    run: $GO -C integration run ./bench -rewrites "$PWD/.cache/helenus-d1c19746" -rows 500000 $BENCHFLAGS "$HELENUS_BIN"

  - name: whole
    shows: Helenus and Cassandra replay a commit log, add a third node and run a full repair, at two sizes a factor of ten apart.
    needs: Linux, Java and Maven
    takes: 6 minutes
    make: build
    run: $GO -C integration run ./bench -whole 60000 $BENCHFLAGS "$HELENUS_BIN"

  - name: sizes
    shows: Reads and writes go to a table that fits the node's cache and to one that does not, beside a compaction.
    takes: minutes
    make: guided
    run: $GO -C integration run ./bench -sizes 1e5,1e7 -memory 512 -value 8 -seconds 2 $BENCHFLAGS "$HELENUS_BIN"

  - name: shapes
    shows: Over 30 shapes of work run beside Cassandra, each also at ten times its size. Their table in docs/performance.md is written anew, unless BENCHFLAGS is set. BENCHFLAGS='-only slice,view' chooses some.
    needs: Java and Maven
    takes: 20 minutes
    make: build
    run: |
      cd integration
      if [ -n "$BENCHFLAGS" ]; then exec $GO run ./bench -shapes -seconds 1 $BENCHFLAGS "$HELENUS_BIN"; fi
      $GO run ./bench -shapes -seconds 1 "$HELENUS_BIN" >../bin/shapes.txt
      mv ../bin/shapes.txt bench/results
      $GO run ./bench/chart

  - name: dense
    shows: Reads and compactions have 30 times as much data as memory_limit, on a disk of 1 ms, beside Cassandra.
    needs: Linux, FUSE with fusermount, Java and Maven
    takes: half an hour
    make: guided
    run: $GO -C integration run ./bench -dense 30 -memory 128 -seconds 3 -warmup 30 $BENCHFLAGS "$HELENUS_BIN"

  - name: upkeep
    shows: Three nodes serve a fixed rate through a compaction, a repair and a backup, with ten times the data that their caches hold.
    needs: Linux, git, Java and Maven
    takes: 70 minutes
    make: build .cache/helenus-d1c19746
    run: $GO -C integration run ./bench -upkeep 20m -rate 1000 -caches 64 -before "$PWD/.cache/helenus-d1c19746" $BENCHFLAGS "$HELENUS_BIN"

  - name: serial
    shows: A request has time that only one core can spend, on one node and on three. One connection runs on one core and on two.
    takes: minutes
    make: build
    run: $GO -C integration run ./bench -serial $BENCHFLAGS "$HELENUS_BIN"

  - name: ring
    shows: Three nodes of Helenus and three of Cassandra serve the same requests.
    needs: Java and Maven
    takes: minutes
    make: build
    run: $GO -C integration run ./bench -ring $BENCHFLAGS "$HELENUS_BIN"

  - name: far
    shows: Each kind of statement has its round trips and processor time counted, in rings of five with a delay, beside Cassandra.
    needs: Java and Maven
    takes: minutes
    make: build
    run: $GO -C integration run ./bench -far 5 -seconds 1 $BENCHFLAGS "$HELENUS_BIN"

  - name: sick
    shows: A share of requests fails while one of three nodes is sick, beside Cassandra. BENCHFLAGS=--help lists the options.
    needs: Linux, root, nftables, strace, Python 3, Java and Maven
    takes: half an hour
    make: build
    run: |
      if ! .cache/sick/bin/python -c 'import cassandra' 2>/dev/null; then
        python3 -m venv .cache/sick
        .cache/sick/bin/pip install -q cassandra-driver==3.30.1
      fi
      PYTHONPATH=integration/bench .cache/sick/bin/python -m sick "$HELENUS_BIN" $BENCHFLAGS

  - name: neighbours
    shows: A light client works beside nine kinds of flood, on one node and on three, beside Cassandra.
    needs: Java and Maven
    takes: minutes
    make: build
    run: for nodes in 1 3; do $GO -C integration run ./bench -neighbours $nodes -seconds 4 $BENCHFLAGS "$HELENUS_BIN"; done

  - name: tombstones
    shows: Three drivers read a row behind ten million tombstones from nodes with 128 MiB, in time that grows only with their number.
    needs: Linux, Python 3, Java and Maven
    takes: 6 minutes
    make: build
    run: |
      if ! .cache/tombstones/bin/python -c 'import cassandra' 2>/dev/null; then
        python3 -m venv .cache/tombstones
        .cache/tombstones/bin/pip install -q cassandra-driver==3.30.1
      fi
      kept=$PWD/.cache/tombstones
      mvn -q -B -f integration/clients/java/pom.xml -Dchecks.output="$kept/java" -DoutputDirectory="$kept/jars" dependency:copy-dependencies
      $GO -C integration run ./bench -tombstones 10000000 -python "$kept/bin/python" -driver-jars "$kept/jars" -seconds 3 $BENCHFLAGS "$HELENUS_BIN"

  - name: transactions
    shows: Transfers between accounts run on one node and on three, beside Cassandra 6.0-alpha2.
    needs: Java and Maven
    takes: minutes
    make: build
    run: for nodes in 1 3; do $GO -C integration run ./bench -transfers $nodes -seconds 5 -warmup $((30 + 30 * nodes)) $BENCHFLAGS "$HELENUS_BIN"; done

  - name: grow
    shows: A ring doubles beside one of 0.5.0, a ring with 2 GiB gains a node beside one of Cassandra, and a stream has its speed measured.
    needs: git, Java and Maven
    takes: minutes
    make: build .cache/helenus-d1c19746
    run: |
      $GO -C integration run ./bench -grow 192 -double "$PWD/.cache/helenus-d1c19746" "$HELENUS_BIN"
      $GO -C integration run ./bench -grow 2048 "$HELENUS_BIN"
      $GO test ./cluster/topology/stream -run '^$' -bench Pull -benchtime 3x

  - name: index
    shows: Indexes and ranked searches run beside Cassandra, faiss and Lucene, and hybrid searches on a ring with 100 tenants.
    needs: Python 3, Java and Maven
    takes: minutes
    make: build
    run: integration/bench/index.sh $BENCHFLAGS "$HELENUS_BIN"

  - name: feed
    shows: A change feed on three nodes has its delay and cost measured at 5,000 writes a second, and its highest rate and time to fail over.
    takes: minutes
    make: build
    run: $GO -C integration run ./bench -feed 5000 $BENCHFLAGS "$HELENUS_BIN"

  - name: storage
    shows: The storage engine and Pebble do the same work. BENCHFLAGS=-quick gives a first look.
    takes: minutes
    run: $GO -C integration run -tags pebble ./storagebench $BENCHFLAGS

  - name: undo
    shows: The CPU time of writes with and without an undo window, and a copy of ten million rows against a backup with its log.
    takes: minutes
    run: $GO test ./storage -run '^$' -bench BenchmarkUndo -benchtime 1x -timeout 1h

  - name: values
    shows: A megabyte is compacted, repaired and streamed, in values of 100 KB and of 10 MB.
    needs: Linux and unshare
    takes: minutes
    make: build
    tests: [integration/small TestCostOfLargeValues]

  - name: wide
    shows: The memory is measured while a partition of five million rows and 2 GiB is written, read both ways and compacted.
    takes: minutes
    run: $GO -C integration run ./wide $BENCHFLAGS

  - name: crowded
    shows: A node with default settings takes overwrites and appends on a nearly full volume of 512 MiB, and runs the operator's commands there.
    needs: Linux with user namespaces
    takes: 15 minutes
    make: build
    run: $GO -C integration run ./crowded $BENCHFLAGS

  - name: restart
    shows: A node starts with 10 GiB of tables and a full commit log. BENCHFLAGS takes -gib=2, -schema=5000 for many tables and -many=25000 for many SSTables.
    takes: minutes
    make: build
    run: $GO -C integration run ./restart $BENCHFLAGS "$HELENUS_BIN"

  - name: copy
    shows: COPY moves a million rows each way, beside the real cqlsh.
    needs: Python 3
    takes: minutes
    make: build
    run: integration/cqlsh/run.sh -copy 1000000

  - name: bulk
    shows: load and unload move two million rows beside COPY of the real cqlsh, and twenty million alone. update, delete, copy, diff and revert run beside them.
    needs: Python 3
    takes: minutes
    make: build
    run: |
      integration/cqlsh/run.sh -bulk 2000000
      integration/cqlsh/run.sh -bulk 20000000 -python ''
      integration/cqlsh/run.sh -many 10000
      integration/cqlsh/run.sh -many 2000000

  - name: compressors
    shows: ColumnCompressor runs beside LZ4 and Zstd in lookups with and without the cache, and in the rewrite of an SSTable.
    takes: a minute
    run: $GO test ./storage/sstable -run '^$' -bench Compressors

  - name: lz4
    shows: The LZ4 encoder of SSTables runs beside the LZ4 library's, on numbers, text and random values.
    takes: seconds
    run: $GO test ./storage/internal/fastlz4 -run '^$' -bench Compress

  - name: migrate
    shows: The two copies of a live migration run beside a scan of Cassandra, and a mirrored write beside a direct one.
    needs: Linux, Java and Maven
    takes: minutes
    make: build
    run: MIGRATE_ORIGIN=${ORIGIN:-5.0.6} $GO -C integration test ./migration -run '^$' -bench . -benchtime 1x -timeout 0

  - name: packages
    shows: Each language's package starts 100 databases beside the plain program, and runs a suite of 100 tests beside Cassandra.
    needs: Python 3, Node.js, Java and Maven
    takes: minutes
    make: packages
    run: |
      packaging/projects/run.sh bin/packages starts python node java
      packaging/projects/run.sh bin/packages suite python node java
