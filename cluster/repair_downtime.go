package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
)

const (
	// heartbeatName is the name of an empty file in the node's folder. Its modification time shows when the node last ran.
	heartbeatName  = "node.heartbeat"
	heartbeatEvery = time.Minute
)

// checkAbsence refuses to start a node that was down for longer than gc_grace_seconds, because the node could bring deleted rows back. The
// check applies only if tombstones are purged by time. Otherwise the other replicas keep their tombstones until a repair, and there is no
// risk. Source: org.apache.cassandra.service.DataResurrectionCheck.
func (rs *repairService) checkAbsence() error {
	if rs.opts.Dir == "" || rs.opts.Peers == nil {
		return nil
	}
	name := path.Join(rs.opts.Dir, heartbeatName)
	info, err := rs.opts.FS.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	s, away := rs.state.Load(), rs.clock.Wall().Add(-rs.clock.Error()).Sub(info.ModTime)-heartbeatEvery
	for _, t := range s.snapshot.ByID.All() {
		grace := time.Duration(t.Options.GCGraceSeconds) * time.Second
		if grace > 0 && away > grace && !schema.IsSystem(t.Keyspace) && len(rs.ledger.Shared(s.placements.Of(t.Keyspace))) > 0 {
			return fmt.Errorf("this node was down for %v, longer than gc_grace_seconds of %s.%s, so it could bring deleted rows back: start it "+
				"with an empty folder and --replace-address %v. %s. If all nodes were down, delete %s and start it again",
				away.Round(time.Minute), t.Keyspace, t.Name, rs.self.Internode.Addr(), metadata.SetAsideAdvice(rs.opts.Dir), name)
		}
	}
	if !rs.opts.PurgeByTime {
		return rs.opts.FS.Remove(name)
	}
	return nil
}

// renewHeartbeat rewrites the heartbeat file every heartbeatEvery, until the node stops.
func (rs *repairService) renewHeartbeat() {
	for {
		f, err := rs.opts.FS.Create(path.Join(rs.opts.Dir, heartbeatName))
		if err == nil {
			err = errors.Join(f.Close(), rs.opts.FS.SyncDir(rs.opts.Dir))
		}
		if err != nil {
			rs.opts.Log.Warn("The heartbeat file cannot be written", slog.Any("reason", err))
		}
		if backoff.Sleep(rs.life, heartbeatEvery) != nil {
			return
		}
	}
}
