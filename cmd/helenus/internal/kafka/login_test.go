package kafka

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/sinks"
)

// greeter returns a function that gives the first message of a login, or its error. It connects to no broker.
func greeter(t *testing.T, s *sinks.Settings) func() string {
	s.Brokers = []string{"b-1.test.kafka.eu-west-1.amazonaws.com:9098"}
	matches(t, s.Check(), "<nil>")
	files, err := s.Open()
	matches(t, err, "<nil>")
	mechanism, err := login(t.Context(), s, files)
	matches(t, err, "<nil>")
	return func() string {
		_, message, err := mechanism.Authenticate(t.Context(), s.Brokers[0])
		return fmt.Sprint(string(message), err)
	}
}

func TestLoginsFollowTheirFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	put := func(secret string) { matches(t, os.WriteFile(file, []byte(secret), 0o600), "<nil>") }
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, secret, _ := r.BasicAuth()
		secret = cmp.Or(secret, r.FormValue("client_secret"))
		if seconds := map[string]int{"brief": -1, "lasting": 36000}[secret]; seconds == 0 || r.FormValue("grant_type") != "client_credentials" {
			http.Error(w, secret+" is\nunknown", http.StatusUnauthorized)
		} else {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"access_token": "%s-%s", "expires_in": %d}`, secret, r.FormValue("scope"), seconds)
		}
	}))
	defer service.Close()
	put("first")
	password := greeter(t, &sinks.Settings{SASL: sinks.Plain, Username: "ann", PasswordFile: file})
	token := greeter(t, &sinks.Settings{
		SASL: sinks.OAuth, TokenURL: service.URL, ClientID: "ann", ClientSecretFile: file, Scope: "kafka", Extensions: map[string]string{"pool": "p"},
	})
	for _, step := range [][2]string{
		{"brief", "Bearer brief-kafka\x01pool=p"}, {"wrong", `the client ann from http.*: 401 Unauthorized: \*\*\* is unknown$`},
		{"lasting", "Bearer lasting"}, {"brief", "Bearer lasting"},
	} {
		put(step[0])
		matches(t, password(), "ann\x00"+step[0])
		matches(t, token(), step[1])
	}
}

func TestLoginAtAmazon(t *testing.T) {
	for name, value := range map[string]string{"ACCESS_KEY_ID": "id", "SECRET_ACCESS_KEY": "key", "SESSION_TOKEN": "session", "EC2_METADATA_DISABLED": "true"} {
		t.Setenv("AWS_"+name, value)
	}
	matches(t, greeter(t, &sinks.Settings{SASL: sinks.IAM})(), `"id/\d+/eu-west-1/kafka-cluster/aws4_request".*"x-amz-security-token":"session"`)
}
