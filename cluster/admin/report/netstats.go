package report

import (
	"math"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
)

// NetStats implements admin.Meter.
func (rep *Reporter) NetStats() admin.NetStats {
	s := admin.NetStats{Mode: rep.opts.Members.Mode(), Streams: rep.runningStreams()}
	if rep.opts.Life.Drained() {
		s.Mode = "DRAINED"
	}
	s.Repairs.Blocking = rep.opts.Proxy.ReadRepairs()
	for _, l := range []messaging.Lane{messaging.Large, messaging.Small, messaging.Urgent} {
		m := admin.Messages{Kind: l.String()}
		if rep.opts.Peers != nil {
			m.Pending, m.Completed, m.Dropped = rep.opts.Peers.Totals(l)
		}
		s.Messages = append(s.Messages, m)
	}
	return s
}

// gossipVerbs are the message verbs that Cassandra's GossipStage handles.
var gossipVerbs = map[messaging.Verb]bool{
	messaging.Echo: true, messaging.GossipPacket: true, messaging.GossipStream: true, messaging.StateSyn: true, messaging.StateAck2: true,
	messaging.Shutdown: true,
}

// monitoredVerbs are listed by nodetool tpstats even if no such message has arrived, because monitoring scripts look for their lines.
var monitoredVerbs = []messaging.Verb{
	messaging.Write, messaging.Read, messaging.ReadRange, messaging.ReadRepair, messaging.CounterLead, messaging.Hint, messaging.BatchStore, messaging.BatchRemove,
}

// PoolStats implements admin.Meter. Helenus has no thread pools, so it reports its work under the names of Cassandra's
// pools.
func (rep *Reporter) PoolStats() operations.PoolStats {
	mutation, read, flush := operations.Pool{Name: "MutationStage"}, operations.Pool{Name: "ReadStage"}, operations.Pool{Name: "MemtableFlushWriter"}
	for _, t := range rep.opts.Engine.Tables() {
		if s, err := rep.opts.Engine.TableStats(t.ID); err == nil { // an error means that the table was dropped meanwhile
			mutation.Completed += s.WriteCount
			read.Completed += s.ReadCount
			flush.Completed += s.MemtableSwitchCount
			flush.Pending += s.PendingFlushes
		}
	}
	s := operations.PoolStats{Pools: []operations.Pool{mutation, read}}
	response, counter, gossip := operations.Pool{Name: "RequestResponseStage"}, operations.Pool{Name: "CounterMutationStage"}, operations.Pool{Name: "GossipStage"}
	if p := rep.opts.Peers; p != nil {
		for _, v := range p.Verbs() {
			response.Completed += v.Answer.Count
			if v.Verb == messaging.CounterLead {
				counter.Completed += v.Received
			}
			if gossipVerbs[v.Verb] {
				gossip.Completed += v.Received
			}
			s.Verbs = append(s.Verbs, verbWait(&v))
		}
	}
	for _, verb := range monitoredVerbs {
		if name := verb.String(); !slices.ContainsFunc(s.Verbs, func(w operations.VerbWait) bool { return w.Verb == name }) {
			s.Verbs = append(s.Verbs, operations.VerbWait{Verb: name})
		}
	}
	compaction := operations.Pool{Name: "CompactionExecutor"}
	// An error means that the node keeps its data only in memory, and so has no SSTables to compact.
	if c, err := rep.opts.Tables.CompactionStats(); err == nil {
		compaction.Completed, compaction.Active = c.Completed, int64(len(c.Active))
		for _, p := range c.Pending {
			compaction.Pending += int64(p)
		}
	}
	hints := operations.Pool{Name: "HintsDispatcher"}
	_, hints.Completed = rep.opts.Hints.Counts()
	native := operations.Pool{Name: "Native-Transport-Requests"}
	if f := rep.opts.Facts().Requests; f != nil {
		native.Active, native.Completed = f()
	}
	migration := operations.Pool{Name: "MigrationStage", Completed: int64(rep.opts.Cluster.State().Epoch)}
	s.Pools = append(s.Pools, response, counter, compaction, gossip, hints, migration, flush, native)
	return s
}

// verbWait summarizes how long a verb's requests waited.
func verbWait(v *messaging.VerbStats) operations.VerbWait {
	w := operations.VerbWait{Verb: v.Verb.String(), Dropped: v.Dropped + v.DroppedReplies}
	if p := distributed(v.Queue, 1e3); p != nil {
		for i, micros := range p {
			w.Waited[i] = math.Floor(micros)
		}
	}
	return w
}

// ProxyHistograms implements admin.Meter.
func (rep *Reporter) ProxyHistograms() admin.ProxyHistograms {
	read, scan, write, casRead, casWrite := rep.opts.Proxy.Latencies()
	return admin.ProxyHistograms{
		Read: distributed(read, 1e3), Write: distributed(write, 1e3), Range: distributed(scan, 1e3),
		CASRead: distributed(casRead, 1e3), CASWrite: distributed(casWrite, 1e3),
	}
}

// runningStreams returns the streams to and from this node that have not ended.
func (rep *Reporter) runningStreams() (out []admin.Stream) {
	for _, p := range rep.opts.Members.Streams() {
		if !p.Ended {
			out = append(out, admin.Stream{
				ID: p.ID.String(), Operation: p.Operation, Peer: p.Peer.Addr().String(), Sending: p.Sending, Files: p.Files, FilesDone: p.FilesDone,
				Bytes: p.Bytes, BytesDone: p.BytesDone, BytesPerSecond: p.Speed(), SecondsLeft: p.SecondsLeft(),
			})
		}
	}
	return out
}
