package node

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/internal/harness"
)

// fakeNative is a CQL server that records whether it is quiesced.
type fakeNative struct {
	quiesced atomic.Bool
	stop     func()
}

func (*fakeNative) Running() bool { return true }

func (*fakeNative) Start() error { return nil }

func (f *fakeNative) Stop(context.Context) error {
	f.stop()
	return nil
}

func (*fakeNative) Dismiss(bool) {}

func (f *fakeNative) Quiesce(on bool) { f.quiesced.Store(on) }

// TestStopClients checks that nodes of the same data center hold back answers only while a node disconnects its
// clients, and that they resume if that node goes silent.
func TestStopClients(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRingWith(t, 3, func(i int, o *Options) {
			if i == 2 {
				o.DC = "datacenter2"
			}
		})
		natives := make([]*fakeNative, len(nodes))
		for i, n := range nodes {
			natives[i] = new(fakeNative)
			n.Clients.SetNative(natives[i])
		}
		clients := 0
		nodes[0].SetFacts(report.Facts{Clients: func() []system.Client { return make([]system.Client, clients) }})
		for ; clients < 2; clients++ {
			stopped := false
			natives[0].stop = func() {
				stopped = true
				for i, want := range []bool{false, clients > 0, false} {
					if got := natives[i].quiesced.Load(); got != want {
						t.Errorf("%d clients leave, and those of node %d wait: %v", clients, i, got)
					}
				}
			}
			if err := nodes[0].Clients.StopClients(t.Context()); err != nil || !stopped {
				t.Errorf("stopped %v, %v", stopped, err)
			}
			if natives[1].quiesced.Load() {
				t.Error("the clients of another node wait for ever")
			}
		}
		nodes[0].Clients.QuiesceOthers(true)
		harness.Await(t, "clients wait no more", func() bool { return !natives[1].quiesced.Load() })
	})
}
