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
