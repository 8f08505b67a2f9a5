// Package guardtest checks that whole nodes stay as protected as their operator has asked, whichever settings a start lacks, and that
// the advice of nodetool checkup makes them safe. Its operator also replaces and restores nodes that have views.
package guardtest

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/dialer"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// stockLines are lines of Cassandra's own cassandra.yaml.
const stockLines = "authenticator: AllowAllAuthenticator\nauthorizer: AllowAllAuthorizer\n"

// settings are what one start is given. A start without text in "file" has no file.
type settings struct {
	file      string
	variables map[string]string
	// change, unless nil, has the last word.
	change func(*config.Config, *instance.Options)
}

// variables takes names and values in turn.
func variables(pairs ...string) settings {
	s := settings{variables: map[string]string{}}
	for pair := range slices.Chunk(pairs, 2) {
		s.variables[pair[0]] = pair[1]
	}
	return s
}

// machine runs a node in a bubble. It keeps its disk and the path of its settings file between starts.
type machine struct {
	t          *testing.T
	host, conf string
	disk       *vfs.Mem
	dial       dialer.Func
	run        *localring.Process
	log        site.Log
	// watch, unless nil, wraps the log handler of each start.
	watch func(*localring.Process, slog.Handler) slog.Handler
}

func newMachine(t *testing.T, number int) *machine {
	m := &machine{t: t, host: localring.Host(number), conf: filepath.Join(t.TempDir(), "cassandra.yaml"), disk: vfs.NewMem(), dial: harness.Dialer(t)}
	t.Cleanup(m.kill)
	return m
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// configure reads the file and the variables of a start.
func (m *machine) configure(seed *machine, s settings) *config.Config {
	m.t.Helper()
	cfg := config.Default()
	if s.file != "" {
		must(m.t, os.WriteFile(m.conf, []byte(s.file), 0o600))
		_, err := cfg.Load(m.conf, true)
		must(m.t, err)
	}
	for _, name := range slices.Sorted(maps.Keys(s.variables)) {
		_, err := cfg.Set("HELENUS_"+strings.ToUpper(name), name, s.variables[name])
		must(m.t, err)
	}
	must(m.t, cfg.ResolveLogins())
	cfg.RPCAddress, cfg.ListenAddress, cfg.Seeds = m.host, m.host, []string{seed.host}
	cfg.NumTokens, cfg.AdminForAllUsers, cfg.History = 2, true, false
	return cfg
}

// try starts the node with the address of a seed, and returns when it serves clients.
func (m *machine) try(seed *machine, s settings) error {
	m.t.Helper()
	cfg, network := m.configure(seed, s), harness.Network(m.t)
	run := localring.NewProcess(m.dial)
	o := &instance.Options{Memory: true, FS: m.disk, AdminAddress: m.host, AdminPort: admin.DefaultPort}
	o.Listen = func(address string) (net.Listener, error) {
		l, err := network.Listen(address)
		if err != nil {
			return nil, err
		}
		return run.Peers.Listener(l), nil
	}
	if s.change != nil {
		s.change(cfg, o)
	}
	budget, err := instance.Share(cfg, 4)
	must(m.t, err)
	ctx, cancel := context.WithTimeout(m.t.Context(), 10*time.Minute)
	defer cancel()
	handler := instance.NewLogHandler(&m.log)
	if m.watch != nil {
		handler = m.watch(run, handler)
	}
	if err := run.Launch(ctx, cfg, o, &budget, handler); err != nil {
		return err
	}
	m.run = run
	return nil
}

func (m *machine) start(seed *machine, s settings) *machine {
	m.t.Helper()
	if err := m.try(seed, s); err != nil {
		m.t.Fatalf("%s does not start: %v\n%s", m.host, err, m.log.String())
	}
	return m
}

// refuses checks that a start fails with an error that has the given text.
func (m *machine) refuses(seed *machine, s settings, text string) {
	m.t.Helper()
	if err := m.try(seed, s); err == nil || !strings.Contains(err.Error(), text) {
		m.t.Fatalf("the start of %s gives %v, want a refusal with %q", m.host, err, text)
	}
}

func (m *machine) stop() *machine {
	must(m.t, m.run.Stop())
	m.run = nil
	return m
}

func (m *machine) kill() {
	if m.run != nil {
		_ = m.run.Kill() // a killed process reports nothing
		m.run = nil
	}
}

// emptyLog deletes the segments of the commit log.
func (m *machine) emptyLog() {
	names, err := m.disk.List("data/commitlog")
	must(m.t, err)
	for _, name := range sliceutil.Filter(names, commitlog.IsSegment) {
		must(m.t, m.disk.Remove("data/commitlog/"+name))
	}
}

// ask runs statements on a new connection, and returns the first error or the rows of the last statement. The login is ROLE:PASSWORD, or
// a role whose password is its name, or "" for none.
func (m *machine) ask(login string, statements ...string) (rows [][][]byte, err error) {
	role, password, _ := strings.Cut(login, ":")
	c, err := client.Dial(harness.Context(m.t), m.host+":9042", client.Options{User: role, Password: cmp.Or(password, role)})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, text := range statements {
		res, err := c.Query(text)
		if err != nil {
			return nil, err
		}
		rows = res.Rows
	}
	return rows, nil
}

func (m *machine) must(role string, statements ...string) [][][]byte {
	m.t.Helper()
	rows, err := m.ask(role, statements...)
	if err != nil {
		m.t.Fatalf("%q runs %q on %s: %v", role, statements, m.host, err)
	}
	return rows
}

const ping = "SELECT key FROM system.local"

// isOpen reports whether the node serves a client without a login.
func (m *machine) isOpen() bool {
	_, err := m.ask("", ping)
	return err == nil
}

func (m *machine) tool(args ...string) string {
	m.t.Helper()
	out, code := site.ToolAt(harness.Context(m.t), m.host+":7199", args...)
	if code != 0 {
		m.t.Fatalf("nodetool %q: %s", args, out)
	}
	return out
}

// loseDisk takes a snapshot, stops the node, and gives it a new disk with only the snapshot's SSTables, as backup tools restore them.
// It leaves out the given keyspaces.
func (m *machine) loseDisk(without ...string) {
	m.tool("snapshot", "-t", "saved")
	m.stop()
	old := m.disk
	m.disk = vfs.NewMem()
	list := func(dir string) []string {
		names, _ := old.List(dir) // most names are no folders
		return names
	}
	for _, keyspace := range list("data") {
		for _, table := range list(path.Join("data", keyspace)) {
			dir := path.Join("data", keyspace, table)
			for _, name := range list(dir + "/snapshots/saved") {
				if strings.Contains(name, "-big-") && !slices.Contains(without, keyspace) {
					content, err := vfs.ReadFile(old, dir+"/snapshots/saved/"+name, 1<<30)
					must(m.t, err)
					must(m.t, m.disk.MkdirAll(dir))
					must(m.t, vfs.WriteFile(m.disk, path.Join(dir, name), content))
				}
			}
		}
	}
}

// ageRecord gives the stopped node the record of protections that version 0.4.0 writes, which has only the names.
func (m *machine) ageRecord() {
	if text, err := smallfile.Protections.Load(m.disk, "data"); err == nil {
		names, _, _ := strings.Cut(string(text), "{")
		must(m.t, smallfile.Protections.Save(m.disk, "data", []byte(strings.TrimSpace(names))))
	}
}

// secretFile returns the path of a file that serves as an internode secret, an admin token or a key.
func secretFile(t *testing.T) string {
	name := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(name, []byte(strings.Repeat("5a", 32)), 0o600))
	return name
}
