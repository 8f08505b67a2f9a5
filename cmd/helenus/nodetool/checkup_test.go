package nodetool

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
)

func TestCheckupExitCodes(t *testing.T) {
	for verdict, want := range map[admin.Verdict]int{admin.Safe: 0, admin.Unsafe: 3, admin.Unknown: 4} {
		n := newNode(t, map[string]any{"checkup": admin.Checkup{Verdict: verdict}})
		for _, args := range [][]string{{"checkup"}, {"checkup", "-F", "json"}} {
			if code, out, errs := n.run(args...); code != want {
				t.Errorf("%s, %v: exit %d, %s%s", verdict, args, code, out, errs)
			}
		}
	}
}
