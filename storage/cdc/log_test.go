package cdc

import (
	"bytes"
	"errors"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

func FuzzLine(f *testing.F) {
	f.Add(appendLine(nil, change{7, []byte("[]")}), uint64(1))
	f.Fuzz(func(t *testing.T, b []byte, position uint64) {
		parseLine(b)
		line := appendLine(nil, change{position, b})
		if c, ok := parseLine(line); !ok || c.position != position || !bytes.Equal(c.body, b) {
			t.Fatalf("%q", line)
		}
		if _, ok := parseLine(line[:len(line)-1]); ok {
			t.Fatalf("a torn line is accepted: %q", line)
		}
	})
}

// TestLossIsNeverSilent overwrites, deletes and damages changes.
func TestLossIsNeverSilent(t *testing.T) {
	fs := vfs.NewMem()
	open := func() (*Log, error) {
		return Open(fs, Options{Dir: "/c", Space: 4000, Overwrite: true}, func() error { return nil })
	}
	l, err := open()
	err = errors.Join(err, l.Start(0))
	for i := range uint64(1000) {
		err = errors.Join(err, l.Admit(), l.Add([]byte("[]"), func() (uint64, error) { return i + 1, nil }))
	}
	if err = errors.Join(err, l.Checkpoint(1000)); err != nil || l.Status().Used > 4000 || l.Status().Used < 3000 {
		t.Fatal(err, l.Status())
	}
	expect := func(after uint64, want error) {
		t.Helper()
		if _, err := l.Cursor(after).Read(func(uint64, []byte) error { return nil }); !errors.Is(err, want) {
			t.Errorf("after %d: %v, want %v", after, err, want)
		}
	}
	expect(0, nil)
	expect(l.Status().Released-1, ErrGone)
	expect(1001, ErrAhead)
	fs.Remove(l.path(l.segments[1]))
	expect(0, ErrGone)
	if l, err = open(); err != nil || l.Start(999) == nil {
		t.Fatal("a shorter commit log is accepted", err)
	}
	expect(0, ErrGone)
	f, _ := fs.Open(l.path(l.segments[len(l.segments)-1]))
	f.WriteAt([]byte("x"), headDigits)
	expect(999, ErrDamaged)
	if _, err := open(); !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}
