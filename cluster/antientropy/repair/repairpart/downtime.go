package repairpart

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
	// HeartbeatName is the name of an empty file in the node's folder. Its modification time shows when the node last ran.
	HeartbeatName  = "node.heartbeat"
	heartbeatEvery = time.Minute
)

// CheckAbsence refuses to start a node that was down for longer than gc_grace_seconds, because the node could bring deleted rows back. The
// check applies only if tombstones are purged by time. Otherwise the other replicas keep their tombstones until a repair, and there is no
// risk. Source: org.apache.cassandra.service.DataResurrectionCheck.
func (rt *Retention) CheckAbsence() error {
	if rt.opts.Dir == "" || rt.opts.Peers == nil {
		return nil
	}
	name := path.Join(rt.opts.Dir, HeartbeatName)
	info, err := rt.opts.FS.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	s, away := rt.opts.Cluster.State(), rt.opts.Clock.Wall().Add(-rt.opts.Clock.Error()).Sub(info.ModTime)-heartbeatEvery
	for _, t := range s.Snapshot.ByID.All() {
		grace := time.Duration(t.Options.GCGraceSeconds) * time.Second
		if grace > 0 && away > grace && !schema.IsSystem(t.Keyspace) && len(rt.ledger.Shared(s.Placements.Of(t.Keyspace))) > 0 {
			return fmt.Errorf("this node was down for %v, longer than gc_grace_seconds of %s.%s, so it could bring deleted rows back: start it "+
				"with an empty folder and --replace-address %v. %s. If all nodes were down, delete %s and start it again",
				away.Round(time.Minute), t.Keyspace, t.Name, rt.opts.Self.Internode.Addr(), metadata.SetAsideAdvice(rt.opts.Dir), name)
		}
	}
	if !rt.opts.PurgeByTime {
		return rt.opts.FS.Remove(name)
	}
	return nil
}

// RenewHeartbeat rewrites the heartbeat file every heartbeatEvery, until the node stops.
func (rs *Service) RenewHeartbeat() {
	for {
		f, err := rs.opts.FS.Create(path.Join(rs.opts.Dir, HeartbeatName))
		if err == nil {
			err = errors.Join(f.Close(), rs.opts.FS.SyncDir(rs.opts.Dir))
		}
		if err != nil {
			rs.opts.Log.Warn("The heartbeat file cannot be written", slog.Any("reason", err))
		}
		if backoff.Sleep(rs.opts.Life, heartbeatEvery) != nil {
			return
		}
	}
}
