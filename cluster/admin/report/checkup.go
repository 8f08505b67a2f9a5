package report

import (
	"cmp"
	"context"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// Checkup carries out nodetool checkup. It asks all nodes for their checkup.Facts, and passes them to checkup.Judge.
func (in *Inspector) Checkup(ctx context.Context) operations.Checkup {
	rep := in.rep
	c := checkup.Cluster{Keyspaces: map[string]*ring.Placement{}, NamesakeAdvice: metadata.NamesakeAdvice}
	for _, t := range askAll[checkup.Facts](ctx, in, askFacts, factsTime, false) {
		n := checkup.Node{Address: t.node.Internode.String(), HostID: t.node.ID.String(), DC: t.node.DC, Rack: t.node.Rack, Facts: t.answer, Silence: t.silence}
		if t.node.Internode.Port() == rep.opts.Self.Internode.Port() {
			n.Address = t.node.Internode.Addr().String()
		}
		if t.silence != operations.Down {
			n.ClockAhead, _ = rep.opts.Clock.Offset(t.node.ID)
		}
		c.Nodes = append(c.Nodes, n)
	}
	s := rep.opts.Cluster.State()
	c.Owed = rep.opts.Members.Owed()
	if rep.opts.Cluster.HasPeers() && !rep.opts.Suspects.Suspect(rep.opts.Self) { // the goroutine of the metadata log may wait for the disk
		c.Voters = rep.opts.Meta.Voters()
	}
	for name := range s.Snapshot.Keyspaces.Keys() {
		if p := s.Placements.Of(name); p != nil && p.Strategy.Kind != ring.Local && (!schema.IsSystem(name) || name == checkup.RolesKeyspace) {
			c.Keyspaces[name] = p
		}
	}
	var err error
	c.Feeds = rep.opts.Feeds()
	c.FirstPassword, err = in.above.FirstPassword()
	if err == nil {
		c.NoRole, err = in.above.NoRole(ctx)
	}
	c.RolesUnread = err != nil
	return checkup.Judge(&c)
}

// OwnFacts returns what nodetool checkup needs to know of this node.
func (in *Inspector) OwnFacts(ctx context.Context) (*checkup.Facts, error) {
	rep := in.rep
	f := &checkup.Facts{Version: in.above.Version, InMemory: in.above.InMemory, Settings: map[string]string{}}
	in.above.Guards(f)
	f.NoZone = f.NoZone && rep.opts.Self.Rack == "rack1" // a replacement may have taken over another rack
	until := time.Now().Add(factsTime * 3 / 4)
	slow, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	f.Recovery = in.above.Recovery(slow)
	for _, p := range partsAs[Checked](rep) {
		if err := p.AddFacts(ctx, until, f); err != nil {
			return nil, err
		}
	}
	f.Namesakes = rep.namesakes()
	f.Blockers = rep.blockers()
	f.Stuck = rep.opts.Stuck.Writes()
	shortage := rep.opts.Engine.Stats().SSTableMemory.Shortage
	f.MemoryLacking, f.MemoryRaise = shortage.Bytes, shortage.Raise
	inForce := systemSource{rep}.Settings()
	for _, name := range checkup.SharedSettings() {
		f.Settings[name] = in.above.Spelling(name, cmp.Or(inForce[name], inForce[name+".class_name"]))
	}
	for _, w := range rep.opts.Clock.Warnings(nil) {
		f.Clock = w.Text
	}
	return f, rep.noteDisks(slow, f)
}
