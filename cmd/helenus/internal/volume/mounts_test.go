package volume

import (
	"strings"
	"testing"
)

// TestUnusedVolume has the kinds of mounts that the tests in packaging/check cannot make without an engine.
func TestUnusedVolume(t *testing.T) {
	line := func(source, at, kind string) string {
		return "9 8 8:1 " + source + " " + at + " rw - " + kind + " /dev/sda1 rw\n"
	}
	anonymous := line("/var/lib/docker/volumes/"+strings.Repeat("0f", 32)+"/_data", "/var/lib/cassandra", "ext4")
	named := line("/var/lib/docker/volumes/rows/_data", "/bitnami", "ext4")
	for text, want := range map[string]string{
		anonymous:         "",
		anonymous + named: "/bitnami",
		line("/io.containerd.grpc.v1.cri/containers/"+strings.Repeat("0f", 32)+"/volumes/a", "/var/lib/cassandra", "ext4") + named: "/bitnami",
		line("/", "/var/lib/cassandra", "tmpfs") + named:            "/bitnami",
		line("/srv", "/var/lib", "ext4") + named:                    "",
		anonymous + line("/srv", "/bitnami/cassandra/conf", "ext4"): "",
	} {
		if got := parseMounts(line("/", "/", "overlay") + text).unusedBeside("/var/lib/cassandra/data"); got != want {
			t.Errorf("the unused volume is %q, want %q, with:\n%s", got, want, text)
		}
	}
}
