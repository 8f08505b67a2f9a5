package obeytest

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

const createTable = "CREATE TABLE ks.%s (k int PRIMARY KEY, v text)"

func TestCommandsNameDamagedSSTables(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		r.cql(createTable, "t")
		r.cql(createTable, "u")
		for i := range 3 {
			r.fill("t", 10*i, 10)
			r.fill("u", 10*i, 10)
		}
		files := r.dataFiles(0, r.folder("t"))
		first, second := r.spoil(files[0]), r.spoil(files[1])
		r.says("verify -f -q ks", true)
		r.says("verify -f ks", false, first, second)
		r.says("verify -f -q ks", false, first, second)
		r.says("upgradesstables ks", true) // all files have the current format
		r.says("recompress_sstables ks", true)
		r.cql("ALTER TABLE ks.t WITH compression = {'class': 'SnappyCompressor'}")
		for _, command := range []string{"compact ks", "upgradesstables -a ks", "garbagecollect ks", "recompress_sstables ks", "forcecompact ks t 1 11 21"} {
			r.says(command, false, "left out", first, second, "nodetool scrub")
		}
		if left := r.dataFiles(0, r.folder("u")); len(left) != 1 {
			r.T.Errorf("the sound table was not compacted: %v", left)
		}
		r.says("scrub ks", true, "Given up")
		r.says("compact ks", true)
	})
}

func TestScrubSparesCounters(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		r.cql("CREATE TABLE ks.t (k int PRIMARY KEY, v counter)")
		r.cql("UPDATE ks.t SET v = v + 1 WHERE k = 1")
		r.says("flush ks", true)
		r.says("scrub ks t", true)
		name := r.spoil(r.dataFiles(0, r.folder("t"))[0])
		r.says("scrub ks t", false, name, "--skip-corrupted")
		r.says("scrub --dry-run ks t", true, "Would give up")
		r.says("scrub -s ks t", true, "Given up")
	})
}

// TestScrubRevivesNoRowsUnasked damages the deletions of a single node. Those of the oldest SSTable hide nothing, and need no flag.
func TestScrubRevivesNoRowsUnasked(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		for _, table := range []string{"older", "newer"} {
			r.cql(createTable, table)
		}
		r.fill("newer", 0, 10)
		for _, table := range []string{"older", "newer"} {
			r.cql("DELETE FROM ks.%s WHERE k = 1", table)
		}
		r.says("flush ks", true)
		r.fill("older", 0, 10)
		r.spoil(r.dataFiles(0, r.folder("older"))[0])
		if out, _ := r.TryTool(0, "scrub --dry-run ks older"); !strings.Contains(out, "Would give up") || strings.Contains(out, "come back") {
			r.T.Errorf("the dry run says: %s", out)
		}
		r.says("scrub ks older", true, "Given up")

		name := r.spoil(r.dataFiles(0, r.folder("newer"))[1])
		r.says("verify -f ks newer", false, name)
		r.says("checkup", false, "damaged SSTables of ks.newer")
		synctest.Wait() // the node records the damage in the background
		r.must(errors.Join(r.Nodes[0].Kill(), r.Revive(harness.Context(r.T), r.Nodes[0])))
		r.says("checkup", false, "damaged SSTables of ks.newer")
		r.says("scrub --dry-run ks newer", true, name, "deleted rows could come back")
		r.says("scrub ks newer", false, name, "deleted rows could come back")
		r.says("scrub -s ks newer", true, "Given up")
		if out, _ := r.TryTool(0, "checkup"); strings.Contains(out, "damaged SSTables") {
			r.T.Errorf("after the scrub, checkup says: %s", out)
		}
	})
}

func TestCommandsReachClassicIndexes(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		r.cql(createTable, "t")
		r.cql("CREATE INDEX i ON ks.t (v)")
		allFound := func() error {
			res, err := r.conn.Query("SELECT k FROM ks.t WHERE v = 'v1'")
			if err == nil && len(res.Rows) != 10 {
				r.T.Fatalf("the index finds %d of 10 rows", len(res.Rows))
			}
			return err
		}
		r.fill("t", 0, 10)
		r.fill("t", 10, 10)
		harness.AwaitSuccess(r.T, allFound)
		dir := r.folder("t.i")
		for _, command := range []string{"compact ks t.i", "compact ks", "upgradesstables -a ks t", "scrub ks t.i", "scrub ks"} {
			before := r.dataFiles(0, dir)
			r.says(command, true)
			harness.Await(r.T, command+" has replaced the index's files", func() bool {
				after := r.dataFiles(0, dir)
				return len(after) == 1 && after[0] != before[0]
			})
		}
		r.says("verify -f -e -t ks", true)
		r.says("compact ks t.other", false, "Unknown keyspace/cf pair (ks.t.other)")
		r.spoil(r.dataFiles(0, dir)[0])
		r.says("scrub ks t.i", true)
		r.must(allFound())
		r.says("verify -f ks t.i", true)
		name := r.spoil(r.dataFiles(0, dir)[0])
		r.says("verify -f ks t", false, path.Base(dir)+"/"+name)
		harness.AwaitSuccess(r.T, allFound)
	})
}

func TestExtendedVerifyAcceptsAllKindsOfCells(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		r.cql("CREATE TYPE ks.pair (a int, b text)")
		r.cql("CREATE TABLE ks.t (k int, c date, s text STATIC, l list<int>, e set<text>, m map<int, uuid>, u pair, f frozen<set<int>>, gone int, PRIMARY KEY (k, c))")
		r.cql("INSERT INTO ks.t (k, c, s, l, e, m, u, f, gone) VALUES (1, '2020-01-01', 's', [1], {'e'}, {1: uuid()}, {a: 1, b: 'b'}, {1}, blobAsInt(0x))")
		r.cql("DELETE s, m[1], u.a FROM ks.t WHERE k = 2 AND c = '2020-01-01'")
		r.cql("DELETE FROM ks.t WHERE k = 1 AND c > '2021-01-01'")
		r.cql("CREATE TABLE ks.c (k int PRIMARY KEY, v counter)")
		r.cql("UPDATE ks.c SET v = v + 1 WHERE k = 1")
		r.says("flush", true)
		r.cql("ALTER TABLE ks.t DROP gone")
		r.says("verify -f -e", true)
	})
}

func TestIncrementalBackupsHaveAllArrivals(t *testing.T) {
	scenario(t, 1, 1, "incremental_backups: true", func(r *rig) {
		r.cql(createTable, "source")
		r.cql(createTable, "t")
		r.cql(createTable+" WITH incremental_backups = false", "exempt")
		r.fill("source", 0, 50)
		from, backups := r.folder("source")+"/backups", r.folder("t")+"/backups"
		r.says("import -p ks t "+path.Dir(r.folder("source")), true, "Nothing was imported")
		r.says("import -p -e ks t "+from, true)
		r.says("import -p ks exempt "+from, true)
		r.says("compact ks t", true)
		if linked, exempt := r.dataFiles(0, backups), r.dataFiles(0, r.folder("exempt")+"/backups"); len(linked) != 1 || len(exempt) != 0 {
			r.T.Errorf("the backups of an import: %v, and of the exempt table: %v", linked, exempt)
		}
		_, err := r.Add(r.T.Context())
		r.must(err)
		if len(r.dataFiles(1, backups)) == 0 {
			r.T.Error("the new node's backups lack the streamed rows")
		}
	})
}

func TestRepairAndRebuildTellWhatTheyLeaveOut(t *testing.T) {
	scenario(t, 3, 3, "", func(r *rig) {
		r.cql(createTable, "t")
		r.says("repair -full -hosts 127.0.0.1,127.0.0.2 ks", true, "Repair completed")
		r.says("repair -full -hosts 127.0.0.1,127.0.0.2,127.0.0.9 ks", false, "Unknown host specified 127.0.0.9")
		r.says("repair -full -dc datacenter1,datacenter1 ks", true, "Repair completed")
		r.says("repair -full -dc datacenter1,dc2 ks", false, "[dc2] not found")
		r.says("rebuild -ks ks -s 127.0.0.2,127.0.0.9", false, "Unknown host specified 127.0.0.9")
		r.cql("ALTER KEYSPACE system_auth WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}")
		r.says("rebuild -ks system_auth", true)
		for down := 1; down <= 2; down++ {
			r.Nodes[down].CutOff()
			harness.Await(r.T, "the node is down", func() bool { return strings.Count(r.Tool(0, "status"), "\nDN ") == down })
			r.says("repair -full --force ks", down == 1)
			r.says("rebuild -ks system_auth", down == 1)
		}
		r.says("repair -full --force -iuk ks", false, "nothing was repaired in ks")
	})
}

func TestCommandsWithoutEffectSaySo(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		r.says("stop COMPACTION", true)
		for _, kind := range []string{"VALIDATION", "VIEW_BUILD", "INDEX_BUILD", "VERIFY"} {
			r.says("stop "+kind, true, kind+" has no effect")
		}
		r.says("stop FLUSH", true, "Nothing was stopped")
		r.says("stop -id 1234", true, "Nothing was stopped", "1234")
		r.says("version -v", true, "ReleaseVersion", "nodetool version -v has no effect")
		r.says("help import", true, "It has no effect: an import always")
		r.cql(createTable, "t")
		r.fill("t", 0, 1)
		r.says("garbagecollect -g NONE ks", true)
		r.says("compact --user-defined -s "+r.dataFiles(0, r.folder("t"))[0], true, "no effect beside --user-defined")
		r.says("snapshot -t brief --ttl 500ms ks", true)
		r.says("listsnapshots -F json", true, `"awaits_repair": false`)
		harness.Await(r.T, "the snapshot has expired", func() bool { return !strings.Contains(r.Tool(0, "listsnapshots"), "brief") })
	})
}

func TestSettingsTakeTheirUnits(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		for setting, want := range map[string]string{
			"compaction_throughput 128MiB/s": "128MiB/s", "stream_throughput_outbound 512KiB/s": "524288B/s", "read_request_timeout 7s": "7000ms",
			"incremental_backups true": "true",
		} {
			r.says("setsetting "+setting, true)
			if got := r.cql("SELECT value FROM system_views.settings WHERE name = '%s'", strings.Fields(setting)[0]).Rows[0][0]; string(got) != want {
				r.T.Errorf("%s gives %s", setting, got)
			}
		}
		for _, setting := range []string{"compaction_throughput 5s", "read_request_timeout 10us", "read_request_timeout 0s", "concurrent_compactors 2MiB"} {
			r.says("setsetting "+setting, false)
		}
	})
}

func TestTableOptionsWithoutEffectWarnOnce(t *testing.T) {
	scenario(t, 1, 1, "", func(r *rig) {
		const unified, lz4 = "compaction = {'class': 'UnifiedCompactionStrategy', ", "compression = {'class': 'LZ4Compressor', "
		for i, c := range []struct{ option, warns string }{
			{"max_index_interval = 2048 AND additional_write_policy = '99PERCENTILE' AND " + unified + "'log_all': 'false'}", ""},
			{lz4 + "'chunk_length_in_kb': 65536, 'lz4_high_compressor_level': 9}", ""},
			{"max_index_interval = 4096", "max_index_interval"},
			{"additional_write_policy = 'ALWAYS'", "additional_write_policy"},
			{unified + "'log_all': 'true'}", "log_all"},
			{unified + "'parallelize_output_shards': 'true'}", "parallelize_output_shards"},
			{unified + "'only_purge_repaired_tombstones': 'true'}", "incremental nodetool repair"},
			{unified + "'base_shard_count': '65537'}", "base_shard_count"},
			{lz4 + "'chunk_length_in_kb': 131072}", "chunk_length_in_kb"},
			{lz4 + "'lz4_high_compressor_level': 10}", "lz4_high_compressor_level"},
		} {
			table := fmt.Sprint("t", i)
			got := r.cql(createTable+" WITH %s", table, c.option).Warnings
			if len(got) != min(len(c.warns), 1) || !strings.Contains(fmt.Sprint(got), c.warns) {
				r.T.Errorf("%s warns %q", c.option, got)
			}
			if got := r.cql("ALTER TABLE ks.%s WITH comment = 'other'", table).Warnings; len(got) > 0 {
				r.T.Errorf("after %s, another change warns %q", c.option, got)
			}
		}
	})
}

func TestFullCacheOfPreparedStatementsWarns(t *testing.T) {
	scenario(t, 1, 1, "prepared_statements_cache_size: 16KiB", func(r *rig) {
		r.cql(createTable, "t")
		for i := range 20 {
			_, err := r.conn.Do(wire.OpPrepare, (&wire.Prepare{Text: fmt.Appendf(nil, "SELECT v AS v%d FROM ks.t", i)}).Append(nil, cql.V4))
			r.must(err)
			if n := strings.Count(r.Logged(), "prepared statements is full"); i == 1 && n != 0 || i == 19 && n != 1 {
				r.T.Errorf("%d warnings after %d statements", n, i+1)
			}
		}
	})
}

// A node in memory founds a cluster without a rack.
func TestCloudSnitchFailsCheckup(t *testing.T) {
	scenario(t, 1, 1, "endpoint_snitch: Ec2Snitch", func(r *rig) { r.says("checkup", false, "does not find out the zone") })
}
