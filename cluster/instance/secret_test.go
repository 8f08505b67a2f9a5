package instance_test

import (
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestNoPasswordInTraces sends statements with mistakes, whose errors quote them.
func TestNoPasswordInTraces(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins)
		root := s.Login("cassandra")
		s.Tool(0, "settraceprobability 1")
		mistakes := []string{"WITH PASSWORD 'S3cret'", "WITH PASSWORD = 'S3cret' LOGIN = true", "WITH PASWORD = 'S3cret'", "WITH PASSWORD = S3cret"}
		for _, rest := range mistakes {
			if _, err := root.Query("CREATE ROLE boss " + rest); err == nil {
				t.Errorf("%s is accepted", rest)
			}
		}
		s.Tool(0, "settraceprobability 0")
		var traces string
		harness.Await(t, "the traces", func() bool {
			traces = fmt.Sprintf("%s %s", s.Run(root, "SELECT * FROM system_traces.events").Rows, s.Run(root, "SELECT * FROM system_traces.sessions").Rows)
			return strings.Count(traces, "Request failed") == len(mistakes)
		})
		if strings.Contains(traces, "S3cret") {
			t.Errorf("%q", traces)
		}
	})
}

// TestAdminLogins uses a token, so that this process is a stranger.
func TestAdminLogins(t *testing.T) {
	t.Parallel()
	token := filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(token, []byte("0123456789abcdef"), 0o600))
	cfg := config.Default()
	cfg.Authenticator, cfg.NativePort = "PasswordAuthenticator", 0
	budget, err := instance.Share(cfg, 1)
	check(t, err)
	n, err := instance.Launch(t.Context(), cfg, &instance.Options{Memory: true, AdminTokenFile: token}, &budget, slog.New(slog.DiscardHandler))
	check(t, err)
	defer n.Close()
	check(t, n.Accept())
	root, err := client.Dial(t.Context(), n.Address().String(), client.Options{User: "cassandra", Password: "cassandra"})
	check(t, err)
	defer root.Close()
	_, err = root.Query(createAlice)
	check(t, err)
	_, port, _ := strings.Cut(n.AdminAddress(), ":")
	for login, want := range map[string]string{
		"": "requires its token", "-pw 0123456789abcdef": "", "-pw 0123456789abcdeX": "was not sent", "-u cassandra -pw cassandra": "",
		"-u cassandra -pw wrong": "incorrect", "-u alice -pw alice": "alice is not a superuser",
	} {
		var out strings.Builder
		code := nodetool.Run(t.Context(), strings.Fields(login+" -p "+port+" flush"), &out, &out)
		if (code == 0) != (want == "") || !strings.Contains(out.String(), want) {
			t.Errorf("%q: %d, %s", login, code, &out)
		}
	}
}

func TestAdminTLS(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		files := newStores(t)
		s := startSite(t, 1, files.block("admin", "enabled: true"))
		ours, theirs := filepath.Join(t.TempDir(), "ours.pem"), filepath.Join(t.TempDir(), "theirs.pem")
		check(t, os.WriteFile(ours, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: files.ca.Leaf.Raw}), 0o600))
		check(t, os.WriteFile(theirs, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: issue(t, "ca", nil).Leaf.Raw}), 0o600))
		s.Tool(0, "flush")
		s.Tool(0, "--tls-ca "+ours+" flush")
		out, _ := s.TryTool(0, "--tls-ca "+theirs+" flush")
		contains(t, out, "unknown authority")
		s.Tool(0, "--tls-any-host --tls-ca "+ours+" flush")
		out, _ = s.TryTool(0, "--tls-any-host --tls-ca "+theirs+" flush")
		contains(t, out, "unknown authority")
		for path, want := range map[string]int{"/v1/": http.StatusUpgradeRequired, "/health": http.StatusOK} {
			answer, err := harness.HTTP(s.T).Get(fmt.Sprintf("http://%s:%d%s", s.Nodes[0].Host(), s.Nodes[0].AdminPort(), path))
			check(t, err)
			if check(t, answer.Body.Close()); answer.StatusCode != want {
				t.Errorf("%s without TLS: %s", path, answer.Status)
			}
		}
		if out, code := startSite(t, 1, "").TryTool(0, "--ssl flush"); code == 0 {
			t.Errorf("--ssl takes a node without TLS: %s", out)
		}
	})
}
