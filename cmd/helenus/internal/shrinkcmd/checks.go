package shrinkcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// This file has the checks that helenus shrink makes before it lets a StatefulSet change.

// refusal is a permanent error: retrying would fail in the same way.
type refusal struct{ error }

func refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// checkFinalSize returns an error if the remaining nodes would have too little disk space, or would be too few for a keyspace's
// replication factor. Without this check, a shrink could take some nodes out of the ring and then fail at the last one.
func (n *numbered) checkFinalSize(ctx context.Context, v *ringView) error {
	var cluster admin.Cluster
	if err := n.call(ctx, v.through, admin.DescribeClusterVerb.Spec, admin.Nothing{}, &cluster); err != nil {
		return err
	}
	dc := v.pods[v.last].DataCenter
	leaves := func(m admin.Member) bool { return n.numberOf(m) >= n.keep }
	staying := slices.DeleteFunc(slices.Clone(v.members), leaves)
	near := sliceutil.Filter(staying, func(m admin.Member) bool { return m.DataCenter == dc })
	for _, k := range cluster.Keyspaces {
		nodes, option := len(near), dc
		if k.Class == "SimpleStrategy" {
			nodes, option = len(staying), "replication_factor"
		}
		if replicas, _ := strconv.Atoi(k.Options[option]); replicas > nodes && !schema.IsSystem(k.Keyspace) {
			return refusef("%s stays: lower the replication first. Keyspace %s has %d replicas, and %d nodes would be left", n.name(v.last), k.Keyspace, replicas, nodes)
		}
	}
	var vitals admin.ClusterVitals
	if err := n.call(ctx, v.through, admin.VitalsVerb.Spec, admin.Nothing{}, &vitals); err != nil {
		return err
	}
	moved := sliceutil.Sum(sliceutil.Filter(v.members, leaves), func(m admin.Member) int64 { return max(m.Load, 0) })
	// Add a margin of 50%, because the data are spread unevenly, and compacting the received data needs space too.
	share := moved / int64(max(len(near), 1)) * 3 / 2
	for _, x := range vitals.Nodes {
		stays := slices.ContainsFunc(near, func(m admin.Member) bool { return m.HostID == x.HostID })
		if stays && x.Vitals != nil && !x.Vitals.InMemory && x.Vitals.DiskFree < share {
			return refusef("%s stays: enlarge the volumes first. The node at %s has %s free, and would need about %s",
				n.name(v.last), x.Address, progressbar.Bytes(x.Vitals.DiskFree), progressbar.Bytes(share))
		}
	}
	return nil
}

// restartPatience limits how long awaitCalm waits for pods that are down. The limit is restartPatience times the duration numbered.calm.
const restartPatience = 6

// awaitCalm waits until a rolling restart can begin without having two replicas down at once.
//
// In a StatefulSet with parallel pod management, Kubernetes restarts the pod with the highest number first, and does not check the pods
// with lower numbers. A restart is therefore unsafe while a pod is down and a pod with a higher number is up. The ring must stay safe for
// the duration n.calm, because an earlier rolling restart might just be between two pods.
func (n *numbered) awaitCalm(ctx context.Context, out io.Writer) error {
	began, since, last := time.Now(), time.Now(), -1
	for {
		v, err := n.look(ctx)
		// If the ring cannot be read, the restart need not wait: there is no quorum left to lose, and the restart may be what fixes the
		// ring.
		down := -1
		if err == nil {
			down = v.downBelowUp()
		}
		if state := v.upCount(); down >= 0 || state != last {
			since, last = time.Now(), state
		}
		switch {
		case down < 0 && time.Since(since) >= n.calm:
			fmt.Fprintln(out, "The pods can restart one by one")
			return nil
		case down >= 0 && time.Since(began) >= restartPatience*n.calm:
			return fmt.Errorf("%s is down, so a restart of the others would stop a second replica: bring it back first", n.name(down))
		}
		if err := backoff.Sleep(ctx, cmp.Or(min(n.calm/10, time.Second), time.Millisecond)); err != nil {
			return err
		}
	}
}

// downBelowUp looks for a pod that is down while a pod with a higher number is up. It returns the number of the pod that is down, or -1 if
// there is none.
func (v *ringView) downBelowUp() int {
	above := false
	for i := v.last; i >= 0; i-- {
		m, isMember := v.pods[i]
		if isMember && !m.Up && above {
			return i
		}
		above = above || m.Up
	}
	return -1
}

func (v *ringView) upCount() int {
	return sliceutil.Count(v.members, func(m admin.Member) bool { return m.Up })
}
