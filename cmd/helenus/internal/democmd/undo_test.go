package democmd

import (
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

func TestDemoUndo(t *testing.T) {
	harness.Tier2(t)
	d := startDemo(t, 1)
	d.say("undo", "nothing to undo")
	d.say("DELETE FROM shop.items WHERE category = 'tools';\nSELECT * FROM shop.items;", "(4 rows)")
	d.say("undo", "3 rows differ")
	d.say("", "The statement is undone")
	d.say("SELECT * FROM shop.items;", "(7 rows)")
}
