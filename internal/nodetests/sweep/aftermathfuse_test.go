package sweep

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/vfs"
)

// fault is a way to interrupt an operation.
type fault string

const (
	byKill     fault = "a kill"
	byPowerCut fault = "a power cut"
	byFullDisk fault = "a full disk"
	// byFailedSync fails one sync as Linux does. The node is killed when the operation has ended, and loses its power at its next restart.
	byFailedSync fault = "a failed sync"
)

var faults = []fault{byKill, byPowerCut, byFullDisk, byFailedSync}

var (
	// growingOps need room on the disk.
	growingOps = []vfs.Op{vfs.OpCreate, vfs.OpWrite, vfs.OpReserve, vfs.OpLink, vfs.OpMkdir}
	// changingOps are the other operations that change the disk.
	changingOps = []vfs.Op{vfs.OpRemove, vfs.OpRename, vfs.OpSync, vfs.OpSyncDir}
)

// fuse counts the steps of an operation on the disks of some machines, and strikes the machine that is about to take a given step.
type fuse struct {
	fault fault
	rand  *rand.Rand
	// logged says that the operation's steps include those in the commit log.
	logged bool
	// blown is called when the fuse strikes.
	blown func()

	mu sync.Mutex // guards the rest
	// taken counts the steps. The fuse strikes at the step "at", or never if that is 0.
	taken, at int
	victim    *machine
	// remains has the files that a kill or a power cut has left.
	remains *vfs.Mem
	// A full disk has room again at the time "freed". refused says that it has failed a step of the operation.
	freed   time.Time
	refused bool
}

func (f *fuse) isStep(op vfs.Op, name string) bool {
	ours := strings.HasPrefix(name, dataDir+"/ks/") || strings.HasPrefix(name, importDir) || strings.HasSuffix(name, manifest.Name) ||
		f.logged && isCommitLog(name)
	if f.fault == byFailedSync {
		return ours && op == vfs.OpSync
	}
	return ours && (slices.Contains(growingOps, op) || f.fault != byFullDisk && slices.Contains(changingOps, op))
}

// hookOf returns the hook for a machine's present disk.
func (f *fuse) hookOf(m *machine) hook {
	disk := m.disk
	return func(op vfs.Op, name string) error {
		f.mu.Lock()
		defer f.mu.Unlock()
		isStep := f.isStep(op, name)
		if isStep {
			if f.taken++; f.taken == f.at {
				f.strike(m, disk)
				if f.fault == byFailedSync {
					return vfs.ErrWriteback
				}
			}
		}
		if m == f.victim && time.Now().Before(f.freed) && slices.Contains(growingOps, op) {
			f.refused = f.refused || isStep
			return syscall.ENOSPC
		}
		return nil
	}
}

func (f *fuse) strike(m *machine, disk *vfs.Mem) {
	defer f.blown()
	if f.victim = m; f.fault == byFullDisk {
		lasts := oneOf(f.rand, time.Millisecond, time.Second, 5*time.Second)
		f.freed = time.Now().Add(lasts)
		disk.SetCapacity(1)
		time.AfterFunc(lasts, func() { disk.SetCapacity(0) })
		return
	}
	if f.fault == byFailedSync {
		return
	}
	m.process.Load().Silence()
	if f.fault == byKill {
		f.remains = disk.KillClone()
	} else {
		f.remains = disk.CrashClone(f.rand)
	}
}

// defuse keeps the fuse from striking. After it, only the hook changes the fuse, and only its fields "taken" and "refused".
func (f *fuse) defuse() (taken int, refused bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at = 0
	return f.taken, f.refused
}

// interrupt runs an operation, and strikes one of the receivers at a drawn step. The operation's context ends soon after that. interrupt
// returns the operation's error when the victim has room again, or has begun to start again.
func (a *aftermath) interrupt(receivers []*machine, operation func(context.Context) error) error {
	a.t.Helper()
	a.leaveUnsyncedCounts()
	ctx, cancel := context.WithCancel(harness.Context(a.t))
	defer cancel()
	f := &fuse{fault: a.fault, rand: harness.Rand(a.rand.Uint64()), logged: a.arrival.logged, blown: func() { time.AfterFunc(time.Second, cancel) }}
	f.at = int(math.Ceil((1 - a.rand.Float64()) * float64(a.steps)))
	a.note("the operation begins, and is to be struck at step %d of about %d", f.at, a.steps)
	for _, m := range receivers {
		m.setHook(f.hookOf(m))
	}
	err := operation(ctx)
	taken, refused := f.defuse()
	time.Sleep(max(time.Until(f.freed), 0))
	for _, m := range receivers {
		m.setHook(nil)
	}
	m := f.victim
	if m == nil {
		a.note("the operation has ended after %d steps", taken)
		a.victim, a.steps = receivers[0], taken
		a.must(err)
		return nil
	}
	a.note("%s is struck, and the operation returns: %v", m.name, err)
	a.victim, a.struck = m, refused || a.fault != byFullDisk
	if a.fault != byFullDisk {
		m.halt()
		m.disk = cmp.Or(f.remains, m.disk)
		time.Sleep(oneOf(a.rand, time.Second/10, 3*time.Second))
	} else if exit := m.exit(); exit != nil || a.chance(2) || (m.run != nil && m.run.Node.Healthy() != nil) {
		// This disk also refuses writes into reserved space. If that strikes within a sync, the commit log fails until a restart.
		a.note("kill %s, unless it has ended: %v", m.name, exit)
		m.halt()
	}
	a.boot(m)
	return err
}

// leaveUnsyncedCounts waits until all writes are synced. If the other replicas can make up for a power cut, it then adds increments.
// With the default of commitlog_sync, the acknowledged writes are synced already.
func (a *aftermath) leaveUnsyncedCounts() {
	if (a.fault == byPowerCut || a.fault == byFailedSync) && a.periodic {
		time.Sleep(a.members[0].cfg.CommitlogSyncPeriod + time.Second)
	}
	if !a.arrival.fragile && min(a.copies, len(a.running())) > 1 {
		a.increment()
		a.increment()
	}
}
