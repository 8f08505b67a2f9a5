package repairpart

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/arrivals"
)

// downNodes is a cluster in which the nodes with the given addresses are down.
type downNodes []string

func (d downNodes) Alive(x *ring.Node) bool { return !slices.Contains(d, x.Internode.Addr().String()) }

func (downNodes) ParseRange(start, end string) (token.Range, error) {
	from, err := token.Murmur3{}.Parse(start)
	to, other := token.Murmur3{}.Parse(end)
	return token.Range{Start: from, End: to}, errors.Join(err, other)
}

func (downNodes) RangeText(r token.Range) string {
	return fmt.Sprintf("(%d,%d]", r.Start.Int64(), r.End.Int64())
}

// TestPlan has four nodes with the tokens 10 to 40, and three copies. The first node repairs.
func TestPlan(t *testing.T) {
	var nodes []*ring.Node
	for i := range byte(4) {
		at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, i + 1}), 7000)
		nodes = append(nodes, &ring.Node{ID: schema.UUID{i + 1}, Internode: at, DC: "dc", Tokens: []token.Token{token.FromInt64(10 * int64(i+1))}})
	}
	topology := ring.New(nodes)
	placement := ring.NewPlacement(topology, &ring.Strategy{Kind: ring.Simple, Factor: 3}, nodes[0])
	for _, c := range []struct {
		name string
		o    operations.RepairOptions
		down downNodes
		want string // each session's ranges and other nodes, or the error
	}{
		{name: "all ranges", want: "(40,10] 2 3; (20,30] 3 4; (30,40] 4 2"},
		{name: "primary range", o: operations.RepairOptions{PrimaryRange: true}, want: "(40,10] 2 3"},
		{name: "subrange", o: operations.RepairOptions{Start: "22", End: "25"}, want: "(22,25] 3 4"},
		{name: "preview", o: operations.RepairOptions{PrimaryRange: true, Preview: true}, want: "(40,10] 2 3 partial"},
		{name: "some hosts", o: operations.RepairOptions{Start: "1", End: "5", Hosts: []string{"127.0.0.1", "127.0.0.3"}}, want: "(1,5] 3 partial"},
		{name: "other hosts", o: operations.RepairOptions{Hosts: []string{"127.0.0.2", "127.0.0.3"}}, want: "The current host must be part of the repair"},
		{name: "foreign range", o: operations.RepairOptions{Start: "12", End: "15"}, want: "Nothing to repair for (12,15] in ks - aborting"},
		{name: "a replica is down", down: downNodes{"127.0.0.4"}, want: "Endpoint not alive: /127.0.0.4:7000"},
		{name: "another node is down", o: operations.RepairOptions{PrimaryRange: true}, down: downNodes{"127.0.0.4"}, want: "(40,10] 2 3"},
		{name: "force", o: operations.RepairOptions{Force: true}, down: downNodes{"127.0.0.3", "127.0.0.4"}, want: "(40,10] (30,40] 2 partial; 1 passed over"},
	} {
		p := plan{cluster: c.down, self: nodes[0], newID: func() schema.UUID { return schema.UUID{} }, o: &c.o, ks: "ks"}
		local, err := p.own(topology, placement)
		if err != nil {
			t.Fatal(err)
		}
		sessions, err := p.sessions(placement, local)
		got := sliceutil.Map(sessions, func(s *repairSession) string {
			words := sliceutil.Map(s.ranges, c.down.RangeText)
			words = sliceutil.Append(words, s.nodes, func(x *ring.Node) string { return fmt.Sprint(x.ID[0]) })
			if s.partial {
				words = append(words, "partial")
			}
			return strings.Join(words, " ")
		})
		if p.passedOver > 0 {
			got = append(got, fmt.Sprint(p.passedOver, " passed over"))
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if text := strings.Join(got, "; "); text != c.want {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
}

func TestChangedSince(t *testing.T) {
	now := time.Unix(1000, 0)
	due, recent := now.Add(-time.Minute), now.Add(-time.Second)
	usual := arrivals.Baseline{Oldest: 7, Full: recent}
	for _, c := range []struct {
		name    string
		counter bool
		other   *arrivals.Baseline // that of the second replica
		want    int64
	}{
		{"the other replica has older writes", false, &arrivals.Baseline{Oldest: 5, Full: recent}, 5},
		{"the other replica has no writes", false, &arrivals.Baseline{Oldest: arrivals.Nothing, Full: recent}, 7},
		{"no baseline", false, nil, 0},
		{"another round", false, &arrivals.Baseline{Round: schema.UUID{1}, Oldest: 5, Full: recent}, 0},
		{"a full repair is due", false, &arrivals.Baseline{Oldest: 5, Full: due}, 0},
		{"the full repair lies in the future", false, &arrivals.Baseline{Oldest: 5, Full: now.Add(time.Second)}, 0},
		{"counters", true, &usual, 0},
	} {
		table := &schema.Table{Counter: c.counter}
		all := []baselines{{table.ID: usual}, {}}
		if c.other != nil {
			all[1][table.ID] = *c.other
		}
		if got := changedSince(table, all, due, now); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
