package cqlsh

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/client/remote"
)

func TestCompletion(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+`CREATE TABLE k.items (id int PRIMARY KEY, "Name" text); CREATE INDEX by_name ON k.items ("Name")`, 0)
	u.write("rows.csv", "")
	host, port, _ := net.SplitHostPort(u.db.Address())
	session, err := remote.Open(t.Context(), remote.Target{Host: host, Port: port, RequestTimeout: time.Minute}, "k")
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	c := newShell(session, new(defaultSettings()), nil, io.Discard, io.Discard).newCompleter(nil)
	for text, want := range map[string]string{ // | is the cursor
		"sel":                                           "select",
		"USE k; DR":                                     "DROP",
		"CREATE K":                                      "KEYSPACE",
		"CREATE MATERIALIZED ":                          "VIEW",
		"CREATE TABLE IF ":                              "NOT",
		"CREATE TABLE t (a ti":                          "time timestamp timeuuid tinyint",
		"DROP INDEX IF EXISTS b":                        "by_name",
		"SELECT * F":                                    "FROM",
		"SELECT D":                                      "DISTINCT",
		"SELECT * FROM i":                               "items",
		"SELECT * FROM system_v":                        "system_views. system_virtual_schema.",
		"SELECT * FROM system.loc":                      "local",
		"SELECT * FROM items\n":                         "ALLOW GROUP LIMIT ORDER PER WHERE",
		"SELECT * FROM k.items WHERE \"":                `"Name"`,
		"SELECT id, \"N| FROM items":                    `"Name"`,
		"SELECT * FROM items WHERE id = 1 ALL":          "ALLOW",
		"SELECT * FROM items WHERE id = 'S":             "",
		"BEGIN BATCH UPDATE items SET i":                "id",
		"BEGIN BATCH DELETE FROM items; ap":             "apply",
		"INSERT INTO items (id) VALUES (1) U":           "USING",
		"BEGIN T":                                       "TRANSACTION",
		"BEGIN TRANSACTION l":                           "let",
		"BEGIN TRANSACTION LET x = (SELECT * FROM i":    "items",
		"BEGIN TRANSACTION IF x.a = 1 T":                "THEN",
		"BEGIN TRANSACTION IF x IS NULL THEN UPDATE it": "items",
		"BEGIN TRANSACTION DELETE FROM items; END IF ":  "COMMIT",
		"BEGIN TRANSACTION DELETE FROM items; COMMIT T": "TRANSACTION",
		"BEGIN TRANSACTION COMMIT TRANSACTION; DR":      "DROP",
		"att":                          "attach",
		"CREATE SE":                    "SERVICE",
		"DROP SERVICE_":                "SERVICE_LEVEL",
		"CREATE SERVICE LEVEL a WITH ": "SHARES TIMEOUT",
		"ALTER SERVICE_LEVEL a WITH timeout = 5s AND ": "SHARES",
		"ATTACH SERVICE LEVEL 'a' ":                    "TO",
		"LIST ALL ATTACHED SERVICE ":                   "LEVELS",
		"LIST EF":                                      "EFFECTIVE",
		"DESC KEY":                                     "KEYSPACE KEYSPACES",
		"DESC TABLE it":                                "items",
		"COPY items FROM 'ro":                          "rows.csv'",
		"COPY items (i":                                "id",
		"COPY items TO STDOUT WITH NULL='' AND P":      "PAGESIZE PAGETIMEOUT",
	} {
		before, after, _ := strings.Cut(text, "|")
		_, choices := c.Complete(t.Context(), before, after)
		if got := strings.Join(strings.Fields(strings.Join(choices, " ")), " "); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
