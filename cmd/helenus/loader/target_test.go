package loader

import (
	"fmt"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestLoadMatchesFields loads SSTables into keyspaces whose user type has other fields.
func TestLoadMatchesFields(t *testing.T) {
	const site, fields = "{street: 'Main', city: 'Oslo'}", "the values have the fields (street, city)"
	const key = "frozen<address> PRIMARY KEY"
	for _, c := range []struct{ column, value, fields, want string }{
		{key, site, "street text, city text", "{street: Main, city: Oslo}"},
		{key, site, "street text, city text, zip int", "their rows could not be found"},
		{"frozen<address>", site, "street text, city text, zip int", "{street: Main, city: Oslo, zip: null}"},
		{"address", site, "city text, street text", "{city: Oslo, street: Main}"},
		{"frozen<address>", site, "city text, street text", fields},
		{"list<frozen<address>>", "[" + site + "]", "city text, street text", fields},
		{"frozen<address>", site, "street text, city int", "the values have the type"},
		{"address", site, "street text, city int", "field city: the values have the type"},
	} {
		t.Run(c.column+" of "+c.fields, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				r := startRig(t, 1, 1, "")
				columns := "(p int PRIMARY KEY, v " + c.column + ")"
				if c.column == key {
					columns = "(p int, v " + key + ")"
				}
				r.run("CREATE KEYSPACE other WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
					"CREATE TYPE k.address (street text, city text)", "CREATE TYPE other.address ("+c.fields+")",
					"CREATE TABLE k.t "+columns, "CREATE TABLE other.t "+columns,
					"INSERT INTO k.t (p, v) VALUES (1, "+c.value+")")
				r.Tool(0, "snapshot -t saved k")
				o := r.options()
				o.Keyspace, o.Table = "other", "t"
				_, err := Load(harness.Context(t), r.snapshot(r.disk(0), "saved"), o)
				rows := r.rows("other.t")
				if (err == nil) == (rows == "") {
					t.Errorf("the error is %v, and the rows are %q", err, rows)
				}
				r.says(fmt.Sprint(err, rows), c.want)
			})
		})
	}
}
