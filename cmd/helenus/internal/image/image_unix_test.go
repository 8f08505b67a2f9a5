//go:build unix

package image

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// folder returns a new folder with files, whose names and texts alternate.
func folder(t *testing.T, files ...string) string {
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		if err := os.WriteFile(filepath.Join(dir, files[i]), []byte(files[i+1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestJVMOptions(t *testing.T) {
	t.Setenv("JVM_OPTS", "-Da")
	t.Setenv("JVM_EXTRA_OPTS", "-Dz")
	for script, want := range map[string]string{
		`echo -Dsaid; n=1; JVM_OPTS="$JVM_OPTS -Dc=$n"`:       "-Da -Db -Dc=1 -Dz",
		`false && JVM_OPTS="$JVM_OPTS -Dc"`:                   "-Da -Db -Dz",
		`JVM_OPTS="$JVM_OPTS -javaagent:/lib/jamm-0.4.0.jar"`: "jamm-0.4.0.jar -Dz",
		`JVM_OPTS="$JVM_OPTS -javaagent:/exporter.jar"`:       "exporter.jar needs a JVM",
		`JVM_OPTS="$JVM_OPTS $JVM_EXTRA_OPTS -Dlast"`:         "-Da -Db -Dz -Dlast.",
		`exit 3`: "cassandra-env.sh: exit status 3",
	} {
		got, err := JVMOptions(t.Context(), folder(t, "jvm-server.options", "#-Doff\n-Db\r\n", EnvScript, script))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got+".", want) || strings.Contains(got, "said") {
			t.Errorf("%s gives %q, want %q", script, got, want)
		}
	}
}

func TestLinkSettings(t *testing.T) {
	conf, mounted := folder(t, "a", "own", "b", "own", "d", "shipped"), folder(t, "a", "mounted")
	defaults := folder(t, "a", "default", "b", "default", "c", "default", "d", "default")
	expect := func(mounted, a string) {
		t.Helper()
		if err := linkSettings(conf, mounted, defaults, folder(t, "a", "mounted", "d", "shipped")); err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]string{"a": a, "a.replaced": "own", "b": "own", "c": "default", "d": "default"} {
			if got, err := os.ReadFile(filepath.Join(conf, name)); string(got) != want {
				t.Errorf("%s has %q, want %q: %v", name, got, want, err)
			}
		}
	}
	expect(mounted, "mounted")
	expect(conf, "mounted")
	if err := os.RemoveAll(mounted); err != nil {
		t.Fatal(err)
	}
	expect(mounted, "default")
}
