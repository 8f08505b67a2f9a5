package instance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestImportMatchesFields brings the SSTables of one keyspace into others, whose user type has other fields.
func TestImportMatchesFields(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 1, "", func(o *localring.Options) { o.Dir = dir })
		c := s.Login("")
		const site = "{street: 'Main', city: 'Oslo'}"
		tables := []struct{ name, definition, value string }{
			{"plain", "k int PRIMARY KEY, v address", site},
			{"nested", "k int PRIMARY KEY, v map<int, frozen<list<frozen<address>>>>", "{1: [" + site + "]}"},
			{"vectors", "k int PRIMARY KEY, v vector<frozen<address>, 1>", "[" + site + "]"},
			{"listed", "k int PRIMARY KEY, v list<vector<frozen<address>, 1>>", "[[" + site + "]]"},
			{"ordered", "k int, v frozen<address>, PRIMARY KEY (k, v)", site},
			{"keyed", "v frozen<address> PRIMARY KEY, k int", site},
		}
		create := func(keyspace, fields string) {
			s.Run(c, strings.Replace(createKeyspace, "ks", keyspace, 1), fmt.Sprintf("CREATE TYPE %s.address (%s)", keyspace, fields))
			for _, x := range tables {
				s.Run(c, fmt.Sprintf("CREATE TABLE %s.%s (%s)", keyspace, x.name, x.definition))
			}
		}
		glob := func(keyspace, table, below string) []string {
			found, err := filepath.Glob(filepath.Join(dir, "*", keyspace, table+"-*", below))
			check(t, err)
			return found
		}
		expect := func(keyspace, table, command, want string) {
			t.Helper()
			out, code := s.TryTool(0, command)
			rows := s.Run(c, fmt.Sprintf("SELECT JSON v FROM %s.%s", keyspace, table)).Rows
			if (code == 0) != (len(rows) == 1) {
				t.Errorf("%s exits with %d, and leaves %d rows", command, code, len(rows))
			}
			contains(t, fmt.Sprintf("%s: %s %s", command, out, rows), want)
		}
		imports := func(keyspace, want string) {
			t.Helper()
			for _, x := range tables {
				s.Run(c, "TRUNCATE "+keyspace+"."+x.name)
				outcome := want
				if keyspace == "grown" && x.name == "keyed" { // a further field would change the bytes of the key, and so its token
					outcome = "their rows could not be found"
				}
				expect(keyspace, x.name, fmt.Sprintf("import -p %s %s %s", keyspace, x.name, glob("shop", x.name, "snapshots/saved")[0]), outcome)
			}
		}
		create("shop", "street text, city text")
		for _, x := range tables {
			s.Run(c, fmt.Sprintf("INSERT INTO shop.%s (k, v) VALUES (1, %s)", x.name, x.value))
		}
		s.Tool(0, "snapshot -t saved shop")

		const imported, refused = `"street": "Main", "city": "Oslo"`, "the values have the fields (street, city)"
		for _, to := range []struct{ keyspace, fields, want string }{
			{"same", "street text, city text", imported},
			{"grown", "street text, city text, zip int", imported},
			{"swapped", "city text, street text", refused},
			{"unlike", "street text, town text", refused},
			{"retyped", "street text, city int", "has type"},
		} {
			create(to.keyspace, to.fields)
			imports(to.keyspace, to.want)
		}
		for _, file := range glob("shop", "plain", "snapshots/saved/nb-*") {
			check(t, os.Link(file, filepath.Join(glob("swapped", "plain", "")[0], "nb-90"+strings.TrimPrefix(filepath.Base(file), "nb-"))))
		}
		expect("swapped", "plain", "refresh swapped plain", refused)

		// A table takes its own snapshot after any renaming. Files from elsewhere may not have an old name at another position.
		elsewhere := filepath.Join(dir, "elsewhere")
		check(t, os.CopyFS(elsewhere, os.DirFS(glob("shop", "plain", "snapshots/saved")[0])))
		for _, step := range []struct{ renaming, own, copied string }{
			{"city TO town", `"street": "Main", "town": "Oslo"`, `"street": "Main", "town": "Oslo"`},
			{"street TO city", `"city": "Main", "town": "Oslo"`, refused},
		} {
			s.Run(c, "ALTER TYPE shop.address RENAME "+step.renaming)
			imports("shop", step.own)
			s.Run(c, "TRUNCATE shop.plain")
			expect("shop", "plain", "import -p shop plain "+elsewhere, step.copied)
		}
	})
}
