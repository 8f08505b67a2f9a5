package image

import (
	"cmp"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestImageEnvironment checks the image's defaults, and those that the volumes of other images bring.
func TestImageEnvironment(t *testing.T) {
	for _, v := range []struct{ name, files, given, want string }{
		{"official", "", "CASSANDRA_LISTEN_ADDRESS= HELENUS_INSECURE=false",
			"CASSANDRA_RPC_ADDRESS=0.0.0.0 CASSANDRA_LISTEN_ADDRESS= HELENUS_INSECURE=false HELENUS_INIT_DIR=/docker-entrypoint-initdb.d CASSANDRA_DATA_DIR="},
		{"Bitnami", "bitnami/x", "CASSANDRA_HOST=localhost",
			"CASSANDRA_DATA_DIR=/bitnami/cassandra/data CASSANDRA_AUTHENTICATOR=PasswordAuthenticator CASSANDRA_LISTEN_ADDRESS=auto"},
		{"Bitnami with a file", "bitnami/cassandra/conf/cassandra.yaml", "", "CASSANDRA_CONF=/bitnami/cassandra/conf CASSANDRA_AUTHENTICATOR="},
		{"the tutorial", "cassandra_data/x", "CASSANDRA_DC=a", "CASSANDRA_DATA_DIR=/cassandra_data CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch"},
		{"a user's entry point", "bitnami/x", EntryVariable + "=", "CASSANDRA_DATA_DIR= HELENUS_INSECURE=true CASSANDRA_LISTEN_ADDRESS= HELENUS_INIT_DIR="},
		{"the tag -cassandra", "bitnami/x", "TEST_IN_IMAGE=cassandra", "CASSANDRA_RPC_ADDRESS=0.0.0.0 CASSANDRA_DATA_DIR= HELENUS_INIT_DIR="},
		{"the tag -bitnami", "", "TEST_IN_IMAGE=bitnami", "CASSANDRA_DATA_DIR=/bitnami/cassandra/data CASSANDRA_LISTEN_ADDRESS=auto"},
		{"the tag -bitnami with a file", "bitnami/cassandra/conf/cassandra.yaml", "TEST_IN_IMAGE=bitnami", "CASSANDRA_LISTEN_ADDRESS="},
		{"clutter is no data", "cassandra_data/x var/lib/cassandra/data/.gitkeep", "CASSANDRA_DC=a", "CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch"},
		{"data from before", "cassandra_data/x var/lib/cassandra/data/manifest.journal", "CASSANDRA_DC=a", "CASSANDRA_ENDPOINT_SNITCH="},
	} {
		t.Run(v.name, func(t *testing.T) {
			root := t.TempDir()
			t.Setenv(EntryVariable, "yes")
			for file := range strings.FieldsSeq(v.files) {
				if err := os.MkdirAll(filepath.Join(root, file), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			for kv := range strings.FieldsSeq(v.given) {
				name, value, _ := strings.Cut(kv, "=")
				t.Setenv(name, value)
			}
			set := cmp.Or(Kind(os.Getenv("TEST_IN_IMAGE")), Small).Environment(root, slog.New(slog.DiscardHandler))
			for kv := range strings.FieldsSeq(v.want) {
				name, want, _ := strings.Cut(kv, "=")
				got, changed := set[name]
				if !changed {
					got = os.Getenv(name)
				}
				if got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
		})
	}
}
