package commitlog

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

func isWrite(body string) bool { return body[0] == 'x' }

// losesWritesDuringSyncs writes to an encrypted log. During each sync it appends and flushes a further record, as another client does, and
// after each sync it cuts the power. It reports whether an acknowledged record was ever lost.
func losesWritesDuringSyncs(t *testing.T, seed uint64, pads bool) bool {
	secret, err := crypt.ParseSecret(strings.Repeat("k", 32))
	if err != nil {
		t.Fatal(err)
	}
	keys, err := crypt.Writing(secret)
	if err != nil {
		t.Fatal(err)
	}
	r, mem := harness.Rand(seed), newMem(t)
	var l *Log
	appended := 0
	write := func() {
		if _, _, err := l.Append(bytes.Repeat([]byte{'x'}, 1+r.IntN(600))); err != nil {
			t.Error(err)
		}
		appended++
	}
	// The hook runs in the syncer, while the test waits for it. It writes only if it gets the turn.
	turn := make(chan struct{}, 1)
	disk := crypt.New(&vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
		if op == vfs.OpSync && len(turn) > 0 {
			<-turn
			write()
			return l.Flush()
		}
		return nil
	}}, keys)
	opts := Options{Mode: Batch, InStep: true}
	if pads {
		opts.Padding = Padding{Block: disk.RewrittenBlock, Body: func(size int) []byte { return make([]byte, size-r.IntN(2)) }, Least: 2}
	}
	l, _, _ = open(t, disk, opts)
	l.Start()
	defer func() { _ = l.Close() }() // the copies have been judged
	for range 20 {
		write()
		acknowledged := appended
		turn <- struct{}{}
		if err := l.Sync(); err != nil {
			t.Fatal(err)
		}
		write() // this record tells a replay how far the log was synced
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		_, left, _, err := tryOpen(crypt.New(mem.CrashClone(r), keys), opts)
		if err != nil || sliceutil.Count(left, isWrite) < acknowledged {
			return true
		}
	}
	return false
}

func TestPaddingKeepsEncryptedRecords(t *testing.T) {
	lostWithout := false
	for seed := range uint64(20) {
		if losesWritesDuringSyncs(t, seed, true) {
			t.Errorf("seed %d: an acknowledged record is lost", seed)
		}
		lostWithout = lostWithout || losesWritesDuringSyncs(t, seed, false)
	}
	if !lostWithout {
		t.Error("the disk tears no sector, so the test shows nothing")
	}
}

// TestPaddingEndsSegments has segments whose last block has no room for padding.
func TestPaddingEndsSegments(t *testing.T) {
	const block, writes = 482, 200
	r, mem := rand.New(rand.NewPCG(1, 0)), newMem(t)
	opts := Options{SegmentSize: 2048, Padding: Padding{Block: func() int { return block }, Body: func(size int) []byte { return make([]byte, size) }, Least: 1}}
	l, _, _ := open(t, mem, opts)
	l.Start()
	for range writes {
		seq, _, err := l.Append(bytes.Repeat([]byte{'x'}, 1+r.IntN(600)))
		// The second sync has nothing to pad.
		if err := errors.Join(err, l.Sync(), l.Sync()); err != nil || l.LastAppended() != seq || l.LastSequence() > seq+1 {
			t.Fatalf("after the record %d, the log ends at %d: %v", seq, l.LastSequence(), err)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	found := 0
	_, err := Open(mem, dir, opts).Replay(func(rec Record) error {
		if isWrite(string(rec.Body)) {
			found++
			if rec.Offset != segmentHeader && rec.Offset%block >= alignment {
				t.Errorf("a record begins at %d, in the block of an earlier sync", rec.Offset)
			}
		}
		return nil
	})
	if err != nil || found != writes {
		t.Errorf("%d records are left: %v", found, err)
	}
}
