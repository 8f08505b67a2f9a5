package oracle

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// keeper runs scripts on a Subject, and keeps what they leave until it has survived a restart. Several scripts share one restart, which
// would otherwise take most of the test's time.
type keeper struct {
	*Subject
	// kept names the scripts whose keyspaces are still there.
	kept []string
}

func startKeeper(t *testing.T, env []string) *keeper {
	subject, err := StartSubject(t.TempDir(), spareport.Number(t), env...)
	must(t, err)
	t.Cleanup(func() {
		complaints, err := subject.Stop()
		must(t, err)
		judgeLog(t, complaints)
	})
	return &keeper{Subject: subject}
}

// overview matches the statements whose answers can depend on the keyspaces of other scripts.
var overview = regexp.MustCompile(`(?is)^\s*(LIST|DESC\w* +(FULL +)?(SCHEMA|\w+S)\b)|\bsystem(_\w+)?\.\w+\s*(LIMIT|$)`)

func (k *keeper) play(t *testing.T, s *Script) ([]Answer, error) {
	if slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Nodetool != nil || overview.MatchString(step.Text) }) {
		k.judgeStored(t)
	}
	k.kept = append(k.kept, s.Name)
	r := NewRunner(k.Address())
	r.Nodetool = k.Nodetool
	return r.Play(s)
}

// judgeStored reads the rows that the scripts have left, before and after a flush, a compaction and a restart. Then it drops them.
func (k *keeper) judgeStored(t *testing.T) {
	scripts := k.kept
	if len(scripts) == 0 {
		return
	}
	k.kept = nil
	// A compaction removes the rows that expire while the test runs, so both reads must be past that time.
	now := int32(time.Now().Add(time.Hour).Unix())
	r := NewRunner(k.Address())
	before, err := r.ReadStored(scripts, now)
	r.Close()
	must(t, err)
	complaints, err := k.Cycle()
	must(t, err)
	judgeLog(t, complaints)

	r = NewRunner(k.Address())
	defer r.Close()
	after, err := r.ReadStored(scripts, now)
	must(t, err)
	for _, script := range scripts {
		must(t, r.Clean(script))
	}
	if len(after) != len(before) {
		t.Fatalf("the %d tables of %v have become %d", len(before), scripts, len(after))
	}
	for i := range before {
		if !slices.Equal(after[i].Lines, before[i].Lines) {
			t.Errorf("before the restart:\n%safter it:\n%s", FormatAnswers(before[i:i+1]), FormatAnswers(after[i:i+1]))
		}
	}
}

// provoked matches the errors that scripts cause on purpose, and that Cassandra logs too.
var provoked = regexp.MustCompile(`Scanned over \d+ tombstones during query '[^']* o_tombstones\.|Guardrail \w+ violated`)

func judgeLog(t *testing.T, complaints []string) {
	for _, line := range complaints {
		if !provoked.MatchString(line) {
			t.Error("the node has logged:", line)
		}
	}
}
