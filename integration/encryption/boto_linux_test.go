//go:build outside

package encryption

import (
	"os/exec"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
)

// TestSameKeysAsBoto lists a bucket with each ordinary profile, first with boto3 and then with Helenus.
func TestSameKeysAsBoto(t *testing.T) {
	start.Isolated(t, func(t *testing.T) {
		s := newSite(t)
		c := s.newCloud()
		c.lasting.Store(true)
		for _, x := range ordinaryProfiles {
			ours, err := start.Command("backup", "list", "s3://bucket")
			s.must(err)
			var keys []string
			for _, cmd := range []*exec.Cmd{exec.Command("python3", "-c", "import boto3; boto3.client('s3').list_objects_v2(Bucket='bucket')"), ours} {
				cmd.Env = c.environment("AWS_DEFAULT_REGION=here " + x.variables) // boto3 does not read AWS_REGION
				if out, err := s.run(cmd); err != nil {
					t.Errorf("%s: %v: %s", x.variables, err, out)
				}
				keys = append(keys, c.takeCallers())
			}
			if t.Logf("%s: %q", x.variables, keys); keys[0] == "" || keys[0] != keys[1] {
				t.Error("the keys differ")
			}
		}
	})
}
