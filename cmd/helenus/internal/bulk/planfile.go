package bulk

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// planFile holds the changes of an Edit until all are made. Those that were not skipped then become the change file.
type planFile struct{ path, changeFile string }

const timedSuffix, conditionalSuffix = ".plan", ".conditional-plan"

func newPlanFile(changeFile, job string, conditional bool) planFile {
	suffix := timedSuffix
	if conditional {
		suffix = conditionalSuffix
	}
	return planFile{changeFile + "." + job + suffix, changeFile}
}

func (p planFile) rejects() string { return p.changeFile + rejectsSuffix }

// findPlan returns the path of the complete plan for a change file, or "".
func findPlan(changeFile string) string {
	name := regexp.MustCompile(`^` + regexp.QuoteMeta(filepath.Base(changeFile)) + `\.[0-9a-f]+\.(conditional-)?plan$`)
	entries, _ := os.ReadDir(filepath.Dir(changeFile)) // the next step reports a missing folder
	for _, e := range entries {
		if name.MatchString(e.Name()) {
			return filepath.Join(filepath.Dir(changeFile), e.Name())
		}
	}
	return ""
}

// claim reports whether an interrupted run has completed the plan. It returns an error if another command has.
func (p planFile) claim() (complete bool, err error) {
	found := findPlan(p.changeFile)
	if found != "" && found != filepath.Clean(p.path) {
		return false, fmt.Errorf("%s has the unfinished changes of another command: run that one again, or give another name for the change file", found)
	}
	return found != "", nil
}

// finish writes the change file, and removes the plan.
func (p planFile) finish() error {
	name := p.path
	if info, err := os.Stat(p.rejects()); err == nil && info.Size() > 0 {
		name = p.changeFile + partialSuffix
		if err := p.copyAccepted(name); err != nil {
			return err
		}
	}
	if err := cmp.Or(os.Rename(name, p.changeFile), vfs.OS{}.SyncDir(vfs.Slashed(filepath.Dir(name)))); err != nil {
		return err
	}
	if err := os.Remove(p.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// copyAccepted copies the plan without the lines whose rows are unchanged. The ledger has listed the rejected lines in their order.
func (p planFile) copyAccepted(name string) error {
	planned, unopened := os.Open(p.path)
	rejected, unlisted := os.Open(p.rejects())
	to, err := continueFile(name, 0, fileMode(true))
	defer func() { _, _, _ = planned.Close(), rejected.Close(), to.Close() }() // they may be nil, and Sync reports a failed write
	if err = cmp.Or(unopened, unlisted, err); err != nil {
		return err
	}
	plan, rejects, out := bufio.NewReader(planned), json.NewDecoder(rejected), bufio.NewWriter(to)
	var next rejection
	for number := 1; ; number++ {
		if number > next.Line && rejects.More() {
			next = rejection{}
			if err := rejects.Decode(&next); err != nil {
				return fmt.Errorf("%s: %w", p.rejects(), err)
			}
		}
		line, err := plan.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return cmp.Or(out.Flush(), to.Sync())
		}
		if err == nil && (number != next.Line || next.HalfChanged) {
			_, err = out.Write(line)
		}
		if err != nil {
			return err
		}
	}
}

// changesToRevert returns the change file, or the plan of an interrupted Edit in its place.
func changesToRevert(changeFile string) (string, error) {
	plan := findPlan(changeFile)
	switch _, err := os.Lstat(changeFile); {
	case err == nil || plan == "":
		return changeFile, nil
	case strings.HasSuffix(plan, conditionalSuffix):
		return "", errors.New("the conditional changes are not finished, so it is unknown which were made: run their command again first")
	}
	return plan, nil
}

// previewLines is the number of changes that a dry run shows.
const previewLines = 10

// firstLines passes on the first lines that are written to it.
type firstLines struct {
	out   io.Writer
	count int
}

// Write implements io.Writer.
func (f *firstLines) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		if f.count >= previewLines {
			break
		}
		if _, err := f.out.Write(line); err != nil {
			return 0, err
		}
		f.count += bytes.Count(line, []byte("\n"))
	}
	return len(text), nil
}
