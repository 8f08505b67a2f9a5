package awskeys

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestProfileIsReadAgain changes a profile under a running command. TestCredentials in integration/encryption has the sources that call a service.
func TestProfileIsReadAgain(t *testing.T) {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	file := filepath.Join(t.TempDir(), "profiles")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CONFIG_FILE", file)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	synctest.Test(t, func(t *testing.T) {
		var s Source
		const keys = "[default]\naws_secret_access_key = s\naws_access_key_id = "
		for _, x := range []struct {
			profile string
			later   time.Duration
			want    string
		}{{keys + "first", 0, "first"}, {keys + "second", time.Second, "first"}, {"", rereadAfter, "first"}, {keys + "third", retryAfter, "third"}} {
			if err := os.WriteFile(file, []byte(x.profile), 0o600); err != nil {
				t.Fatal(err)
			}
			time.Sleep(x.later)
			if got, err := s.Keys(t.Context()); err != nil || got.AccessKeyID != x.want {
				t.Errorf("%+v: got %q, %v", x, got.AccessKeyID, err)
			}
		}
	})
}
