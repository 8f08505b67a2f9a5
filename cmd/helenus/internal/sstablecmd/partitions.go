package sstablecmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
)

// partitionReport prints the partitions of SSTables as Cassandra's sstablepartitions does.
type partitionReport struct {
	out          io.Writer
	least        [len(partitionFigures)]int64 // thresholds; -1 for none
	keys, except []string
	now          int64
	csv, brief   bool

	recursive, snapshots, backups bool
}

var partitionFigures = [...]string{"Partition size", "Row count", "Cell count", "Tombstone count"}

const (
	partitionColumns = "key,keyBinary,live,offset,size,rowCount,cellCount,tombstoneCount,rowTombstoneCount,rangeTombstoneCount,complexTombstoneCount," +
		"cellTombstoneCount,rowTtlExpired,cellTtlExpired,directory,keyspace,table,index,snapshot,backup,generation,format,version"
	// maxListedKeys limits how many partition keys the summary lists.
	maxListedKeys = 10000
)

func partitionsCommand() *cobra.Command {
	var p partitionReport
	var size string
	cmd := &cobra.Command{Use: "partitions FILE...", Short: "Find large partitions, as sstablepartitions does", Args: cobra.MinimumNArgs(1)}
	f := cmd.Flags()
	f.StringVarP(&size, "min-size", "t", "", "list partitions of at least this size, such as 10MiB")
	f.Int64VarP(&p.least[1], "min-rows", "w", -1, "list partitions with at least this many rows")
	f.Int64VarP(&p.least[2], "min-cells", "c", -1, "list partitions with at least this many cells")
	f.Int64VarP(&p.least[3], "min-tombstones", "o", -1, "list partitions with at least this many tombstones")
	f.StringArrayVarP(&p.keys, "key", "k", nil, "look only at this partition; may be given several times")
	f.StringArrayVarP(&p.except, "exclude-key", "x", nil, "leave this partition out; may be given several times")
	f.Int64VarP(&p.now, "current-timestamp", "u", time.Now().Unix(), "Unix time that decides what has expired")
	f.BoolVarP(&p.csv, "csv", "m", false, "print the listed partitions as CSV")
	f.BoolVarP(&p.brief, "partitions-only", "y", false, "print only sizes")
	f.BoolVarP(&p.recursive, "recursive", "r", false, "look into subfolders")
	f.BoolVarP(&p.snapshots, "snapshots", "s", false, "also into snapshots")
	f.BoolVarP(&p.backups, "backups", "b", false, "also into incremental backups")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if p.least[0] = -1; size != "" {
			n, err := humanize.ParseBytes(size)
			if err != nil {
				return cli.Usage(cmd, fmt.Errorf("--min-size: %q is no size", size))
			}
			p.least[0] = int64(n)
		}
		if p.recursive {
			if args, err = p.walk(args); err != nil {
				return err
			}
		}
		out := bufio.NewWriter(cmd.OutOrStdout())
		if p.out = out; p.csv {
			fmt.Fprintln(out, partitionColumns)
		}
		return errors.Join(eachTable(cmd, args, p.report), out.Flush())
	}
	return cmd
}

func (p *partitionReport) walk(roots []string) (files []string, err error) {
	for i := 0; i < len(roots) && err == nil; i++ {
		err = filepath.WalkDir(roots[i], func(name string, e fs.DirEntry, err error) error {
			if base := filepath.Base(name); err == nil && e.IsDir() && (base == "snapshots" && !p.snapshots || base == "backups" && !p.backups) {
				return fs.SkipDir
			}
			// The undo window keeps SSTables that the table no longer has.
			if strings.HasSuffix(name, "-"+sstable.CompData) && filepath.Base(filepath.Dir(name)) != folder.UndoDir {
				files = append(files, name)
			}
			return err
		})
	}
	return files, err
}

// tablePlace holds the names that can be read from the path of an SSTable's folder.
type tablePlace struct{ dir, keyspace, folder, table, index, snapshot, backup string }

func placeOf(dir string) (p tablePlace) {
	p.dir, _ = filepath.Abs(dir)
	dir = p.dir
	if name, ok := strings.CutPrefix(filepath.Base(dir), "."); ok {
		p.index, dir = name, filepath.Dir(dir)
	}
	if parent := filepath.Dir(dir); filepath.Base(parent) == "snapshots" {
		p.snapshot, dir = filepath.Base(dir), filepath.Dir(parent)
	} else if filepath.Base(dir) == "backups" {
		p.backup, dir = "backups", parent
	}
	p.keyspace, p.folder = filepath.Base(filepath.Dir(dir)), filepath.Base(dir)
	p.table, _, _ = strings.Cut(p.folder, "-")
	return p
}

func prettySize(n int64) string { return cql.PrettySize(float64(n), " ", "TiB") }

func csvQuote(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }

func (p *partitionReport) report(r *sstable.Reader, dir string) error {
	at, d := placeOf(dir), r.Descriptor()
	title, file := fmt.Sprintf("%s.%s #%s (%s-%s)", at.keyspace, at.folder, d.ID, d.Format, d.Version), filepath.Join(at.dir, d.File(sstable.CompData))
	origin := []string{file, at.keyspace, at.table, at.index, at.snapshot, at.backup, d.ID, d.Format, string(d.Version)}
	for i, s := range origin {
		if strings.ContainsAny(s, ",\"\n") {
			origin[i] = csvQuote(s)
		}
	}
	if !p.csv {
		fmt.Fprintf(p.out, "\nProcessing %s (%s uncompressed, %s on disk)\n", title, prettySize(r.DataLength()), prettySize(r.DataSize()))
	}
	var all [len(partitionFigures)]figures
	var keys []string
	matches := 0
	err := r.TakeCensus(sstable.All(), p.now, func(c *sstable.Census) bool {
		key := request.KeyText(r.Self().Table(), c.Key)
		listed := slices.Contains(p.keys, key)
		if len(p.keys) > 0 && !listed || slices.Contains(p.except, key) {
			return true
		}
		for i, v := range [...]int64{c.Size, c.Rows, c.Cells, c.AllTombstones()} {
			all[i].add(v)
			listed = listed || p.least[i] >= 0 && v >= p.least[i]
		}
		if !listed {
			return true
		}
		p.partition(key, c, origin)
		if matches++; matches <= maxListedKeys {
			keys = append(keys, nodetool.Printable(key))
		} else {
			keys[maxListedKeys-1] = "..."
		}
		return true
	})
	if err != nil || p.csv {
		return err
	}
	if matches > 0 {
		fmt.Fprintf(p.out, "Summary of %s:\n  File: %s\n  %d partitions match\n  Keys: %s\n", title, file, matches, strings.Join(keys, " "))
	}
	p.summary(all[:])
	return nil
}

func (p *partitionReport) partition(key string, c *sstable.Census, origin []string) {
	t := c.Tombstones
	counts := []any{c.Rows, c.Cells, c.AllTombstones(), t[0], t[1], t[2], t[3], t[4], t[5]}
	if p.csv {
		fmt.Fprintf(p.out, "%s,%x,%t,%d,%d,%s%s\n", csvQuote(key), c.Key, c.Live, c.Offset, c.Size,
			fmt.Sprintf(strings.Repeat("%d,", len(counts)), counts...), strings.Join(origin, ","))
		return
	}
	fmt.Fprintf(p.out, "  Partition: '%s' (%x) %s, size: %s", nodetool.Printable(key), c.Key, map[bool]string{true: "live", false: "not live"}[c.Live], prettySize(c.Size))
	if !p.brief {
		fmt.Fprintf(p.out, ", rows: %d, cells: %d, tombstones: %d (row:%d, range:%d, complex:%d, cell:%d, row-TTLd:%d, cell-TTLd:%d)", counts...)
	}
	fmt.Fprintln(p.out)
}

// The type "figures" is the distribution of one measure, such as the size, over the partitions. Its histogram cannot distinguish 0 from 1,
// so zeros are also counted separately.
type figures struct {
	spread                 *sstable.Spread
	count, zeros, min, max int64
}

func (f *figures) add(v int64) {
	if f.count++; f.spread == nil {
		f.spread, f.min = sstable.NewSpread(), v
	}
	f.spread.Add(v, 1)
	if f.min, f.max = min(f.min, v), max(f.max, v); v == 0 {
		f.zeros++
	}
}

func (f *figures) percentile(q float64) int64 {
	if math.Ceil(q*float64(f.count)) <= float64(f.zeros) {
		return 0
	}
	return f.spread.Percentile(q)
}

func (p *partitionReport) summary(all []figures) {
	if p.brief {
		all = all[:1]
	}
	fmt.Fprint(p.out, "        ")
	for _, name := range partitionFigures[:len(all)] {
		fmt.Fprintf(p.out, " %20s", name)
	}
	line := func(name string, of func(*figures) int64) {
		fmt.Fprintf(p.out, "\n  %-6s %20s", name, prettySize(of(&all[0])))
		for i := 1; i < len(all); i++ {
			fmt.Fprintf(p.out, " %20d", of(&all[i]))
		}
	}
	for _, digits := range []string{"50", "75", "90", "95", "99", "999"} {
		q, _ := strconv.ParseFloat("0."+digits, 64)
		line("~p"+digits, func(f *figures) int64 { return f.percentile(q) })
	}
	line("min", func(f *figures) int64 { return f.min })
	line("max", func(f *figures) int64 { return f.max })
	fmt.Fprintf(p.out, "\n  count  %20d\n", all[0].count)
}
