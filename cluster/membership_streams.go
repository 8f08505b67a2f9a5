package cluster

import (
	"fmt"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/stream"
)

// StreamThroughput implements admin.Mover.
func (mb *membership) StreamThroughput(t admin.StreamThroughput) int64 {
	which := stream.Outbound
	switch {
	case t.Entire && t.InterDC:
		which = stream.EntireInterDC
	case t.Entire:
		which = stream.EntireOutbound
	case t.InterDC:
		which = stream.InterDC
	}
	if t.BytesPerSecond != nil {
		mb.data.Streams.SetThroughput(which, *t.BytesPerSecond)
		mb.showThroughputs()
	}
	return mb.data.Streams.Throughput(which)
}

func (mb *membership) runningStreams() (out []admin.Stream) {
	for _, p := range mb.data.Streams.Sessions() {
		if !p.Ended {
			out = append(out, admin.Stream{
				ID: uuidText(p.ID), Operation: p.Operation, Peer: p.Peer.Addr().String(), Sending: p.Sending, Files: p.Files, FilesDone: p.FilesDone,
				Bytes: p.Bytes, BytesDone: p.BytesDone, BytesPerSecond: p.Speed(), SecondsLeft: p.SecondsLeft(),
			})
		}
	}
	return out
}

// showThroughputs publishes the throughput limits of streams in system_views.settings.
func (mb *membership) showThroughputs() {
	for i, prefix := range []string{"", "inter_dc_", "entire_sstable_", "entire_sstable_inter_dc_"} {
		name, rate := prefix+"stream_throughput_outbound", mb.data.Streams.Throughput(stream.Throttle(i))
		text := fmt.Sprint(rate, "B/s")
		if rate%(1<<20) == 0 {
			text = fmt.Sprint(rate>>20, "MiB/s")
		}
		if mb.settings.Show(name, text); stream.Throttle(i) < stream.EntireOutbound {
			mb.settings.Show(name+"_megabits_per_sec", fmt.Sprint((rate+62_500)/125_000))
		}
	}
}
