package helenus_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// open opens a database that is closed when the test ends.
func open(t *testing.T, o helenus.Options) *helenus.DB {
	t.Helper()
	db, err := helenus.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

func run(t *testing.T, db *helenus.DB, statements ...string) {
	t.Helper()
	if err := bench.Execute(t.Context(), db.Address(), cql.One, statements...); err != nil {
		t.Error(err)
	}
}

const keyspace = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"

// TestEncryptionKeys turns encryption on for a database that has rows, rotates the key, and turns encryption off.
func TestEncryptionKeys(t *testing.T) {
	dir, a, b := t.TempDir(), strings.Repeat("a", 32), strings.Repeat("b", 32)
	for i, keys := range [][]string{nil, {a}, {b, a}, {b}, {"plain", b}, nil} {
		db := open(t, helenus.Options{Dir: dir, EncryptionKeys: keys})
		if i == 0 {
			run(t, db, keyspace, "CREATE TABLE k.t (k int PRIMARY KEY)")
		}
		run(t, db, fmt.Sprintf("INSERT INTO k.t (k) VALUES (%d)", i))
		if err := errors.Join(db.Reencrypt(t.Context()), db.Close()); err != nil {
			t.Fatal(err)
		}
		if len(keys) == 1 {
			if _, err := helenus.Open(t.Context(), helenus.Options{Dir: dir}); err == nil || !strings.Contains(err.Error(), "is encrypted with the key") {
				t.Fatalf("without the key: %v", err)
			}
		}
	}
	db := open(t, helenus.Options{Dir: dir})
	c, err := client.Dial(t.Context(), db.Address(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if result, err := c.Query("SELECT * FROM k.t"); err != nil || len(result.Rows) != 6 {
		t.Errorf("%d of 6 rows, %v", len(result.Rows), err)
	}
}

// TestTwoInOneProcess checks that two databases are independent and change no process-wide state.
func TestTwoInOneProcess(t *testing.T) {
	var said bytes.Buffer
	old := slog.Default()
	defer slog.SetDefault(old)
	mine := slog.New(slog.NewTextHandler(&said, nil))
	slog.SetDefault(mine)
	limit, percent := debug.SetMemoryLimit(-1), debug.SetGCPercent(100)
	defer debug.SetGCPercent(percent)

	first, second := open(t, helenus.Options{Memory: true}), open(t, helenus.Options{Dir: filepath.Join(t.TempDir(), "new", "folder")})
	if first.Address() == second.Address() {
		t.Errorf("both are at %s", first.Address())
	}
	run(t, first, keyspace)
	run(t, second, keyspace) // would fail if they shared a schema

	if now := debug.SetMemoryLimit(-1); now != limit {
		t.Errorf("the limit of memory was %d and is %d", limit, now)
	}
	if now := debug.SetGCPercent(100); now != 100 {
		t.Errorf("the percentage of garbage was 100 and is %d", now)
	}
	if slog.Default() != mine {
		t.Error("the default logger is another one")
	}
	if said.Len() > 0 {
		t.Errorf("an undisturbed database says:\n%s", said.String())
	}
}

// TestRefusedOptions checks that invalid options are refused before anything is changed, in terms that a caller of Open
// knows.
func TestRefusedOptions(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	foreign := t.TempDir()
	if err := os.WriteFile(filepath.Join(foreign, "letter.txt"), []byte("dear"), 0o600); err != nil {
		t.Fatal(err)
	}
	with := func(name, value string) helenus.Options {
		return helenus.Options{Memory: true, Settings: map[string]string{name: value}}
	}
	for _, v := range []struct {
		options helenus.Options
		want    string
	}{
		{helenus.Options{}, "no Dir"},
		{helenus.Options{Dir: "x", Memory: true}, "both Dir and Memory"},
		{helenus.Options{Memory: true, Address: "9042"}, "expected host:port"},
		{helenus.Options{Memory: true, Address: ":9042"}, "expected host:port"},
		{helenus.Options{Memory: true, Address: "127.0.0.1:cql"}, "expected a number"},
		{helenus.Options{Memory: true, Address: "127.0.0.1:70000"}, "out of range"},
		{helenus.Options{Memory: true, Address: taken.Addr().String()}, "give Options.Address to use another port"},
		{helenus.Options{Memory: true, Address: "0.0.0.0:0"}, "give Options.Insecure if that is meant"},
		{helenus.Options{Dir: foreign}, "give a new or empty folder, like Options.Dir "},
		{with("read_request_timeuot", "2s"), "did you mean read_request_timeout?"},
		{with("read_request_timeout", "soon"), "expected a duration"},
		{with("native_transport_port", "9042"), "set Options.Address instead"},
		{with("num_tokens", "[1"), "not YAML"},
		{helenus.Options{Memory: true, Settings: map[string]string{"read_request_timeout": "2s", "read_request_timeout_in_ms": "1000"}}, "by another name"},
		{with("num_tokens", "0"), "num_tokens must be between"},
		{with("cdc_on_repair_enabled", "false"), "not supported"},
		{with("memory_limit", "1MiB"), "at least 64MiB"},
	} {
		db, err := helenus.Open(t.Context(), v.options)
		if err == nil {
			t.Errorf("%+v is taken", v.options)
			_ = db.Close()
			continue
		}
		if !strings.HasPrefix(err.Error(), "helenus: ") || !strings.Contains(err.Error(), v.want) || strings.Contains(err.Error(), "--") {
			t.Errorf("%+v: %v\nwant %q", v.options, err, v.want)
		}
	}
}

// TestSettings checks that cassandra.yaml settings take effect, including nested ones.
func TestSettings(t *testing.T) {
	db := open(t, helenus.Options{Memory: true, Settings: map[string]string{
		"use_statements_enabled": "false", "client_encryption_options": "{enabled: false, optional: true}", "compaction_throughput_mb_per_sec": "16",
	}})
	if err := bench.Execute(t.Context(), db.Address(), cql.One, "USE system"); err == nil {
		t.Error("USE is allowed")
	}
}

// TestFolder closes a database while clients write, opens it again, and checks that a folder has one user at a time.
func TestFolder(t *testing.T) {
	dir := t.TempDir()
	db := open(t, helenus.Options{Dir: dir})
	run(t, db, keyspace, "CREATE TABLE k.t (id int PRIMARY KEY)")
	if second, err := helenus.Open(t.Context(), helenus.Options{Dir: dir}); err == nil || !strings.Contains(err.Error(), "is in use by another database") {
		t.Errorf("a folder was opened twice: %v, %v", second, err)
	}
	var writers sync.WaitGroup
	for i := range 8 {
		writers.Go(func() {
			for n := 0; ; n++ { // until the database is gone
				if bench.Execute(context.Background(), db.Address(), cql.One, fmt.Sprintf("INSERT INTO k.t (id) VALUES (%d)", 8*n+i)) != nil {
					return
				}
			}
		})
	}
	time.Sleep(50 * time.Millisecond)
	began := time.Now()
	var closers sync.WaitGroup
	for range 3 {
		closers.Go(func() {
			if err := db.Close(); err != nil {
				t.Error(err)
			}
			if c, err := net.Dial("tcp", db.Address()); err == nil {
				_ = c.Close()
				t.Error("clients can connect after Close")
			}
		})
	}
	closers.Wait()
	writers.Wait()
	if took := time.Since(began); took > harness.TimeLimit(8*time.Second) {
		t.Errorf("closing took %s", took)
	}
	again := open(t, helenus.Options{Dir: dir})
	run(t, again, "INSERT INTO k.t (id) VALUES (1)") // into the table that is there
}

// TestOtherProcess checks that a folder is refused while another process has it open, and is free after that process is
// killed.
func TestOtherProcess(t *testing.T) {
	harness.Tier2(t)
	const variable = "HELENUS_TEST_FOLDER"
	if dir := os.Getenv(variable); dir != "" { // this is the other process
		open(t, helenus.Options{Dir: dir})
		fmt.Println("open")
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	dir := t.TempDir()
	other := exec.Command(os.Args[0], "-test.run=^TestOtherProcess$")
	other.Env = append(os.Environ(), variable+"="+dir)
	in, err := other.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	out, err := other.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "open\n" {
		t.Fatalf("the other process says %q, %v", line, err)
	}
	if _, err := helenus.Open(t.Context(), helenus.Options{Dir: dir}); err == nil || !strings.Contains(err.Error(), "is in use by another database") {
		t.Errorf("a folder that is in use: %v", err)
	}
	if err := other.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = other.Wait() // it was killed
	open(t, helenus.Options{Dir: dir})
}

// TestCancelled cancels Open at many moments. It must leave nothing open.
func TestCancelled(t *testing.T) {
	harness.Tier2(t)
	dir := t.TempDir()
	if err := open(t, helenus.Options{Dir: dir}).Close(); err != nil {
		t.Fatal(err)
	}
	for wait := time.Duration(0); wait < 10*time.Millisecond; wait += 500 * time.Microsecond {
		ctx, cancel := context.WithTimeout(t.Context(), wait)
		db, err := helenus.Open(ctx, helenus.Options{Dir: dir})
		if err == nil { // Open finished first, so the database must outlive ctx
			<-ctx.Done()
			run(t, db, "SELECT key FROM system.local")
			err = db.Close()
		} else if errors.Is(err, context.DeadlineExceeded) {
			err = nil
		}
		if err != nil {
			t.Errorf("after %s: %v", wait, err)
		}
		cancel()
	}
	open(t, helenus.Options{Dir: dir})
}
