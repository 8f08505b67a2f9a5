package membership

import (
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// watchMoves runs until the node stops. While data move, it measures the room on the disk, and gossips the id of the move for which this
// node copies, the fraction that it has copied, and the seconds that this has taken.
func (mb *Service) watchMoves(m *moves) {
	var move uint64
	var begun time.Time
	for mb.opts.Cluster.AwaitMetadata(mb.opts.Life, func(s *metadata.State) bool { return len(s.Moves) > 0 }) == nil {
		m.hasRoom.Store(mb.hasRoom())
		latest, copied := mb.Data.Copied()
		if latest != move {
			move, begun = latest, time.Now()
		}
		if mb.opts.Cluster.Metadata().Move(move) != nil {
			mb.opts.Peers.Gossip.Set(gossip.MoveProgress, fmt.Sprintf("%d %.4f %.0f", move, copied, time.Since(begun).Seconds()))
		}
		if backoff.Sleep(mb.opts.Life, time.Second) != nil {
			return
		}
	}
}

// Changes describes the progress of each running move, together with the joins that wait for it.
func (mb *Service) Changes() (all []operations.RingChange) {
	s := mb.opts.Cluster.Metadata()
	for _, m := range s.Moves {
		c := operations.RingChange{Operation: string(m.Kind), Keyspace: m.Keyspace, Nodes: len(m.Tokens)}
		var racks []*ring.Node // one queued node of each rack, because each rack takes a further move
		if s.Replaces(m.Node) {
			c.Nodes = 1
		} else if m.Kind == metadata.Joining {
			for _, x := range sliceutil.Filter(ring.InDC(s.Queued(), s.Node(m.Node).DC), mb.opts.Cluster.Alive) {
				if c.Queued++; !s.IsWide() || !slices.ContainsFunc(racks, x.SharesRack) {
					racks = append(racks, x)
				}
			}
		}
		copied, seconds := mb.slowestCopy(s, m)
		if c.Done = copied / float64(1+len(racks)); c.Done > 0 {
			c.SecondsLeft = int64(seconds/c.Done - seconds)
		}
		all = append(all, c)
	}
	return all
}

// slowestCopy returns the fraction that the slowest receiver of a move has copied, and the time that this has taken.
func (mb *Service) slowestCopy(s *metadata.State, m *metadata.Move) (least, took float64) {
	least = 1
	for _, x := range s.Awaited(m) {
		var move uint64
		var copied, seconds float64
		if _, err := fmt.Sscan(mb.opts.Gossiper.GossipValue(x.Internode, gossip.MoveProgress), &move, &copied, &seconds); err != nil || move != m.ID {
			return 0, 0
		}
		if copied <= least {
			least, took = copied, seconds
		}
	}
	return least, took
}

// Streams returns the running and the recent streams to and from this node.
func (mb *Service) Streams() []operations.StreamProgress { return mb.Data.Streams.Sessions() }
