package cluster

import (
	"github.com/helenusdb/helenus/cluster/admin"
)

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
