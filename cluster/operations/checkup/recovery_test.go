package checkup

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/operations"
)

func TestRecovery(t *testing.T) {
	c := sound(t, "e/a e/b e/c", "e:3", "e:3")
	c.Nodes[0].Facts.Recovery.BackupAge = new(int64(9 * 24 * 3600))
	expect(t, c, "backup", "is 9 days old")
	c.Nodes[1].Facts.Recovery.BackupAge = new(int64(3 * 3600))
	expect(t, c, "", "{ok The last complete backup is 3 hours old")
	c.Nodes[1].Facts.Recovery.BackupLacks = []string{"ks.t"}
	expect(t, c, "", "is partial: it may lack rows of ks.t.")
	c.Nodes[2].Facts.Recovery = Recovery{}
	expect(t, c, "", "{unknown Not checked on n3: its version")
	c.Nodes[2].Facts.Recovery = Recovery{Start: operations.Unsafe, Reason: "sealed"}
	expect(t, c, "start", "Node n3 would not start now: sealed.")
	c.Nodes[2].Facts.Recovery = Recovery{Start: operations.Safe, EndingTokens: []string{"it ends"}}
	expect(t, c, "start", "Node n3 will soon be unable to start: it ends.")
	c.Nodes[2].Facts.Recovery = Recovery{Start: operations.Safe, UncheckedTokens: []string{"denied"}}
	expect(t, c, "", "{unknown Not checked on n3: denied.")
}
