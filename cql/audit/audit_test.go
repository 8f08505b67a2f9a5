package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

func options(dir string, changes Options) Options {
	o := Defaults(slices.Concat(LogOptions, QueryLogOptions))
	o["audit_logs_dir"], o["log_dir"] = dir, dir
	maps.Copy(o, changes)
	return o
}

func numbered(n int) *Request {
	return &Request{At: time.UnixMicro(int64(n)), Version: cql.V4, Opcode: wire.OpQuery, Body: (&wire.Query{Text: []byte("SELECT")}).Append(nil, cql.V4)}
}

func readNumbers(path string) (numbers []int, err error) {
	r, err := NewReader(path, func(path string) (io.ReadCloser, error) { return os.Open(path) })
	for err == nil {
		var e *Entry
		if e, err = r.Next(); e == nil {
			break
		}
		numbers = append(numbers, int(e.At.UnixMicro()))
	}
	return numbers, err
}

func TestOldFilesGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l, err := OpenQueryLog(options(dir, Options{"max_log_size": "4000"}), Env{Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		for i := range 200 {
			l.Add(numbered(i))
			time.Sleep(flushDelay)
		}
		l.Close()
		got, err := readNumbers(dir)
		if size := len(got) * len(numbered(0).append(nil)); err != nil || size < 2500 || size > 4000 || got[0] != 200-len(got) || !slices.IsSorted(got) {
			t.Errorf("%d bytes: %v, %v", size, got, err)
		}
	})
}

func TestTakenFileIsReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		take func(path string) error
		want []int
	}{
		"left alone": {func(string) error { return nil }, []int{1, 2, 3}},
		"removed":    {os.Remove, []int{2, 3}},
		"its folder": {func(path string) error { return os.RemoveAll(filepath.Dir(path)) }, []int{2, 3}},
		"truncated":  {func(path string) error { return os.Truncate(path, 0) }, []int{2, 3}},
		"replaced": {func(path string) error {
			return errors.Join(os.Rename(path, path+".old.1"), os.WriteFile(path, nil, 0o600))
		}, []int{2, 3}},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir, logged := filepath.Join(t.TempDir(), "log"), new(bytes.Buffer)
			l, err := OpenQueryLog(options(dir, nil), Env{Log: slog.New(slog.NewTextHandler(logged, nil))})
			if err != nil {
				t.Fatal(err)
			}
			for i := 1; i <= 3; i++ {
				l.Add(numbered(i))
				time.Sleep(2 * flushDelay)
				if paths, _ := list(dir, queryPrefix); i == 1 {
					err = c.take(paths[0])
				}
			}
			l.Close()
			got, unread := readNumbers(dir)
			if err != nil || unread != nil || !slices.Equal(got, c.want) || strings.Count(logged.String(), "a new one begins") != 3-len(c.want) {
				t.Errorf("%s: %v, %v, %v, %s", name, got, err, unread, logged)
			}
		})
	}
}

func TestArchiveAfterCycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls [][]int
		l, err := OpenQueryLog(options(t.TempDir(), Options{"roll_cycle": "MINUTELY", "archive_command": "x"}), Env{
			Log: slog.New(slog.DiscardHandler),
			Archive: func(_ context.Context, _, path string) error {
				got, err := readNumbers(path)
				if calls = append(calls, got); len(calls) == 1 {
					return errors.New("not now")
				}
				return err
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		for i, pause := range []time.Duration{time.Second, 3 * archiveRetry, 2 * time.Minute} {
			l.Add(numbered(i))
			time.Sleep(pause)
		}
		if l.Close(); fmt.Sprint(calls) != "[[0 1] [0 1] [2]]" {
			t.Errorf("archived %v", calls)
		}
	})
}

// slowDisk takes a second for each write.
type slowDisk struct {
	io.Closer
	written int
	err     error
}

func (d *slowDisk) Write(b []byte) (int, error) {
	time.Sleep(time.Second)
	if d.err == nil {
		d.written += len(b)
	}
	return len(b), d.err
}

// TestEveryRecordIsWrittenOrCounted uses a disk that is too slow, or broken.
func TestEveryRecordIsWrittenOrCounted(t *testing.T) {
	for _, c := range []struct {
		block string
		err   error
		loses bool
	}{{"true", nil, false}, {"false", nil, true}, {"true", errors.New("full"), true}} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			disk := &slowDisk{Closer: io.NopCloser(nil), err: c.err}
			l := QueryLog{newQueue(disk, options("", Options{"block": c.block, "max_queue_weight": "100"}), slog.New(slog.NewJSONHandler(&log, nil)))}
			for i := range 100 {
				l.Add(numbered(i))
			}
			l.Close()
			lost := 0
			for line := range bytes.Lines(log.Bytes()) {
				var e struct{ Records int }
				json.Unmarshal(line, &e)
				lost += e.Records
			}
			if written := disk.written / len(numbered(0).append(nil)); written+lost != 100 || lost > 0 != c.loses {
				t.Errorf("%+v: %d written, %d lost", c, written, lost)
			}
		})
	}
}

func TestDamagedFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	one := numbered(1).append([]byte(queryMagic))
	two := numbered(2).append(slices.Clone(one))
	for i := range two {
		os.WriteFile(path, two[:i], 0o600)
		if got, err := readNumbers(path); i > len(one) && (len(got) != 1 || !errors.Is(err, ErrPartial)) {
			t.Errorf("cut at %d: %v, %v", i, got, err)
		}
		os.WriteFile(path, slices.Concat(two[:i], []byte{^two[i]}, two[i+1:]), 0o600)
		if got, err := readNumbers(path); err == nil || len(got) > 1 {
			t.Errorf("byte %d changed: %v, %v", i, got, err)
		}
	}
}

func TestTextsCannotForgeLines(t *testing.T) {
	l := new(Log)
	line := string(l.Client("a|type:X\n", netip.AddrPort{}).text) + string(l.Event(Event{Type: "T", Scope: "|type:X", Operation: "\r\n\x1b\u2028\xff"}).text)
	if strings.Count(line, "|type:") != 1 || strings.Count(line, "\n") != 1 || !strings.Contains(line, `\r\n\x1b\u2028\xff`) {
		t.Errorf("%q", line)
	}
}

func FuzzEntry(f *testing.F) {
	f.Add(numbered(1).append(nil)[headerBytes:])
	f.Fuzz(func(t *testing.T, fields []byte) {
		if e, err := decodeEntry(fields); err == nil && (e.Query == nil) == (e.Batch == nil) {
			t.Errorf("%+v", e)
		}
	})
}
