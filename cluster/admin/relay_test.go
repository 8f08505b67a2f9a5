package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// pipeTo is the Peers of a node "entry", whose only peer is the given server.
type pipeTo struct {
	target *Server
	down   bool
}

func (pipeTo) IsSelf(host string) bool { return host == "entry" }
func (p pipeTo) IsUp(string) bool      { return !p.down }
func (p pipeTo) DialAdmin(string) (net.Conn, error) {
	near, far := net.Pipe()
	p.target.ServePeer(netip.MustParseAddrPort("10.0.0.1:7000"), far)
	return lenient{near}, nil
}

// lenient takes writes after the other end has closed, as a socket does. A target that refuses a call does not wait for its body.
type lenient struct{ net.Conn }

func (c lenient) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if errors.Is(err, io.ErrClosedPipe) {
		return len(p), nil
	}
	return n, err
}

type recorder struct{ *httptest.ResponseRecorder }

func (recorder) SetWriteDeadline(time.Time) error { return nil }

// idleServer returns a server whose verbs do nothing, unless o.Extra has a handler.
func idleServer(t *testing.T, o Options) *Server {
	var idle []Handler
	for _, v := range Specs {
		idle = append(idle, Handler{v, func(context.Context, []byte) (any, error) { return Nothing{}, nil }})
	}
	o.Log, o.Extra = slog.New(slog.DiscardHandler), append(idle, o.Extra...)
	s := New(Parts{}, o)
	t.Cleanup(func() { _ = s.Close(context.Background()) })
	return s
}

// postLocally calls a server as a program on its machine, with credentials of the form USER:PASSWORD.
func postLocally(s *Server, path, body, credentials string, header ...string) recorder {
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7199"+path, strings.NewReader(body))
	r.RemoteAddr = "127.0.0.1:5555"
	r.Header.Set("Content-Type", "application/json")
	if user, password, ok := strings.Cut(credentials, ":"); ok {
		r.SetBasicAuth(user, password)
	}
	if len(header) == 2 {
		r.Header.Set(header[0], header[1])
	}
	w := recorder{httptest.NewRecorder()}
	s.ServeHTTP(w, r)
	return w
}

// TestRelayGivesNoMoreRights compares each relayed call with the same call on the machines of the two nodes.
func TestRelayGivesNoMoreRights(t *testing.T) {
	superuser := func(name string) func(context.Context, string, string, netip.Addr) error {
		return func(_ context.Context, role, password string, _ netip.Addr) error {
			if role != name || password != "right" {
				return errors.New("wrong")
			}
			return nil
		}
	}
	guards := map[string]Options{
		"nothing": {}, "token a": {Token: "a"}, "token b": {Token: "b"}, "logins": {Login: superuser("boss")},
		"other logins": {Login: superuser("chief")}, "both": {Token: "a", Login: superuser("boss")}, "TLS": {OnlyTLS: true},
	}
	for entryGuard, entryOptions := range guards {
		for targetGuard, targetOptions := range guards {
			for _, guarded := range []bool{false, true} {
				entryOptions.GuardedPeers, targetOptions.GuardedPeers = guarded, guarded
				target := idleServer(t, targetOptions)
				entryOptions.Peers = pipeTo{target: target}
				entry := idleServer(t, entryOptions)
				for _, credentials := range []string{"", "x:a", "x:b", "boss:right", "boss:wrong"} {
					for _, path := range []string{"/v1/info", "/v1/flush"} {
						admits := func(s *Server, credentials string) bool {
							return postLocally(s, path, "{}", credentials).Code == http.StatusOK
						}
						want := admits(entry, credentials) && (admits(target, "") || guarded && admits(target, credentials))
						got := postLocally(entry, "/nodes/target"+path, "{}", credentials, originHeader, `{"owner": true, "encrypted": true}`)
						if (got.Code == http.StatusOK) != want {
							t.Errorf("%s as %q, from %s to %s, guarded %t: %d %s", path, credentials, entryGuard, targetGuard, guarded, got.Code, got.Body)
						}
					}
				}
			}
		}
	}
}

// TestRelayTrustsOnlyGuardedPeers lets the owner of a node call a node with logins.
func TestRelayTrustsOnlyGuardedPeers(t *testing.T) {
	nobody := func(context.Context, string, string, netip.Addr) error { return errors.New("wrong") }
	for guarded, want := range map[bool]int{true: http.StatusOK, false: http.StatusForbidden} {
		entry := idleServer(t, Options{Login: nobody, Peers: pipeTo{target: idleServer(t, Options{Login: nobody, GuardedPeers: guarded})}})
		entry.desk = &desk{pass: "pass"}
		if got := postLocally(entry, "/nodes/target/v1/flush", "{}", "", PassHeader, "pass"); got.Code != want {
			t.Errorf("guarded %t: %d %s", guarded, got.Code, got.Body)
		}
	}
}

// TestWhatIsRelayed checks the list on the node that is called, and on a target whose peer has not checked it.
func TestWhatIsRelayed(t *testing.T) {
	target := idleServer(t, Options{})
	entry := idleServer(t, Options{Peers: pipeTo{target: target}})
	peer := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		return entry.opts.Peers.DialAdmin("target")
	}}}
	cases := map[string]bool{
		"/v1/compact {}": true, `/v1/compact {"user_defined":true}`: false, `/v1/compact {"user_defined":true}}`: false,
		`/v1/enableauditlog {"block":"false"}`: true, `/v1/enableauditlog {"archive_command":"x"}`: false,
		`/v1/enablefullquerylog {"log_dir":"x"}`: false, "/nodes/third/v1/flush {}": false, "/console/query {}": false,
		`/v1/import {"snapshot":"x"}`: true, `/v1/import {"snapshot":"x","directories":["y"]}`: false, `/v1/import {"refresh":true}`: false,
	}
	for name := range strings.FieldsSeq("drain stopdaemon disablebinary disablegossip scrub decommission move removenode assassinate") {
		cases["/v1/"+name+" {}"] = false
	}
	for request, want := range cases {
		path, body, _ := strings.Cut(request, " ")
		answer, err := peer.Post("http://peer"+path, "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		for _, code := range []int{answer.StatusCode, postLocally(entry, "/nodes/entry"+path, body, "").Code, postLocally(entry, "/nodes/target"+path, body, "").Code} {
			if code != map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[want] {
				t.Errorf("%s: %d", request, code)
			}
		}
	}
}

// TestRelayWaitsOnlyForLiveNodes relays a call that takes a day.
func TestRelayWaitsOnlyForLiveNodes(t *testing.T) {
	for down, want := range map[bool]string{false: "24h0m0s {}", true: `30s {"kind":"failed","error":"the node is down"}`} {
		synctest.Test(t, func(t *testing.T) {
			target := idleServer(t, Options{Extra: []Handler{Do(VerifyVerb, func(ctx context.Context, _ VerifyArguments) error {
				select {
				case <-ctx.Done():
				case <-time.After(24 * time.Hour):
				}
				return ctx.Err()
			})}})
			began := time.Now()
			answer := postLocally(idleServer(t, Options{Peers: pipeTo{target, down}}), "/nodes/target/v1/verify", "{}", "")
			if got := fmt.Sprint(time.Since(began), " ", answer.Body); strings.TrimSpace(got) != want {
				t.Errorf("%s, want %s", got, want)
			}
		})
	}
}
