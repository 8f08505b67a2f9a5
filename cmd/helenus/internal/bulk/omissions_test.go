package bulk

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

func (b *bed) unloads(u *Unload) {
	b.T.Helper()
	u.Overwrite = true
	_, err := u.Run(harness.Context(b.T))
	b.must(err)
}

func TestLoadRefusesFileWithoutItsTTLs(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const definition, rows = " (p int PRIMARY KEY, a int, s set<int>)", 20
		b.run("CREATE TABLE k.source"+definition, "CREATE TABLE k.target"+definition)
		for p := range rows {
			b.run(fmt.Sprintf("INSERT INTO k.source (p, a, s) VALUES (%d, 1, {1})", p))
		}
		for i, file := range []string{"a.parquet", "a.csv", "a.jsonl.gz", "folder.parquet", "folder.csv"} {
			b.run("TRUNCATE k.target", "UPDATE k.source USING TTL 9000 SET "+[]string{"a = 1", "s = s + {2}"}[i%2]+" WHERE p = 3")
			u, l := b.unload("source", file), b.load("target", file)
			if strings.HasPrefix(file, "folder") {
				u.FileSize, u.Memory = 1, 1<<9
			}
			b.unloads(u)
			b.fails(l, "--without-ttls")
			b.shows("SELECT JSON * FROM k.target", "")
			l.WithoutTTLs = true
			b.counts(l, rows, 0)

			l.WithoutTTLs, u.WriteTimes = false, true
			b.unloads(u)
			b.counts(l, rows, 0)

			b.run("INSERT INTO k.source (p, a, s) VALUES (3, 1, {1})")
			u.WriteTimes = false
			b.unloads(u)
			b.counts(l, rows, 0)
		}

		b.run("UPDATE k.source USING TTL 9000 SET a = 1 WHERE p = 3")
		var pipe bytes.Buffer
		u, l := b.unload("source", "pipe.parquet"), b.load("target", "")
		u.Stream, l.Stdin, l.Paths = &pipe, &pipe, []string{"-"}
		b.unloads(u)
		b.fails(l, "--without-ttls")
	})
}

func TestLoadRefusesMasks(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "dynamic_data_masking_enabled: true\nauthenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer")
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a text MASKED WITH DEFAULT)", "INSERT INTO k.t (p, a) VALUES (1, 'secret')",
			"CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'ann'", "GRANT SELECT, MODIFY ON KEYSPACE k TO ann")
		b.user = "cassandra"
		b.unloads(b.unload("t", "clear.csv"))
		b.user = "ann"
		for file, query := range map[string]string{"a.parquet": "", "a.csv": "", "query.csv": "SELECT * FROM k.t"} {
			u, l := b.unload("t", file), b.load("t", file)
			u.Query = query
			b.unloads(u)
			b.fails(l, "--with-masks")
			l.Read.Skip = []string{"a"}
			b.counts(l, 1, 0)
			b.shows("SELECT JSON a FROM k.t", `{"a": "secret"}`)
			l.Read.Skip, l.WithMasks = nil, true
			b.counts(l, 1, 0)
			b.shows("SELECT JSON a FROM k.t", `{"a": "****"}`)
			b.counts(b.load("t", "clear.csv"), 1, 0)
		}
	})
}
