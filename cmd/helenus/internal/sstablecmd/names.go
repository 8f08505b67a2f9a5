package sstablecmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/noeffect"
)

// sstableTool translates the command line of one of Cassandra's tools into that of a verb of `helenus sstable`.
type sstableTool struct {
	verb string
	// renamed maps Cassandra's flags to the verb's, where they differ.
	renamed map[string]string
	// ofNode says that the tool finds a table by its name, in the folder of the container's node.
	ofNode bool
}

// Tools has the tools by Cassandra's names. Source: org.apache.cassandra.tools.
var Tools = map[string]sstableTool{
	"sstableloader": {
		verb: "load", renamed: map[string]string{"-pw": "--password", "-tb": "--target-table", "-cph": "--connections", "--connections-per-host": "--connections"},
	},
	"sstabledump": {verb: "dump"},
	"sstablemetadata": {
		verb: "meta", renamed: map[string]string{"--gc_grace_seconds": "-g", "--timestamp_unit": "-t"},
	},
	"sstablepartitions":      {verb: "partitions"},
	"sstablesplit":           {verb: "split"},
	"sstablerepairedset":     {verb: "repairedset"},
	"sstableverify":          {verb: "verify", ofNode: true},
	"sstablescrub":           {verb: "scrub", ofNode: true},
	"sstableutil":            {verb: "util", ofNode: true},
	"sstablelevelreset":      {verb: "levelreset", ofNode: true},
	"sstableexpiredblockers": {verb: "expiredblockers", ofNode: true},
}

// Run runs the tool under the given name, and returns its exit code. The function "run" takes the arguments of helenus.
func (t sstableTool) Run(name string, args []string, run func([]string) int) int {
	var line []string
	for i := 0; i < len(args); i++ {
		flag, _, joined := strings.Cut(args[i], "=")
		idle, valued := noeffect.FindFlag(name, flag)
		switch {
		case idle != nil:
			fmt.Fprintf(os.Stderr, "%s: %s %s\n", name, flag, idle.Help())
			if valued && !joined {
				i++
			}
		case t.renamed[flag] != "":
			line = append(line, t.renamed[flag]+args[i][len(flag):])
		default:
			line = append(line, args[i])
		}
	}
	if kind := image.Current(); t.ofNode && kind != "" {
		cfg, file, err := startcmd.ContainerSettings(kind)
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
			return 1
		}
		if t.verb == "verify" {
			line = tableFiles(cfg, line)
		} else {
			line = append([]string{"--data-dir", cfg.DataDir}, line...)
		}
		line = append([]string{"--config", file}, line...)
	}
	return run(append([]string{"sstable", t.verb}, line...))
}

// tableFiles replaces the arguments KEYSPACE TABLE with the table's SSTables. It returns other arguments unchanged.
func tableFiles(cfg *config.Config, args []string) (files []string) {
	for _, dir := range append([]string{cfg.DataDir}, cfg.MoreDataDirs...) {
		if len(args) == 2 {
			found, _ := filepath.Glob(filepath.Join(dir, args[0], args[1]+"-*", "*-Data.db")) // the verb reports a name that matches nothing
			files = append(files, found...)
		}
	}
	if len(files) == 0 {
		return args
	}
	return files
}
