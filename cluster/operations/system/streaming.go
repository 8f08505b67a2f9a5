package system

import (
	"github.com/helenusdb/helenus/cluster/operations"

	"github.com/helenusdb/helenus/cql/types"
)

// streaming yields the rows of system_views.streaming. Source: org.apache.cassandra.db.virtual.StreamingVirtualTable.
func streaming(s Source, yield func(record)) {
	for _, x := range s.Streams() {
		in, out, follower := x, operations.StreamProgress{}, byte(0)
		if x.Sending {
			in, out, follower = out, in, 1
		}
		status, percent := "start", 100*float32(x.BytesDone)/float32(max(x.Bytes, 1))
		if x.Failure != "" {
			status = "failure"
		} else if x.Ended {
			status, percent = "success", 100
		}
		r := record{
			"id": x.ID[:], "follower": {follower}, "operation": text(x.Operation), "peers": textSet([]string{"/" + x.Peer.String()}),
			"status": text(status), "progress_percentage": types.AppendFloat32(nil, percent), "failure_cause": text(x.Failure),
			"duration_millis": long(x.Updated.Sub(x.Begun).Milliseconds()), "last_updated_at": long(x.Updated.UnixMilli()),
			"status_init_timestamp": long(x.Begun.UnixMilli()), "status_start_timestamp": long(x.Begun.UnixMilli()),
			"bytes_to_receive": long(in.Bytes), "bytes_received": long(in.BytesDone), "files_to_receive": long(in.Files), "files_received": long(in.FilesDone),
			"bytes_to_send": long(out.Bytes), "bytes_sent": long(out.BytesDone), "files_to_send": long(out.Files), "files_sent": long(out.FilesDone),
		}
		if x.Ended {
			r["status_"+status+"_timestamp"] = r["last_updated_at"]
		}
		yield(r)
	}
}
