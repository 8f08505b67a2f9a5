package nodetool

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// TestHints compares the output with what Cassandra 5.0.6 printed for the same commands.
func TestHints(t *testing.T) {
	n := newNode(t, map[string]any{
		"getmaxhintwindow": admin.HintWindow{MS: 10800000}, "statushandoff": operations.Handoff{Running: true, DisabledDCs: []string{"datacenter1", "nowhere"}},
	})
	for _, v := range []struct{ line, out, asked string }{
		{"getmaxhintwindow", "Current max hint window: 10800000 ms\n", "getmaxhintwindow {}"},
		{"setmaxhintwindow 5000", "", `setmaxhintwindow {"ms":5000}`},
		{"setmaxhintwindow", "nodetool: Required parameters are missing: max_hint_window", ""},
		{"setmaxhintwindow x", `nodetool: max_hint_window: can not convert "x" to a Integer`, ""},
		{"setmaxhintwindow -- -5", "nodetool: Invalid duration: value must be non-negative", ""},
		{"disablehintsfordc", "nodetool: disablehintsfordc requires exactly one data center", ""},
		{"disablehintsfordc nowhere", "", `disablehintsfordc {"name":"nowhere"}`},
		{"enablehintsfordc", "nodetool: enablehintsfordc requires exactly one data center", ""},
		{"statushandoff", "Hinted handoff is running\nData center datacenter1 is disabled\nData center nowhere is disabled\n", "statushandoff {}"},
		{"truncatehints 127.0.9.1 10.9.9.9", "", `truncatehints {"address":"10.9.9.9"}`},
	} {
		n.asked = nil
		_, out, _ := n.run(strings.Fields(v.line)...)
		out, _, _ = strings.Cut(out, "\nSee 'nodetool help'")
		if asked := strings.Join(n.asked, "\n"); out != v.out || asked != v.asked {
			t.Errorf("%s: %q, asked %q", v.line, out, asked)
		}
	}
}
