package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
	"github.com/helenusdb/helenus/storage/sstable"
)

// scyllaFolder builds a data directory from ordinary tables that have the shape and the conventions of those of ScyllaDB 6.
func scyllaFolder(t *testing.T) string {
	const id, textMap = "a386b5f0-4ab6-11eb-8249-000000000000", "frozen<map<text, text>>"
	const ofTable, key = "keyspace_name text, table_name text, ", ", PRIMARY KEY (keyspace_name, table_name"
	const hash = "$6$abcdefgh12345678$8qry.al/7S2fAQnDPL..k3GVAXostN0YvxqwHlKr6Jsf/74.qDax5ahH0CISuJF.P2fnhZoX0.4l8IwZUur9t1" // openssl passwd -6 secret
	const roles = "role text PRIMARY KEY, can_login boolean, is_superuser boolean, salted_hash text"
	o, data := operate(t, t.TempDir()), t.TempDir()
	tables := [][]string{
		{"system_schema/keyspaces", "keyspace_name text PRIMARY KEY, replication " + textMap,
			"'app', {'class': 'NetworkTopologyStrategy', 'datacenter1': '1'}", "'system_distributed_everywhere', {'class': 'EverywhereStrategy'}"},
		{"system_schema/scylla_keyspaces", "keyspace_name text PRIMARY KEY, initial_tablets int", "'app', 0"},
		{"system_schema/scylla_tables", ofTable + "partitioner text" + key + ")", "'app', 't_scylla_cdc_log', 'com.scylladb.dht.CDCPartitioner'"},
		{"system_schema/tables", ofTable + "id uuid, flags frozen<set<text>>, compaction " + textMap + key + ")", "'app', 't', " + id + ", {'compound'}, {'class': 'DateTieredCompactionStrategy'}"},
		{"system_schema/columns", ofTable + "column_name text, kind text, type text" + key + ", column_name)",
			"'app', 't', 'k', 'partition_key', 'int'", "'app', 't', 'v', 'regular', 'int'", "'app', 't', 's', 'regular', 'set<int>'",
			"'app', 'by_v', 'v', 'partition_key', 'int'", "'app', 'by_v', 'k', 'clustering', 'int'"},
		{"system_schema/indexes", ofTable + "index_name text, kind text, options " + textMap + key + ", index_name)",
			`'app', 't', 'a', 'COMPOSITES', {'target': '{"pk":["k"],"ck":["v"]}'}`, "'app', 't', 'b', 'COMPOSITES', {'target': 'keys(s)'}"},
		{"system_schema/views", ofTable + "base_table_name text, where_clause text" + key + ")", "'app', 'a_index', 't', ''", "'app', 'by_v', 't', 'v IS NOT null'"},
		{"system/tablets", "k int PRIMARY KEY", "1"},
		{"system/roles", roles, "'ann', true, false, '" + hash + "'", "'root', true, true, '" + hash + "'"},
		{"system/role_permissions", "role text, resource text, permissions set<text>, PRIMARY KEY (role, resource)", "'ann', 'data/app/t', {'SELECT'}", "'ann', 'data/x', {'DROP'}"},
		{"system_auth/roles", roles, "'dropped', true, true, '" + hash + "'"},
		{"app/t", "k int PRIMARY KEY, v int, s set<int>", "1, 2, {3}"},
	}
	for i, table := range tables {
		o.query(fmt.Sprintf("CREATE TABLE ks.t%d (%s)", i, table[1]))
		names := sliceutil.Map(regexp.MustCompile(`(\w+) [a-z]`).FindAllStringSubmatch(table[1], -1), func(found []string) string { return found[1] })
		for _, values := range table[2:] {
			o.query(fmt.Sprintf("INSERT INTO ks.t%d (%s) VALUES (%s)", i, strings.Join(names, ", "), values))
		}
	}
	o.tool("snapshot -t s ks")
	for i, table := range tables {
		keyspace, name, _ := strings.Cut(table[0], "/")
		suffix := cmp.Or(map[string]string{"app": id}[keyspace], schema.TableID(keyspace, name).String())
		from, _ := filepath.Glob(fmt.Sprintf("%s/ks/t%d-*/snapshots/s", o.data, i))
		to := filepath.Join(data, table[0]+"-"+strings.ReplaceAll(suffix, "-", ""), "snapshots/s")
		must(t, os.CopyFS(to, os.DirFS(from[0])))
		summaries, _ := filepath.Glob(to + "/*-" + sstable.CompSummary)
		summary, err := os.ReadFile(summaries[0])
		summary[23]-- // ScyllaDB states one sample too few
		must(t, errors.Join(err, os.WriteFile(summaries[0], summary, 0o644), os.Remove(strings.Replace(summaries[0], sstable.CompSummary, sstable.CompChecksums, 1))))
	}
	return data
}

func TestImportOfScylla(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	source, data, config := scyllaFolder(t), filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "cassandra.yaml")
	flags := []string{source, "--snapshot", "s", "--roles"}
	fails(t, "app.t_scylla_cdc_log", append([]string{"import", "--data-dir", data}, flags...)...)
	if _, err := os.Stat(data); err == nil {
		t.Error("a refused import has written")
	}
	mustMatch(t, succeed(t, append([]string{"import", "--data-dir", data, "--skip-unsupported"}, flags...)...), "changed: compaction DateTiered")

	must(t, os.WriteFile(config, []byte("materialized_views_enabled: true\n"), 0o644))
	running := operate(t, t.TempDir(), "--config", config)
	mustMatch(t, succeed(t, append([]string{"migrate", "--host", "127.0.0.1:" + running.port, "--skip-unsupported"}, flags...)...), "All 1 rows are equal")
	if rows := running.rows("SELECT * FROM system_auth.resource_role_permissons_index"); len(rows) != 2 {
		t.Errorf("the index of grants has %q", rows)
	}

	must(t, os.WriteFile(config, []byte("materialized_views_enabled: true\nauthenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer\n"), 0o644))
	n := start(t, command(t, "start", "--port", "0", "--admin-port", spareport.Number(t), "--data-dir", data, "--config", config))
	defer n.stop(t)
	count := func(role, password, statement string) int {
		c, err := client.Dial(t.Context(), n.addr, client.Options{User: role, Password: password})
		if err != nil {
			return -1
		}
		defer c.Close()
		res, _ := c.Query(statement)
		return len(res.Rows)
	}
	for _, query := range []string{"t WHERE k = 1 AND v = 2", "t WHERE s CONTAINS 3", "by_v WHERE v = 2"} {
		harness.Await(t, query, func() bool { return count("ann", "secret", "SELECT k FROM app."+query) == 1 })
	}
	if count("ann", "wrong", "") != -1 || count("dropped", "secret", "") != -1 {
		t.Error("a wrong password or an outdated role logs in")
	}
	if count("root", "secret", "DROP KEYSPACE app"); count("root", "secret", "SELECT * FROM system_auth.role_permissions WHERE role = 'ann'") != 1 {
		t.Error("a permission has outlasted its table")
	}
}
