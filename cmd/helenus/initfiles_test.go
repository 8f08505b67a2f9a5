package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestSplitCQL checks where statements of a file begin and end.
func TestSplitCQL(t *testing.T) {
	for _, v := range []struct {
		text string
		want []cqlStatement
		rest cqlStatement
	}{
		{"", nil, cqlStatement{}},
		{" ; ;\n-- a;\n// b;\n/* c;\n */", nil, cqlStatement{}},
		{"a;\n\nb\nc;d", []cqlStatement{{"a", 1}, {"b\nc", 3}}, cqlStatement{"d", 4}},
		{"/* ; */ a 'it''s;' \"x;\"\"y\" $$ ; $$ -- ;\n;", []cqlStatement{{"a 'it''s;' \"x;\"\"y\" $$ ; $$ -- ;\n", 1}}, cqlStatement{}},
		{"begin batch\nu;\ni; apply Batch;\nx;", []cqlStatement{{"begin batch\nu;\ni; apply Batch", 1}, {"x", 4}}, cqlStatement{}},
		{"insert into begin (apply) values (1);", []cqlStatement{{"insert into begin (apply) values (1)", 1}}, cqlStatement{}},
		{"a 'never closed; b;", nil, cqlStatement{"a 'never closed; b;", 1}},
	} {
		if list, rest := splitCQL(v.text); !slices.Equal(list, v.want) || rest != v.rest {
			t.Errorf("%q: %+v and %+v, want %+v and %+v", v.text, list, rest, v.want, v.rest)
		}
	}
}

// TestInitFiles checks that a new node runs each statement once, even after a failed start, and that an existing node
// runs none.
func TestInitFiles(t *testing.T) {
	data, files := filepath.Join(t.TempDir(), "data"), t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(files, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := []string{"start", "--data-dir", data, "--port", "0", "--admin-port", "0", "--init-dir", files}
	t.Setenv("HELENUS_AUTHENTICATOR", "PasswordAuthenticator")
	t.Setenv("HELENUS_AUTHORIZER", "CassandraAuthorizer")
	write("1.cql", "CREATE KEYSPACE a WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};\nUSE a;\nCREATE TABLE t (k int PRIMARY KEY);\n")
	write("2.cql", "CREATE ROLE r;\n\nUSE a;\nINSERT INTO t (k)\n  VALUES 1);\n")
	write("3.sh", "exit 1")
	for range 2 { // the second start says the same, not that the keyspace exists
		code, out, errs := call(t, args...)
		if want := filepath.Join(files, "2.cql") + ":5: "; code != 1 || !strings.Contains(errs, want) || strings.Contains(out, "ready") {
			t.Fatalf("exit code %d, want 1 and %q in:\n%s%s", code, want, out, errs)
		}
	}
	write("2.cql", "CREATE ROLE r;\n\nUSE a;\nINSERT INTO t (k)\n  VALUES (1);\n")
	if out := start(t, command(t, args...)).stop(t); !strings.Contains(out, "3.sh is not run") {
		t.Errorf("it does not say what it passes over:\n%s", out)
	}
	write("4.cql", "THIS IS NO CQL;")
	start(t, command(t, args...)).stop(t)
	if code, _, errs := call(t, "start", "--memory", "--port", "0", "--admin-port", "0", "--init-dir", files); code != 1 || !strings.Contains(errs, "THIS") {
		t.Errorf("a node in memory is new each time: exit code %d\n%s", code, errs)
	}
	write("4.cql", "SELECT * FROM a.t")
	if code, _, errs := call(t, "start", "--memory", "--port", "0", "--admin-port", "0", "--init-dir", files); code != 1 || !strings.Contains(errs, "4.cql:1: the last statement has no semicolon") {
		t.Errorf("a statement that may be half: exit code %d\n%s", code, errs)
	}
}
