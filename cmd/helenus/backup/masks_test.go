package backup

import (
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestCopyGetsTheMasksOfToday(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startPastRig(t, 1)
		r.Run(r.conn, "CREATE TABLE ks.t (k int PRIMARY KEY, card text, v text, other text)", "INSERT INTO ks.t (k, card) VALUES (1, '4111')")
		store := r.newStore()
		m := r.backUp(store, "before", "ks")
		time.Sleep(2 * time.Second)
		before := time.Now()
		time.Sleep(time.Second)
		r.Run(r.conn, "ALTER TABLE ks.t ALTER card MASKED WITH mask_inner(1, 1)", "ALTER TABLE ks.t RENAME k TO id", "ALTER TABLE ks.t ALTER id MASKED WITH DEFAULT")
		o := RestoreOptions{Jobs: 1, TempDir: t.TempDir(), Report: quiet()}
		r.must(RestoreExcerpt(harness.Context(t), r.connect(), store, m, Excerpt{"ks", "t", "ks", "saved"}, o))
		for _, table := range []string{"saved", r.copyAt("t", before)} {
			masks := r.Run(r.conn, "SELECT column_name, function_name FROM system_schema.column_masks WHERE keyspace_name = 'ks' AND table_name = '"+table+"'")
			if got := fmt.Sprintf("%s", masks.Rows); got != "[[card mask_inner] [k mask_default]]" {
				t.Errorf("%s has the masks %s", table, got)
			}
			r.expect(1, cql.One, "SELECT card FROM ks."+table)
		}
	})
}
