package shrinkcmd

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/dialer"
)

// endAtRetry is an output that ends a shrink when the shrink begins to wait.
type endAtRetry func()

func (end endAtRetry) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), "Trying again") {
		end()
	}
	return len(p), nil
}

// TestShrinkOutcome keeps two pods. Only pod 1 has an admin port, and no name resolves unless a case says so.
func TestShrinkOutcome(t *testing.T) {
	for _, c := range []struct {
		name string
		// ring is the status of pod 1, with a letter for each pod: up, down, or a blank for no member.
		ring     string
		from     int
		resolves bool
		want     error
	}{
		{name: "all have left", ring: "UU", from: 3},
		{name: "no answer in a shrink", from: 3, want: context.Canceled},
		{name: "no answer and no earlier size", want: context.Canceled},
		{name: "no answer at the same size", from: 2},
		{name: "no answer, and a pod added by hand", from: 2, resolves: true, want: context.Canceled},
		{name: "a pod that is cut off", ring: "DU", from: 3, want: context.Canceled},
		{name: "a pod that is no member", ring: "U ", from: 3, want: context.Canceled},
		{name: "a member added by hand", ring: "DUD", from: 2, want: context.Canceled},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := onePod(t, c.ring)
			n.keep, n.from, n.isUnknown = 2, c.from, func(context.Context, string) bool { return !c.resolves }
			ctx, end := context.WithCancel(t.Context())
			defer end()
			if err := n.shrink(ctx, endAtRetry(end)); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

// onePod serves the admin port of pod 1. It answers status unless ring is empty, and all else with an error.
func onePod(t *testing.T, ring string) *numbered {
	n := &numbered{pattern: "127.0.0.%d"}
	var status admin.Status
	for i, state := range ring {
		if state != ' ' {
			status.Members = append(status.Members, admin.Member{HostID: hostNamed(n.name(i)), Up: state == 'U'})
		}
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if ring != "" && path.Base(r.URL.Path) == admin.StatusVerb.Name {
			json.NewEncoder(w).Encode(status)
			return
		}
		w.WriteHeader(http.StatusInternalServerError)
		json.NewEncoder(w).Encode(operations.Failed("the node is starting"))
	}))
	t.Cleanup(s.Close)
	n.address = func(i int) string {
		if i != 1 {
			return "127.0.0.1:1" // nothing listens there
		}
		return s.Listener.Addr().String()
	}
	return n
}

// TestShrinkSteps keeps two of three pods. One server answers for all of them, and notes the verbs that change the ring.
func TestShrinkSteps(t *testing.T) {
	type ring struct {
		last             admin.Member
		replicas         string
		free             int64
		answers          int // the pod that the name of the last one leads to
		noDecommission   bool
		wantVerb, reason string
	}
	normal := admin.Member{State: "NORMAL", Up: true, Load: 1000}
	for name, c := range map[string]ring{
		"all is well":          {normal, "2", 1000, 2, false, "decommission", ""},
		"too few nodes":        {normal, "3", 1000, 2, false, "", "lower the replication"},
		"too little room":      {normal, "2", 500, 2, false, "", "enlarge the volumes"},
		"not asked for":        {normal, "2", 1000, 2, true, "", "has not asked"},
		"a stale name":         {normal, "2", 1000, 1, false, "", "canceled"},
		"a joiner that's dead": {admin.Member{State: "JOINING"}, "3", 0, 2, true, "removenode", ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := &numbered{pattern: "127.0.0.%d", keep: 2, noDecommission: c.noDecommission}
			members := []admin.Member{normal, normal, c.last}
			for i := range members {
				members[i].HostID = hostNamed(n.name(i))
			}
			var verb atomic.Value
			verb.Store("")
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				now := members[:3-min(len(verb.Load().(string)), 1)]
				answer, known := map[string]any{
					"status": admin.Status{Members: now}, "info": admin.Info{ID: members[c.answers].HostID},
					"describecluster": admin.Cluster{Keyspaces: []admin.Replication{{Keyspace: "shop", Class: "SimpleStrategy", Options: map[string]string{"replication_factor": c.replicas}}}},
					"vitals":          admin.ClusterVitals{Nodes: []admin.NodeVitals{{HostID: members[0].HostID, Vitals: &operations.Vitals{DiskFree: c.free}}}},
				}[path.Base(r.URL.Path)]
				if !known && r.Method == http.MethodPost {
					verb.Store(path.Base(r.URL.Path))
				}
				json.NewEncoder(w).Encode(answer)
			}))
			defer s.Close()
			n.address = func(int) string { return s.Listener.Addr().String() }
			ctx, end := context.WithCancel(t.Context())
			defer end()
			err := n.shrink(ctx, endAtRetry(end))
			if verb.Load() != c.wantVerb || (err == nil) != (c.reason == "") || !strings.Contains(fmt.Sprint(err), c.reason) {
				t.Errorf("the verb %q was called, and the error is %v", verb.Load(), err)
			}
		})
	}
}

// TestBeforeRestart lets the pods restart unless the controller would stop a second replica.
func TestBeforeRestart(t *testing.T) {
	for ring, safe := range map[string]bool{"UUU": true, "UUD": true, "DUU": false, "UUDU": false, "DUD": true} {
		n := onePod(t, ring)
		n.keep, n.calm = 2, time.Millisecond
		if err := n.awaitCalm(t.Context(), io.Discard); (err == nil) != safe {
			t.Errorf("%s: %v", ring, err)
		}
	}
}

func TestShrinkKeepsTokenFromPlainPod(t *testing.T) {
	var got atomic.Bool
	pod := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password == "secret" {
			got.Store(true)
		}
	}))
	defer pod.Close()
	ctx := dialer.With(t.Context(), func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, pod.Listener.Addr().String())
	})
	n := &numbered{tokenFile: filepath.Join(t.TempDir(), "token"), address: func(int) string { return "pod:7199" }}
	if err := os.WriteFile(n.tokenFile, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := n.call(ctx, 0, admin.StatusVerb.Spec, admin.KeyspaceArguments{}, nil)
	if got.Load() || err == nil || !strings.Contains(err.Error(), "does not encrypt") {
		t.Errorf("the pod has the token: %t (%v)", got.Load(), err)
	}
}

// hostNamed returns the id of a node with a stable name.
func hostNamed(name string) string {
	mark := sha256.Sum256([]byte(name))
	return fmt.Sprintf("00000000-0000-4000-8000-%x", mark[:6])
}
