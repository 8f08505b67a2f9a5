package management

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// node is the first of three members. Each verb ends with the next error of verbs.
type node struct {
	verbs chan error
	mu    sync.Mutex
	mode  string
	down  int // the number of members that are down, from the last on
	calls int

	streamedOut atomic.Bool
}

func (n *node) set(mode string, down int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mode, n.down = mode, down
}

func (n *node) View() report.View {
	n.mu.Lock()
	defer n.mu.Unlock()
	v := report.View{Mode: n.mode, StreamedOut: n.streamedOut.Load(), Members: map[*ring.Node]report.Member{}}
	var all []*ring.Node
	for i := range byte(3) {
		at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1 + i}), 7000)
		x := &ring.Node{ID: schema.UUID{i}, Internode: at, Native: at, DC: "dc", Rack: "rack", Tokens: []token.Token{token.Murmur3{}.Token([]byte{i})}}
		all, v.Members[x] = append(all, x), report.Member{Shown: x, Self: i == 0, Up: int(i) < 3-n.down, State: "NORMAL", Load: operations.UnknownLoad}
	}
	v.Topology = ring.New(all)
	return v
}

func (n *node) Ready() error {
	if n.View().Mode != "NORMAL" {
		return errors.New("it serves no clients")
	}
	return nil
}

func (*node) Healthy() error { return nil }

func (n *node) Call(context.Context, *admin.Spec, any) error {
	n.mu.Lock()
	n.calls++
	n.mu.Unlock()
	return <-n.verbs
}

func (*node) PutRole(context.Context, string, string, bool, bool) error {
	return errors.New("no replica")
}

// pod is a server with its marks and its log.
type pod struct {
	*Server
	t   *testing.T
	log strings.Builder
}

func startPod(t *testing.T, dir string) *pod {
	p := &pod{t: t}
	var err error
	if p.Server, err = New(Options{
		StartMark: filepath.Join(dir, "start"), LeaveMark: filepath.Join(dir, "leave"), HandOverMark: filepath.Join(dir, "done"),
		Log: slog.New(slog.NewTextHandler(&p.log, nil)),
	}); err != nil {
		t.Fatal(err)
	}
	return p
}

// expect makes a call, "METHOD PATH [BODY]", and returns the answer.
func (p *pod) expect(status int, call string) string {
	p.t.Helper()
	parts := append(strings.SplitN(call, " ", 3), "")
	w := httptest.NewRecorder()
	p.http.Handler.ServeHTTP(w, httptest.NewRequest(parts[0], "/api/"+parts[1], strings.NewReader(parts[2])))
	if w.Code != status {
		p.t.Errorf("%s: %d %s, want %d", call, w.Code, w.Body, status)
	}
	return w.Body.String()
}

func TestStart(t *testing.T) {
	dir := t.TempDir()
	p := startPod(t, dir)
	p.expect(200, "GET v0/probes/liveness")
	p.expect(500, "GET v0/probes/readiness")
	p.expect(500, "GET v0/metadata/endpoints")
	p.expect(200, "POST v0/ops/node/drain")
	p.expect(400, "POST v0/lifecycle/start?replace_ip=here")
	p.expect(201, "POST v0/lifecycle/start?replace_ip=10.0.0.1")
	p.expect(202, "POST v0/lifecycle/start")
	for _, x := range []*pod{p, startPod(t, dir)} { // the second has crashed
		if len(x.Orders()) != 1 || <-x.Orders() != "10.0.0.1" {
			t.Error("the order to start is missing")
		}
	}
}

// TestLeave checks that the call succeeds only when the node has left, however it fails or is repeated before.
func TestLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const leave = "POST v1/ops/node/decommission?force=true"
		dir, n := t.TempDir(), &node{verbs: make(chan error, 1), mode: "NORMAL"}
		p := startPod(t, dir)
		if p.Removed() {
			t.Error("a node that somebody else has removed passes for one that has left")
		}
		p.expect(500, leave)
		p.Watch(n)
		n.verbs <- errors.New("no majority")
		p.expect(500, leave)
		n.set("LEAVING", 0)
		p.expect(500, leave)
		p.expect(500, leave)
		p.expect(200, "GET v0/probes/readiness")
		if n.View(); n.calls != 2 {
			t.Errorf("%d calls of the verb, want one that failed and one that goes on", n.calls)
		}
		n.streamedOut.Store(true)
		p.expect(500, leave)
		killed := startPod(t, dir)
		killed.Removed()
		killed.expect(200, leave)

		n.set("DECOMMISSIONED", 0)
		n.verbs <- nil
		synctest.Wait()
		p.expect(200, leave)

		p = startPod(t, dir)
		p.expect(500, leave)
		if len(p.Orders()) != 1 || !p.Removed() {
			t.Error("a restart has forgotten the order to leave")
		}
		p.expect(200, "GET v0/probes/readiness")
		if state := p.expect(200, "GET v0/ops/executor/job?job_id="+p.expect(200, leave)); !strings.Contains(state, "COMPLETED") {
			t.Error(state)
		}
	})
}

// TestRemovalKeepsVolume lets a removal overtake the decommission. The operator would delete the volume after a call that succeeds.
func TestRemovalKeepsVolume(t *testing.T) {
	const leave = "POST v1/ops/node/decommission?force=true"
	dir := t.TempDir()
	p := startPod(t, dir)
	p.Watch(&node{mode: "DECOMMISSIONED"})
	p.expect(500, leave)

	p = startPod(t, dir)
	p.Removed()
	if advice := p.expect(500, leave); !strings.Contains(advice, "sstable load") || !strings.Contains(advice, p.opts.HandOverMark) {
		t.Error(advice)
	}
	p.expect(200, "GET v0/probes/readiness")
	if err := createMark(p.opts.HandOverMark); err != nil {
		t.Fatal(err)
	}
	p.expect(200, leave)
}

func TestJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, n := startPod(t, t.TempDir()), &node{verbs: make(chan error), mode: "NORMAL"}
		p.Watch(n)
		p.expect(404, "GET v0/ops/executor/job?job_id=1")
		p.expect(400, `POST v1/ops/keyspace/cleanup {"jobs": "many"}`)
		for want, end := range map[string]error{"COMPLETED": nil, "ERROR": errors.New("no room")} {
			job := "GET v0/ops/executor/job?job_id=" + p.expect(200, `POST v1/ops/keyspace/cleanup {"jobs": "-1", "keyspace_name": "a"}`)
			before := p.expect(200, job)
			n.verbs <- end
			synctest.Wait()
			if after := p.expect(200, job); !strings.Contains(before, "WAITING") || !strings.Contains(after, want) {
				t.Errorf("%s, then %s, want %s", before, after, want)
			}
		}
	})
}

func TestRing(t *testing.T) {
	p, n := startPod(t, t.TempDir()), new(node)
	p.Watch(n)
	const probe = "GET v0/probes/cluster?consistency_level=LOCAL_QUORUM&rf_per_dc="
	for down, want := range [][2]int{{200, 200}, {500, 200}, {500, 500}} {
		n.set("NORMAL", down)
		p.expect(want[0], probe+"1")
		p.expect(want[1], probe+"3")
		if list := p.expect(200, "GET v0/metadata/endpoints"); strings.Count(list, `"LOAD":"0"`) != 3 || strings.Count(list, `"IS_ALIVE":"false"`) != down {
			t.Errorf("with %d nodes down: %s", down, list)
		}
	}
	p.expect(400, probe+"0")
}

func TestNoPasswordInLog(t *testing.T) {
	p := startPod(t, t.TempDir())
	p.Watch(new(node))
	p.expect(500, "POST v0/ops/auth/role?username=ann&password=s3cret")
	p.expect(400, "POST v0/ops/auth/role?username=ann&password=s3cret&can_login=s3cret")
	if log := p.log.String(); !strings.Contains(log, "no replica") || strings.Contains(log, "s3cret") {
		t.Error(log)
	}
}

func TestClientCertificates(t *testing.T) {
	const files = "../../../../cql/certs/testdata/"
	s := httptest.NewUnstartedServer(startPod(t, t.TempDir()).http.Handler)
	var err error
	if s.TLS, err = TLS(files+"ca.pem", files+"app.pem", files+"app.pem"); err != nil {
		t.Fatal(err)
	}
	s.StartTLS()
	defer s.Close()
	for name, admitted := range map[string]bool{"app.pem": true, "stranger.pem": false, "": false} {
		own, _ := tls.LoadX509KeyPair(files+name, files+name)
		c := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{
			InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil },
		}}}
		answer, err := c.Get(s.URL + "/api/v0/probes/liveness")
		if err == nil {
			answer.Body.Close()
		}
		if (err == nil) != admitted {
			t.Errorf("with the certificate %q: %v", name, err)
		}
	}
}
