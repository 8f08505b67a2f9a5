package admin

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// TestWithoutCredentials calls every route and verb as another user of the machine.
func TestWithoutCredentials(t *testing.T) {
	login := func(_ context.Context, role, password string, _ netip.Addr) error {
		if role != "boss" || password != "right" {
			return errors.New("wrong")
		}
		return nil
	}
	all := slices.Collect(maps.Keys(routes))
	var extra []Handler
	for _, v := range Specs {
		all, extra = append(all, "POST /v1/"+v.Name), append(extra, Handler{Spec: v})
	}
	for _, token := range []string{"", "0123456789abcdef"} {
		s := New(newFake(), Options{Token: token, Login: login, Log: slog.New(slog.DiscardHandler), Extra: extra})
		for _, request := range all {
			method, path, _ := strings.Cut(request, " ")
			r := httptest.NewRequest(method, "http://127.0.0.1:7199"+path, nil)
			r.RemoteAddr = "127.0.0.1:5555"
			name := strings.TrimPrefix(path, "/v1/")
			open := token == "" && (slices.Contains(monitorPaths, path) || slices.Contains(withoutLogin, name))
			if open && name != path && s.verbs[name].traits&logged != 0 {
				t.Errorf("%s changes the node and is open", name)
			}
			for _, password := range []string{"", "wrong", "right"} {
				if password != "" {
					r.SetBasicAuth("boss", password)
				}
				if _, _, err := s.admit(r, s.originOf(r)); (err == nil) != (open || password == "right") {
					t.Errorf("%s, token %q, password %q: %v", request, token, password, err)
				}
			}
			if r.Header.Del("Authorization"); !open {
				w := httptest.NewRecorder()
				if s.ServeHTTP(w, r); w.Code != http.StatusUnauthorized {
					t.Errorf("%s, token %q: %d", request, token, w.Code)
				}
			}
		}
	}
}

// TestRemoteCallers checks who may call from another machine, if the endpoint has no token. The requests use no network.
func TestRemoteCallers(t *testing.T) {
	login := func(_ context.Context, role, _ string, _ netip.Addr) error {
		if role != "boss" {
			return errors.New("wrong")
		}
		return nil
	}
	for want, o := range map[string]Options{
		"":                   {Login: login},
		"nobody keeper boss": {Guests: Guests{Remote: func(string, string) bool { return true }}},
		"keeper":             {Guests: Guests{Remote: func(user, _ string) bool { return user == "keeper" }}},
		"boss":               {Guests: Guests{Remote: func(string, string) bool { return false }}, Login: login},
	} {
		o.Log = slog.New(slog.DiscardHandler)
		s := New(newFake(), o)
		var admitted []string
		for _, user := range []string{"nobody", "keeper", "boss"} {
			r := httptest.NewRequest(http.MethodPost, "http://db:7199/v1/status", nil)
			if user != "nobody" {
				r.SetBasicAuth(user, "password")
			}
			if _, _, err := s.admit(r, s.originOf(r)); err == nil {
				admitted = append(admitted, user)
			}
			r.Header.Set("Origin", "http://db:7199")
			if _, _, err := s.admit(r, s.originOf(r)); err == nil {
				t.Errorf("a web page is admitted as %s", user)
			}
		}
		if got := strings.Join(admitted, " "); got != want {
			t.Errorf("%q are admitted, want %q", got, want)
		}
	}
}

// withoutLogin lists the verbs that any local user may call. A verb that is declared harmless must stand here too.
var withoutLogin = strings.Fields(`version info status ring describering describecluster gossipinfo failuredetector getendpoints getseeds netstats tpstats gcstats
	proxyhistograms tablestats tablehistograms compactionstats compactionhistory listsnapshots datapaths statusgossip statusbinary statushandoff
	statusautocompaction listpendinghints viewbuildstatus cdcstatus repairsummary repairprogress repairs autorepairstatus getsetting gettimeout
	getlogginglevels getmaxhintwindow getcompactionthroughput getconcurrentcompactors getcompactionthreshold getstreamthroughput
	getguardrailsconfig gettraceprobability vitals nodegroups`)
