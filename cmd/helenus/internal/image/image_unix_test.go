//go:build unix

package image

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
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
		`exit 3`: "cassandra-env.sh: exit status 3",
	} {
		got, err := JVMOptions(t.Context(), folder(t, "jvm-server.options", "#-Doff\n-Db\r\n", EnvScript, script))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) || strings.Contains(got, "said") {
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

func TestRemoteAdmin(t *testing.T) {
	dir := folder(t, "logins", "# a comment\nkeeper sesame\nmonitorRole sesame\nreader sesame\n", "access", "keeper readwrite\nreader readonly\n")
	file := " password.file=" + dir + "/logins"
	for _, v := range []struct {
		kind              Kind
		local, properties string
		logins            bool
		want              string
	}{
		{Official, "", "authenticate=false", false, "closed"},
		{Small, "no", "authenticate=false", false, "closed"},
		{Official, "no", "authenticate=false", false, "nobody keeper monitorRole reader"},
		{Bitnami, "no", "authenticate=false", true, ""},
		{Official, "", "port=7199 ssl=false authenticate=false", false, "nobody keeper monitorRole reader"},
		{Official, "", "port=7199 authenticate=false", false, "closed"},
		{Official, "no", "authenticate=false authenticate=true" + file, false, "keeper reader"},
		{Official, "no", "access.file=" + dir + "/access" + file, false, "keeper"},
		{Official, "no", file + ".missing", false, "closed"},
	} {
		t.Setenv("LOCAL_JMX", v.local)
		var properties, admitted []string
		for p := range strings.FieldsSeq(v.properties) {
			properties = append(properties, "com.sun.management.jmxremote."+p)
		}
		cfg := config.Default()
		if v.logins {
			cfg.Authenticator = "PasswordAuthenticator"
		}
		admits, _ := v.kind.RemoteAdmin(properties, cfg)
		for _, user := range []string{"nobody", "keeper", "monitorRole", "reader"} {
			if admits == nil {
				admitted = []string{"closed"}
			} else if admits(user, "sesame") {
				admitted = append(admitted, user)
			}
		}
		if got := strings.Join(admitted, " "); got != v.want || admits != nil && admits("keeper", "wrong") != admits("", "") {
			t.Errorf("%+v admits %q, or a wrong password", v, got)
		}
	}
}
