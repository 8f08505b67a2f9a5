// Command branches measures how much of Cassandra the recorded scripts reach. It runs them against a Cassandra with JaCoCo's agent, and
// prints the share of reached branches in each package. Run it in the folder integration. It needs Java and Maven.
//
//	branches [-host address] [-again] [script.cql ...]
//
// Without arguments it runs all scripts that need neither nodetool nor Cassandra 6.0. It then fails if a share is below its goal, or if
// a place in reasons.txt has no unreached branch. That file has model-labelled reasons why a client of one node cannot reach a branch.
//
// Afterwards .cache/branches/open.txt lists the unreached branches without a reason, and .cache/branches/report has Cassandra's source
// with a mark on each line that has an unreached branch.
package main

import (
	"archive/zip"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/helenusdb/helenus/integration/oracle"
)

// settings lets one Cassandra run the scripts of all folders. So its answers may differ from the recorded ones, and are not compared.
const settings = `authenticator: PasswordAuthenticator
authorizer: CassandraAuthorizer
roles_validity: 0ms
permissions_validity: 0ms
credentials_validity: 0ms
materialized_views_enabled: true
user_defined_functions_enabled: true
sasi_indexes_enabled: true
dynamic_data_masking_enabled: true
drop_compact_storage_enabled: true`

func main() {
	host := flag.String("host", "127.0.8.6", "loopback address for Cassandra and the agent")
	again := flag.Bool("again", false, "run no scripts, and apply reasons.txt to the last measurement")
	flag.Parse()
	if err := report(*host, *again, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "branches:", err)
		os.Exit(1)
	}
}

// report prints the table. It checks the goals and the reasons only if all scripts count.
func report(host string, again bool, scripts []string) error {
	places, err := parsePlaces(reasons)
	if err != nil {
		return err
	}
	work, err := filepath.Abs("../.cache/branches")
	if err != nil {
		return err
	}
	if !again {
		if err := measure(host, work, scripts); err != nil {
			return err
		}
	}
	lines, err := readLines(work)
	if err != nil {
		return err
	}
	stale := excuse(lines, places)
	missed := printTable(os.Stdout, lines)
	if err := os.WriteFile(work+"/open.txt", []byte(listOpen(lines)), 0o644); err != nil {
		return err
	}
	if len(scripts) > 0 {
		return nil
	}
	return errors.Join(stale, missed)
}

// measure runs the scripts, and leaves JaCoCo's reports in the folder "work".
func measure(host, work string, scripts []string) error {
	if len(scripts) == 0 {
		for _, folder := range []string{"", "views", "userfunctions", "auth", "compact", "sasi", "masks"} {
			found, _ := filepath.Glob(filepath.Join("oracle/scripts", folder, "*.cql")) // the pattern is well-formed
			scripts = append(scripts, found...)
		}
	}
	if err := fetch(work); err != nil {
		return err
	}
	if err := trace(host, work, scripts); err != nil {
		return err
	}
	return jacoco(work, "report", work+"/reached.exec", "--classfiles", work+"/classes", "--sourcefiles", work+"/source",
		"--xml", work+"/report.xml", "--html", work+"/report")
}

// fetch fills a new folder with JaCoCo, and with Cassandra's classes and source.
func fetch(work string) error {
	if err := os.RemoveAll(work); err != nil {
		return err
	}
	for _, artifact := range []string{
		"org.jacoco:org.jacoco.agent:0.8.12:jar:runtime", "org.jacoco:org.jacoco.cli:0.8.12:jar:nodeps",
		"org.apache.cassandra:cassandra-all:5.0.6:jar", "org.apache.cassandra:cassandra-all:5.0.6:jar:sources",
	} {
		if err := run(exec.Command("mvn", "-q", "-B", "dependency:copy", "-Dartifact="+artifact, "-DoutputDirectory="+work, "-Dmdep.stripVersion")); err != nil {
			return err
		}
	}
	return errors.Join(unpack(work+"/cassandra-all.jar", work+"/classes"), unpack(work+"/cassandra-all-sources.jar", work+"/source"))
}

// unpack copies the files of the measured packages out of a jar. It leaves out the parser and the lexer, which are generated.
func unpack(jar, to string) error {
	archive, err := zip.OpenReader(jar)
	if err != nil {
		return err
	}
	defer archive.Close()
	for _, name := range measured() {
		folder := strings.ReplaceAll(prefix+name, ".", "/")
		files, _ := fs.Glob(archive, folder+"/*.*") // the pattern is well-formed
		if err := os.MkdirAll(filepath.Join(to, folder), 0o755); err != nil {
			return err
		}
		for _, file := range files {
			if strings.Contains(file, "/Cql") && (strings.Contains(file, "Parser") || strings.Contains(file, "Lexer")) {
				continue
			}
			content, err := fs.ReadFile(archive, file)
			if err != nil {
				return err
			}
			if err := os.WriteFile(filepath.Join(to, file), content, 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}

// trace runs the scripts against a new Cassandra, and saves what they have reached.
func trace(host, work string, scripts []string) (err error) {
	agent := fmt.Sprintf("-javaagent:%s/org.jacoco.agent-runtime.jar=output=tcpserver,address=%s,includes=%s,excludes=*.Cql*Parser*:*.Cql*Lexer*",
		work, host, prefix+strings.Join(measured(), ".*:"+prefix)+".*")
	cassandra := func(verb string) error {
		cmd := exec.Command("oracle/cassandra", verb)
		cmd.Env = append(os.Environ(), "JUDGE_HOST="+host, "JUDGE_YAML="+settings, "JUDGE_FLAGS="+agent)
		return run(cmd)
	}
	if err := cassandra("clean"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cassandra("stop")) }()
	if err := cassandra("start"); err != nil {
		return err
	}
	if err := awaitLogin(host); err != nil {
		return err
	}
	for _, file := range scripts {
		script, err := oracle.LoadScript(file)
		if err != nil {
			return err
		}
		client := oracle.NewRunner(host + ":9042")
		_, err = client.Run(script)
		client.Close()
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return jacoco(work, "dump", "--address", host, "--destfile", work+"/reached.exec")
}

// awaitLogin waits until Cassandra has created its superuser, which it does some time after it has opened its port.
func awaitLogin(host string) error {
	client := oracle.NewRunner(host + ":9042")
	defer client.Close()
	for end := time.Now().Add(time.Minute); ; time.Sleep(time.Second) {
		answer, err := client.Ask("SELECT key FROM system.local")
		if err == nil && strings.HasPrefix(answer[0], "rows") {
			return nil
		}
		if time.Now().After(end) {
			return errors.Join(fmt.Errorf("no login after a minute: %s", answer), err)
		}
	}
}

func jacoco(work string, args ...string) error {
	return run(exec.Command("java", append([]string{"-jar", work + "/org.jacoco.cli-nodeps.jar"}, args...)...))
}

// run runs a command. The error has its output.
func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
