package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/integration/start"
)

// ccmPackages are ccm, and what it needs but does not name.
var ccmPackages = []string{"ccm==3.1.5", "setuptools<81"}

// withCCM runs f while the command ccm makes clusters of Helenus, in this process and its children. They use 127.0.0.1
// and up. It removes the last cluster at the end.
func withCCM(f func() error) error {
	tools := filepath.Join(start.Root(), ".cache", "suites", "ccm")
	if _, err := os.Stat(filepath.Join(tools, "bin", "ccm")); err != nil {
		if err := errors.Join(do("python3", "-m", "venv", tools), do(filepath.Join(tools, "bin", "pip"), append([]string{"install", "-q"}, ccmPackages...)...)); err != nil {
			return err
		}
	}
	program, err := start.Binary()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "helenus-ccm-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	home := filepath.Join(dir, "repository", "5.0.6") // where ccm create -v looks before it downloads
	tls, err := certs.FromSecret(rand.Text())
	err = errors.Join(err, do(program, "ccm-home", home), os.Mkdir(filepath.Join(dir, "ssl"), 0o700),
		os.WriteFile(filepath.Join(dir, "ssl", "keystore.jks"), []byte(tls.Keystore), 0o600),
		os.WriteFile(filepath.Join(dir, "ssl", "cassandra.crt"), []byte(tls.Truststore), 0o600))
	for name, value := range map[string]string{
		"PATH":           strings.Join([]string{filepath.Join(tools, "bin"), os.Getenv("PATH"), filepath.Join(home, "no-java", "bin")}, string(os.PathListSeparator)),
		"CCM_CONFIG_DIR": dir, "CCM_PATH": dir, "CCM_VERSION": "5.0.6", "PAGER": "cat", // for ccm showlog
	} {
		err = errors.Join(err, os.Setenv(name, value))
	}
	if err != nil {
		return err
	}
	defer removeCluster()
	return f()
}

// removeCluster ends the nodes that tests have left behind.
func removeCluster() { _ = do("ccm", "remove") } // it fails if there is no cluster

// do runs a program. An error includes its output.
func do(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", filepath.Base(name), strings.Join(args, " "), err, out)
	}
	return nil
}

// onCCM runs gocql's tests that have the build tag ccm. It sets up the cluster as gocql's Makefile does.
func (g gocqlSuite) onCCM(string) (results map[string]test, err error) {
	err = withCCM(func() error {
		if err := errors.Join(do("ccm", "create", "gocql_integration_test", "-v", "5.0.6", "-n", "3", "-d", "--vnodes", "--jvm_arg=-Xmx256m -XX:NewSize=100m"),
			do("ccm", "updateconf", "concurrent_reads: 2", "write_request_timeout_in_ms: 5000", "materialized_views_enabled: true"),
			do("ccm", "start", "--wait-for-binary-proto", "--verbose")); err != nil {
			return err
		}
		g.tags, g.nodes = "ccm", 3
		if results, err = g.run("127.0.0.1,127.0.0.2,127.0.0.3"); err != nil {
			return err
		}
		own := exec.Command("go", "test", "-v", "-count=1", "-mod=mod", "-tags", "ccm", "./internal/ccm")
		own.Dir = g.dir()
		r := &goReader{results: results}
		follow(own, r.line)
		r.end()
		return nil
	})
	return results, err
}

// runOnCCM runs the suites that start their own clusters, and reports whether each failure has a known cause.
func runOnCCM(only string) (good bool, err error) {
	text, err := os.ReadFile(filepath.Join(start.Root(), "integration", "suites", "baseline", "causes.txt"))
	if err != nil {
		return false, err
	}
	good = true
	for _, s := range []suite{{name: "gocql2", run: gocql2.onCCM}, {name: "node", run: node}} {
		if only != "" && !slices.Contains(strings.Split(only, ","), s.name) {
			continue
		}
		got, err := s.run("")
		if err != nil {
			return false, fmt.Errorf("%s: %w", s.name, err)
		}
		count := map[string]int{}
		for _, name := range slices.Sorted(maps.Keys(got)) {
			t := got[name]
			if count[t.state]++; t.state == "FAIL" {
				cause := causeOf(name, string(text))
				fmt.Printf("%s: FAIL %s: %s\n    %s\n", s.name, name, t.reason, cmp.Or(cause, "THE CAUSE IS NOT KNOWN"))
				good = good && cause != ""
			}
		}
		fmt.Printf("%s: %d pass, %d fail, %d skip themselves\n", s.name, count["PASS"], count["FAIL"], count["SKIP"])
		good = good && count["PASS"] > 0
	}
	return good, nil
}

// causeOf returns why a test fails, or "". Each paragraph of causes has a cause, and then parts of the names of tests.
func causeOf(name, causes string) string {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(causes), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		if slices.ContainsFunc(lines[1:], func(part string) bool { return strings.Contains(name, part) }) {
			return lines[0]
		}
	}
	return ""
}
