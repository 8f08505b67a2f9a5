package config

import (
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Archiving is the content of commitlog_archiving.properties, which is in the same folder as cassandra.yaml. A command is a program with
// its arguments, run without a shell. Commands can be set only at the start. So nobody can make a running node execute a program by
// changing a setting. Source: org.apache.cassandra.db.commitlog.CommitLogArchiver.
type Archiving struct {
	// Archive is the command that is run for each complete segment. It is empty if segments are not archived. The placeholders %path and
	// %name stand for the segment's path and name.
	Archive []string
	// Restore is the command that is run for each file in RestoreDirs. The placeholders %from and %to stand for the file's path and its
	// destination. If there is no command, the files are read in place.
	Restore     []string
	RestoreDirs []string
	// Until is the greatest write timestamp that is restored, in the unit that clients use for timestamps. With math.MaxInt64, everything
	// is restored.
	Until int64
	// DespiteGaps lets a restore go on although its result will lack writes, or have some from after the point in time.
	DespiteGaps bool

	point time.Time // restore_point_in_time, or zero
	unit  int64     // the unit of timestamps, in microseconds; 0 if not set
}

const pointLayout = "2006:01:02 15:04:05"

// Time returns restore_point_in_time in Unix microseconds, or math.MaxInt64 if it is not set.
func (a *Archiving) Time() int64 {
	if a.point.IsZero() {
		return math.MaxInt64
	}
	return a.point.UnixMicro()
}

// PointOf returns the value of restore_point_in_time that stands for the timestamp of a write.
func (a *Archiving) PointOf(timestamp int64) string {
	return time.UnixMicro(timestamp * max(a.unit, 1)).UTC().Format(pointLayout + ".000000")
}

// precisions gives the length of each timestamp unit in microseconds.
var precisions = map[string]int64{"MICROSECONDS": 1, "MILLISECONDS": 1e3, "SECONDS": 1e6}

// loadArchiving reads commitlog_archiving.properties. Without that file, nothing is archived or restored.
func loadArchiving(path string) (Archiving, error) {
	a := Archiving{Until: math.MaxInt64}
	err := properties(path, func(line int, key, value string) error {
		if err := a.Set(key, value); err != nil {
			return fmt.Errorf("%s:%d: %w", path, line, err)
		}
		return nil
	})
	if errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	return a, err
}

// Set sets one property of commitlog_archiving.properties, unless the value is empty.
func (a *Archiving) Set(key, value string) error {
	if value == "" {
		return nil
	}
	switch key {
	case "archive_command":
		a.Archive = strings.Fields(value)
	case "restore_command":
		a.Restore = strings.Fields(value)
	case "restore_directories":
		a.RestoreDirs = sliceutil.Map(strings.Split(value, ","), strings.TrimSpace)
	case "restore_point_in_time":
		at, err := time.Parse(pointLayout, value) // also accepts a fraction
		if err != nil {
			return fmt.Errorf("restore_point_in_time: expected yyyy:MM:dd HH:mm:ss in GMT, not %q", value)
		}
		a.point = at
	case "restore_despite_gaps":
		var valid bool
		if a.DespiteGaps, valid = truths[strings.ToLower(value)]; !valid {
			return fmt.Errorf("restore_despite_gaps: expected true or false, not %q", value)
		}
	case "precision":
		if a.unit = precisions[strings.ToUpper(value)]; a.unit == 0 {
			return fmt.Errorf("precision: expected MICROSECONDS, MILLISECONDS or SECONDS, not %q", value)
		}
	case "snapshot_commitlog_position":
		return errors.New("snapshot_commitlog_position is not supported: leave it out, because a snapshot of all keyspaces carries its own position")
	default:
		return fmt.Errorf("unknown setting %q", key)
	}
	if a.Until = math.MaxInt64; !a.point.IsZero() {
		a.Until = a.point.UnixMicro() / max(a.unit, 1)
	}
	return nil
}
