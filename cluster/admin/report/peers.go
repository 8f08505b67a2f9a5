package report

import (
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/storage/table"
)

func (s systemSource) Gossip() []gossip.Endpoint            { return s.rep.opts.Gossiper.Endpoints() }
func (s systemSource) Streams() []operations.StreamProgress { return s.rep.opts.Members.Streams() }

// This method returns a row of connection statistics for each peer. The callback "tell" fills in the row's figures, summed over all
// connections to that peer.
func (s systemSource) internode(tell func(*messaging.PeerStats, map[string]int64)) (out []system.Internode) {
	p := s.rep.opts.Peers
	if p == nil {
		return nil
	}
	figures := map[string]*messaging.PeerStats{}
	for _, f := range p.Peers() {
		figures[f.Peer.String()] = &f
	}
	for _, x := range s.rep.opts.Cluster.Nodes() {
		if x.ID == s.rep.opts.Self.ID {
			continue
		}
		row := system.Internode{Peer: x.Internode, DataCenter: x.DC, Rack: x.Rack, Figures: map[string]int64{}}
		f := figures[x.Internode.String()]
		if f == nil {
			f = new(messaging.PeerStats)
		}
		tell(f, row.Figures)
		out = append(out, row)
	}
	return out
}

// This function adds the message count and the byte count of t to the map "to". Their keys are name+"_count" and name+"_bytes".
func tally(to map[string]int64, name string, t messaging.Tally) {
	to[name+"_count"] += t.Count
	to[name+"_bytes"] += t.Bytes
}

// Outbound implements system.Source.
func (s systemSource) Outbound() []system.Internode {
	return s.internode(func(p *messaging.PeerStats, to map[string]int64) {
		for i := range p.Outbound {
			o := &p.Outbound[i]
			to["active_connections"] += o.ActiveConnections
			to["connection_attempts"] += o.ConnectionAttempts
			to["successful_connection_attempts"] += o.SuccessfulConnectionAttempts
			to["using_bytes"] += o.UsingBytes
			to["using_reserve_bytes"] += o.UsingReserveBytes
			tally(to, "pending", o.Pending)
			tally(to, "sent", o.Sent)
			tally(to, "expired", o.Expired)
			tally(to, "overload", o.Overload)
			tally(to, "error", o.Error)
		}
	})
}

// Inbound implements system.Source.
func (s systemSource) Inbound() []system.Internode {
	return s.internode(func(p *messaging.PeerStats, to map[string]int64) {
		for i := range p.Inbound {
			o := &p.Inbound[i]
			to["corrupt_frames_recovered"] += 0 // a corrupt frame closes its connection
			to["corrupt_frames_unrecovered"] += o.CorruptFramesUnrecovered
			to["throttled_count"] += o.ThrottledCount
			to["throttled_nanos"] += o.ThrottledNanos
			to["using_bytes"] += o.UsingBytes
			to["using_reserve_bytes"] += o.UsingReserveBytes
			tally(to, "received", o.Received)
			tally(to, "processed", o.Processed)
			tally(to, "scheduled", o.Scheduled)
			tally(to, "expired", o.Expired)
			tally(to, "error", o.Error)
		}
	})
}

// Latencies implements system.Source. For tables whose reads involve no other node, the read counts come from the storage engine.
func (s systemSource) Latencies() (out []system.TableLatencies) {
	up := time.Since(s.rep.opts.Life.Started()).Seconds()
	row := func(d latency.Distribution, count int64) system.Latency {
		const ms = 1e6
		return system.Latency{
			Count: count, Max: float64(d.Max) / ms, P50: float64(d.P50) / ms, P99: float64(d.P99) / ms, PerSecond: float64(count) / up,
		}
	}
	for _, t := range s.rep.opts.Engine.Tables() {
		local, err := s.rep.opts.Engine.Latencies(t.ID)
		var counts table.Figures
		if err == nil {
			counts, err = s.rep.opts.Engine.TableStats(t.ID)
		}
		if err != nil {
			continue // it was dropped meanwhile
		}
		read, scan, write, written := s.rep.opts.Proxy.TableLatencies(t.ID)
		l := system.TableLatencies{
			Keyspace: t.Keyspace, Table: t.Name, LocalRead: row(local.Read, counts.ReadCount), LocalScan: row(local.Scan, counts.ScanCount), LocalWrite: row(local.Write, counts.WriteCount),
			ProxyRead: row(read, read.Count), ProxyWrite: row(write, written), ProxyScan: row(scan, scan.Count),
		}
		if p := s.rep.opts.Cluster.State().Placements.Of(t.Keyspace); !s.rep.opts.Cluster.HasPeers() || p != nil && p.Strategy.Kind == ring.Local {
			l.ProxyRead, l.ProxyScan = row(read, counts.ReadCount), row(scan, counts.ScanCount)
		}
		out = append(out, l)
	}
	return out
}

// PendingHints implements system.Source.
func (s systemSource) PendingHints() []system.PendingHints { return s.rep.opts.Hints.PendingByHost() }
