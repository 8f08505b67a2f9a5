package nodetool

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/operations"
)

func TestCheckupExitCodes(t *testing.T) {
	for verdict, want := range map[operations.Verdict]int{operations.Safe: 0, operations.Unsafe: 3, operations.Unknown: 4} {
		n := newNode(t, map[string]any{"checkup": operations.Checkup{Verdict: verdict}})
		for _, args := range [][]string{{"checkup"}, {"checkup", "-F", "json"}} {
			if code, out, errs := n.run(args...); code != want {
				t.Errorf("%s, %v: exit %d, %s%s", verdict, args, code, out, errs)
			}
		}
	}
}
