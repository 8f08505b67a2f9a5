package sstable

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestGoldenVerify checks that Verify accepts the tables that Cassandra wrote.
func TestGoldenVerify(t *testing.T) {
	for _, g := range goldens(t) {
		if err := g.open(t).Verify(); err != nil {
			t.Errorf("%s: %v", g, err)
		}
	}
}

// TestVerifyStops ends the work at its first, a middle and its last step.
func TestVerifyStops(t *testing.T) {
	r, steps := golden{"testdata/nb/plain", Descriptor{"nb", "1", "big"}}.open(t), 0
	if err := r.VerifyUntil(func() error { steps++; return nil }); err != nil || int64(steps) < r.Statistics().Stats.Rows {
		t.Fatalf("%v after %d steps", err, steps)
	}
	left := errors.New("the caller has left")
	for _, n := range []int{1, steps / 2, steps} {
		err := r.VerifyUntil(func() error {
			if n--; n > 0 {
				return nil
			}
			return left
		})
		if !errors.Is(err, left) || errors.Is(err, ErrCorrupt) || n != 0 {
			t.Errorf("%v, %d steps too late", err, -n)
		}
	}
}

// TestSpoilt reads tables with a truncated Summary.db or Filter.db. All data must be readable, and Spoilt must report
// the damage.
func TestSpoilt(t *testing.T) {
	g := golden{"testdata/nb/plain", Descriptor{"nb", "1", "big"}}
	want, err := try(inMemory(t, g.load(t)), g.desc)
	if err != nil || g.open(t).Spoilt() != nil {
		t.Fatal(err, g.open(t).Spoilt())
	}
	for _, c := range []string{CompSummary, CompFilter} {
		files := g.load(t)
		files[g.desc.File(c)] = files[g.desc.File(c)][:9]
		fs := inMemory(t, files)
		if got, err := try(fs, g.desc); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %v, %d bytes of %d", c, err, len(got), len(want))
		}
		r, err := Open(fs, "d", g.desc)
		if err != nil {
			t.Fatal(err)
		}
		if !errors.Is(r.Spoilt(), ErrCorrupt) || !strings.Contains(r.Spoilt().Error(), c) {
			t.Errorf("%s: %v", c, r.Spoilt())
		}
		r.Close()
	}
}

// verdictOf verifies the rows of an SSTable with and without the fast path for plain rows, and returns the common result.
func verdictOf(t *testing.T, fs vfs.FS, d Descriptor, spoil func(*Reader)) string {
	r, err := Open(fs, "d", d)
	if err != nil {
		return err.Error()
	}
	defer r.Close()
	spoil(r)
	fast, ordinary, never := r.Self(), r.Self(), func() error { return nil }
	ordinary.plain = false
	got, want := fmt.Sprint(fast.verifyRows(never)), fmt.Sprint(ordinary.verifyRows(never))
	if got != want {
		t.Fatalf("the fast path says %q, the ordinary one %q", got, want)
	}
	return got
}

// TestPlainRowsHideNoDamage changes each byte of data that no checksum protects, and lastly gives a row the timestamp that means "none".
func TestPlainRowsHideNoDamage(t *testing.T) {
	fs, d := unprotectedRows(t)
	name, verdicts := "d/"+d.File(CompData), ""
	data, err := vfs.ReadFile(fs, name, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	toggle := func(at int, bits byte) {
		data[at] ^= bits
		if err := vfs.ReplaceFile(fs, name, data); err != nil {
			t.Fatal(err)
		}
	}
	for at := range data {
		for _, bits := range []byte{1, 4, 0x80, ^data[at]} {
			toggle(at, bits)
			verdicts += verdictOf(t, fs, d, func(*Reader) {})
			toggle(at, bits)
		}
	}
	verdicts += verdictOf(t, fs, d, func(r *Reader) { r.stats.Header.MinTimestamp = row.NoTimestamp })
	for _, want := range []string{"<nil>", "a row or marker is out of order", "wrong size of the previous item", "timestamp of a row that has none"} {
		if !strings.Contains(verdicts, want) {
			t.Errorf("no change has the result %q", want)
		}
	}
}

// TestVerifyCountsIndexEntries gives the index one entry too few, and one too many.
func TestVerifyCountsIndexEntries(t *testing.T) {
	fs, d := unprotectedRows(t)
	name := "d/" + d.File(CompIndex)
	index, err := vfs.ReadFile(fs, name, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	second := bytes.LastIndex(index, []byte("key-")) - 2 // an entry begins with the length of its key
	for want, changed := range map[string][]byte{"there is no entry": index[:second], "missing partition": slices.Concat(index, index[second:])} {
		if err := vfs.ReplaceFile(fs, name, changed); err != nil {
			t.Fatal(err)
		}
		if got := verdictOf(t, fs, d, func(*Reader) {}); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// unprotectedRows writes two partitions of three rows, without compression and checksums.
func unprotectedRows(t *testing.T) (*vfs.Mem, Descriptor) {
	fs, d := writeBenchRows(t, 2, 3, NoCompression)
	for _, c := range []string{CompCRC, CompDigest, CompChecksums, CompTOC} {
		if err := fs.Remove("d/" + d.File(c)); err != nil {
			t.Fatal(err)
		}
	}
	return fs, d
}

// writeBenchRows writes an SSTable of plain rows into the folder "d".
func writeBenchRows(t testing.TB, partitions, rows int, how CompressionChoice) (*vfs.Mem, Descriptor) {
	fs, d, all := newMem(t), Descriptor{"nb", "1", "big"}, benchPartition(rows)
	w, err := NewWriter(fs, "d", d, WriterOptions{Table: benchTable(), Compression: how, Encoding: EncodingStats{1_760_000_000_000_000, epochSeconds, 0}})
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range benchKeys(partitions) {
		if err := w.Append(&row.Partition{Key: k.key, Token: k.token, Deletion: row.Live, Rows: &benchRows{rows: all.rows}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
	return fs, d
}

// BenchmarkVerify verifies rows of about 150 bytes, in partitions with one row and with a thousand.
func BenchmarkVerify(b *testing.B) {
	const total = 200_000
	for _, rows := range []int{1, 1000} {
		b.Run(fmt.Sprint("rows=", rows), func(b *testing.B) {
			fs, desc := writeBenchRows(b, total/rows, rows, TableCompression)
			r, err := Open(fs, "d", desc)
			if err != nil {
				b.Fatal(err)
			}
			defer r.Close()
			b.ReportAllocs()
			report := cpu(b)
			for b.Loop() {
				if err := r.Verify(); err != nil {
					b.Fatal(err)
				}
			}
			report()
		})
	}
}
