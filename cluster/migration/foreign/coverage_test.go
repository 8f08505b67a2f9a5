package foreign

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// madeCluster returns the folders of a ring with the table ks.t. Each letter is a node in the data center of that name. The folders of
// those in upper case are missing. The replication is a number for SimpleStrategy, or has the form "a=3 b=3".
func madeCluster(letters, replication string, grace time.Duration) *Cluster {
	options := map[string]string{"class": "SimpleStrategy", "replication_factor": replication}
	if strings.Contains(replication, "=") {
		options = map[string]string{"class": "NetworkTopologyStrategy"}
		for pair := range strings.FieldsSeq(replication) {
			options[pair[:1]] = pair[2:]
		}
	}
	table := &schema.Table{Keyspace: "ks", Name: "t"}
	table.Options.GCGraceSeconds = int32(grace.Seconds())
	c := &Cluster{Data: &Data{Changes: []schema.Change{&schema.PutTable{Table: table}}, Replication: map[string]map[string]string{"ks": options}}}
	var all []*ring.Node
	for i, letter := range strings.Split(letters, "") {
		all = append(all, &ring.Node{
			ID: schema.UUID{byte(i + 1)}, DC: strings.ToLower(letter), Rack: "r", Tokens: []token.Token{{Prefix: uint64(i+1) << 56}},
			Internode: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)}), 0),
		})
		if all[i].DC == letter {
			c.Nodes = append(c.Nodes, &Node{Dir: fmt.Sprint("node", i+1), Self: all[i]})
		}
	}
	c.Nodes[0].Peers = all
	return c
}

func TestFoldersMustMeetEachQuorum(t *testing.T) {
	const quorum, replica = "lacks a quorum", "has no replica"
	for _, x := range []struct{ letters, replication, refusal string }{
		{"aaa", "3", ""},
		{"aaA", "3", ""},
		{"aA", "2", ""},
		{"aaAaaA", "3", ""},
		{"aAA", "3", quorum},
		{"aaaaAA", "3", quorum},
		{"aaA", "1", replica},
		{"aaAbbB", "a=3 b=3", ""},
		{"aaaBBB", "a=3", ""},
		{"aaaBBB", "a=3 b=3", quorum},
		{"aaB", "3", ""},
	} {
		c := madeCluster(x.letters, x.replication, 0)
		if _, err := c.CheckCoverage([]string{"ks"}, false); (err == nil) != (x.refusal == "") || !strings.Contains(fmt.Sprint(err), x.refusal) {
			t.Errorf("%+v: %v", x, err)
		}
		if warnings, err := c.CheckCoverage([]string{"ks"}, true); err != nil || !strings.Contains(fmt.Sprint(warnings), x.refusal) {
			t.Errorf("%+v with --partial: %q, %v", x, warnings, err)
		}
	}
}

func TestOutdatedFolderIsRefused(t *testing.T) {
	const day = 24 * time.Hour
	for _, x := range []struct {
		replication, keyspace string
		grace, lag            time.Duration
		refused               bool
	}{
		{"3", "ks", 10 * day, 11 * day, true},
		{"3", "ks", 0, day, true},
		{"3", "ks", 10 * day, 9 * day, false},
		{"3", "ks", 0, time.Hour, false},
		{"3", "other", 10 * day, 11 * day, false},
		{"1", "ks", 10 * day, 11 * day, false},
		{"a=2", "ks", 10 * day, 11 * day, false},
	} {
		c, stopped := madeCluster("aab", x.replication, x.grace), time.Now().Add(-1000*day)
		// The first folder does not show when its node ran.
		c.Nodes[1].lastRun, c.Nodes[2].lastRun = stopped, stopped.Add(-x.lag)
		if err := c.CheckCurrent([]string{x.keyspace}); (err != nil) != x.refused || (x.refused && !strings.HasPrefix(err.Error(), "the node of node3 ")) {
			t.Errorf("%+v: %v", x, err)
		}
	}
}
