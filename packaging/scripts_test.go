package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// standIns replace the programs that change the system. The file "on" says that the service is enabled.
const standIns = `getent() { :; }; chown() { :; }; find() { :; }
systemctl() { case $1 in enable) touch on;; disable) rm -f on;; is-enabled) test -e on;; esac; }
`

// script runs a script of the packages below root.
func script(t *testing.T, root, name string, args ...string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("files", name))
	if err != nil {
		t.Fatal(err)
	}
	below := strings.NewReplacer(" /etc", " etc", ">/etc", ">etc", " /var", " var", " /run", " run").Replace(string(text))
	cmd := exec.Command("sh", append([]string{"-c", "mkdir -p run/systemd/system var/lib\n" + standIns + below, name}, args...)...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", name, err, out)
	}
}

// TestInstallAgain checks that the service is after remove and install what it was before.
func TestInstallAgain(t *testing.T) {
	root := t.TempDir()
	script(t, root, "deb/postinst", "configure")
	for _, enabled := range []bool{true, false} {
		script(t, root, "deb/prerm", "remove")
		script(t, root, "postrm", "remove")
		script(t, root, "deb/postinst", "configure", "0.1.0")
		if err := os.Remove(filepath.Join(root, "on")); (err == nil) != enabled {
			t.Errorf("enabled before: %v; now %v", enabled, err)
		}
	}
}

func TestSettingsOfCassandrasRPM(t *testing.T) {
	root := t.TempDir()
	if err := os.CopyFS(filepath.Join(root, "etc", "cassandra", "conf"), os.DirFS("files")); err != nil {
		t.Fatal(err)
	}
	script(t, root, "rpm/postinst", "1")
	if got, err := os.ReadFile(filepath.Join(root, "etc", "default", "cassandra")); string(got) != "CASSANDRA_CONF=/etc/cassandra/conf\n" {
		t.Errorf("%q, %v", got, err)
	}
}
