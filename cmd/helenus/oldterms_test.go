package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestOldTermsAreBuiltAgain opens a folder of the first release, whose 'ascii' removed the marks of Hindi and whose SASI
// split Thai into letters. Each table has the flushed rows (1, 'कल'), (2, 'कुल'), (3, 'Məktəb'), (4, 'มาก') and (5, 'กาม'),
// and one index on v.
func TestOldTermsAreBuiltAgain(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := filepath.Join(t.TempDir(), "node")
	unpack(t, "testdata/old-terms.tar.gz", data)
	indexFile := func(table string) os.FileInfo {
		names, _ := filepath.Glob(data + "/ks/" + table + "-*/*-Attached.db")
		if len(names) != 1 {
			return nil
		}
		info, _ := os.Stat(names[0])
		return info
	}
	changed, kept := []string{"folded", "words"}, []string{"anycase", "plain"}
	before := map[string]os.FileInfo{}
	for _, table := range slices.Concat(changed, kept) {
		before[table] = indexFile(table)
	}
	o := operate(t, data)
	search := func(when string) {
		for where, key := range map[string]string{
			"folded WHERE v = 'कुल'": "2", "folded WHERE v = 'कल'": "1", "folded WHERE v = 'Maktab'": "3", "words WHERE v LIKE 'มาก'": "4",
			"anycase WHERE v = 'məktəb'": "3", "plain WHERE v = 'กาม'": "5",
		} {
			if got := o.rows("SELECT k FROM ks." + where); !slices.Equal(got, o.rows("SELECT k FROM ks.plain WHERE k = "+key)) || len(got) != 1 {
				t.Errorf("%s, %s: %q", when, where, got)
			}
		}
	}
	search("at the start")
	for _, table := range changed {
		harness.Await(t, "the index of "+table+" is built again", func() bool {
			file := indexFile(table)
			return file != nil && file.Size() != before[table].Size()
		})
	}
	search("after the builds")
	o.stop(t)
	for _, table := range kept {
		if !os.SameFile(indexFile(table), before[table]) || !indexFile(table).ModTime().Equal(before[table].ModTime()) {
			t.Errorf("the index of %s was built again", table)
		}
	}
}

// TestOldKeysAreBuiltAgain opens the folder of a killed node of 0.4.0, whose classic index on a decimal has the values' bytes as its keys.
// The table has the flushed rows (1, 1.5), (2, 1.50) and (3, 2), and the commit log has (4, 1.500).
func TestOldKeysAreBuiltAgain(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := filepath.Join(t.TempDir(), "node")
	unpack(t, "testdata/old-keys.tar.gz", data)
	for start := range 3 {
		o := operate(t, data)
		got, want := o.rows("SELECT k FROM ks.prices WHERE v = 1.5"), o.rows("SELECT k FROM ks.prices WHERE k IN (1, 2, 4)")
		if slices.Sort(got); len(got) != 3 || !slices.Equal(got, want) {
			t.Errorf("at start %d, the index finds %q, want %q", start, got, want)
		}
		o.stop(t)
	}
}
