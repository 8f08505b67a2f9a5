package schema_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// chain returns statements for the types NAME0 to NAMEn, each of which contains the one before.
func chain(name string, n int) []string {
	all := []string{fmt.Sprintf("create type k.%s0 (a int)", name)}
	for i := 1; i <= n; i++ {
		all = append(all, fmt.Sprintf("create type k.%s%d (f frozen<%[1]s%[3]d>)", name, i, i-1))
	}
	return all
}

// TestStorable makes changes that are small themselves, but make other types or tables too deep or too large. They
// must be refused, and a schema that has one already must be read back.
func TestStorable(t *testing.T) {
	wide := "create type k.wide (" + strings.Repeat("n", 40000) + " int)"
	var columns []string
	for i := range 1000 {
		columns = append(columns, fmt.Sprintf("c%d frozen<d0>", i))
	}
	for _, c := range []struct {
		name, change, refusal string
		before                []string
	}{
		{"at the limit", "alter type k.d0 add x frozen<e27>", "", append(chain("d", 35), chain("e", 27)...)},
		{"another type", "alter type k.d0 add x frozen<e28>", "64 deep", append(chain("d", 35), chain("e", 28)...)},
		{"a column", "alter type k.d0 add x frozen<e62>", "64 deep",
			append(chain("e", 62), "create type k.d0 (a int)", "create table k.t (k int primary key, v list<frozen<d0>>)")},
		{"a new type", "create type k.top (f frozen<e63>)", "64 deep", chain("e", 63)},
		{"many columns", "alter type k.d0 add x frozen<wide>", "32 MiB",
			[]string{wide, "create type k.d0 (a int)", "create table k.t (k int primary key, " + strings.Join(columns, ", ") + ")"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			before, _ := build(t, schema.NewSnapshot(), append([]string{sample[0]}, c.before...)...)
			after, changes := build(t, before, c.change)
			if err := schema.CheckStorable(before, changes[0]); (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("want %q, got %v", c.refusal, err)
			}
			for _, x := range after.Changes() {
				if _, err := schema.DecodeStored(schema.AppendChange(nil, x)); err != nil {
					t.Fatalf("%T is not read back: %v", x, err)
				}
			}
			for _, u := range after.Keyspaces.At("k").Types {
				if _, err := types.ParseJavaName(u.Freeze().JavaName()); err != nil {
					t.Fatalf("an SSTable with type %s is not read back: %v", u.Name, err)
				}
			}
		})
	}
}
