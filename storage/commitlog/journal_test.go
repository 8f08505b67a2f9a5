package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

const journalName = "/log/journal"

func openJournal(t testing.TB, fs vfs.FS) (*Journal, []string) {
	t.Helper()
	j, records, err := OpenJournal(fs, journalName)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range records {
		got = append(got, string(r))
	}
	return j, got
}

// TestJournal checks that every acknowledged record survives any crash, also if the last one is cut off at any byte,
// and that damage is reported.
func TestJournal(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	for range 50 {
		fs := newMem(t)
		j, _ := openJournal(t, fs)
		var want []string
		for i := range r.IntN(8) {
			body := fmt.Sprint(i, bytes.Repeat([]byte{'j'}, r.IntN(2000)))
			if err := j.Append([]byte(body)); err != nil {
				t.Fatal(err)
			}
			want = append(want, body)
		}
		if _, got := openJournal(t, fs.CrashClone(r)); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("found %d records, want %d", len(got), len(want))
		}
		j.Close()
		if err := j.Append(nil); !errors.Is(err, ErrClosed) {
			t.Errorf("append to a closed journal: %v", err)
		}
	}
	fs := newMem(t)
	j, _ := openJournal(t, fs)
	for i := range 3 {
		if err := j.Append(bytes.Repeat([]byte{byte('a' + i)}, 30)); err != nil {
			t.Fatal(err)
		}
	}
	whole := read(t, fs, journalName)
	for size := range len(whole) {
		m := newMem(t)
		write(t, m, journalName, whole[:size])
		j, got := openJournal(t, m)
		if want := max(0, size-journalHeader) / (journalRecord + 30); len(got) != want {
			t.Fatalf("cut at %d: %d records, want %d", size, len(got), want)
		}
		if err := j.Append([]byte("more")); err != nil {
			t.Fatal(err)
		}
		if _, again := openJournal(t, m); len(again) != len(got)+1 || again[len(got)] != "more" {
			t.Fatalf("cut at %d: %q after one more", size, again)
		}
	}
	for at := range len(whole) {
		m := newMem(t)
		bad := bytes.Clone(whole)
		bad[at] ^= 0x10
		write(t, m, journalName, bad)
		_, records, err := OpenJournal(m, journalName)
		if last := at >= len(whole)-journalRecord-30; last != (err == nil) || err != nil && !errors.Is(err, ErrCorrupt) {
			t.Fatalf("damage at %d: %d records, %v", at, len(records), err)
		}
	}
}

// TestJournalFailure checks that a journal goes on after a failed sync, without the failed record.
func TestJournalFailure(t *testing.T) {
	boom := errors.New("boom")
	fail := false
	fs := &vfs.Faulty{FS: newMem(t), Hook: func(op vfs.Op, _ string) error {
		if fail && op == vfs.OpSync {
			return boom
		}
		return nil
	}}
	j, _ := openJournal(t, fs)
	fail = true
	if err := j.Append([]byte("a longer one")); !errors.Is(err, boom) {
		t.Errorf("append: %v", err)
	}
	fail = false
	if err := j.Append([]byte("y")); err != nil {
		t.Errorf("append after a failure: %v", err)
	}
	if got, err := ReadJournal(fs, journalName); err != nil || len(got) != 1 || string(got[0]) != "y" || int64(len(read(t, fs, journalName))) != j.Size() {
		t.Errorf("the journal has %q, %v", got, err)
	}
}

// FuzzJournal opens arbitrary bytes. It must return records or an error, and not panic.
func FuzzJournal(f *testing.F) {
	fs := newMem(f)
	j, _ := openJournal(f, fs)
	j.Append([]byte("one"))
	j.Append([]byte("two"))
	f.Add(read(f, fs, journalName))
	f.Add([]byte(journalMagic))
	f.Fuzz(func(t *testing.T, b []byte) {
		m := newMem(t)
		write(t, m, journalName, b)
		if _, records, err := OpenJournal(m, journalName); err == nil {
			if _, again, err := OpenJournal(m, journalName); err != nil || len(again) != len(records) {
				t.Errorf("opened once with %d records, then %d, %v", len(records), len(again), err)
			}
		}
	})
}

// TestJournalKilled kills the process while it appends to a journal or replaces it. A record that was found after that
// must survive a later power failure, because the node may have acted on it.
func TestJournalKilled(t *testing.T) {
	boom := errors.New("boom")
	for _, failing := range []vfs.Op{vfs.OpSync, vfs.OpSyncDir} {
		mem, armed := newMem(t), false
		faulty := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
			if armed && op == failing {
				return boom
			}
			return nil
		}}
		j, _ := openJournal(t, faulty)
		if err := j.Append([]byte("old")); err != nil {
			t.Fatal(err)
		}
		armed = true
		err := j.Append([]byte("new"))
		if failing == vfs.OpSyncDir {
			_, err = ReplaceJournal(faulty, journalName, format.V1, [][]byte{[]byte("newer")})
		}
		if !errors.Is(err, boom) {
			t.Fatal(err)
		}
		killed := mem.KillClone()
		_, found := openJournal(t, killed)
		for seed := range uint64(50) {
			if _, left := openJournal(t, killed.CrashClone(rand.New(rand.NewPCG(seed, 0)))); fmt.Sprint(left) != fmt.Sprint(found) {
				t.Fatalf("killed before %s: found %s, and %s when the power had failed", failing, found, left)
			}
		}
	}
}
