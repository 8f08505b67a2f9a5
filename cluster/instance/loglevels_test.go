package instance

import (
	"bytes"
	"log/slog"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/requests/paxos/ballots"
)

// TestLogLevels checks that a level applies only to the named package.
func TestLogLevels(t *testing.T) {
	var out bytes.Buffer
	h := NewLogHandler(&out).(*logHandler)
	log := slog.New(h).With(slog.Int("node", 1))
	said := func(want string) {
		t.Helper()
		out.Reset()
		log.Debug("quiet")
		log.Info("loud")
		got := ""
		for line := range strings.Lines(out.String()) {
			got += strings.Fields(line)[0] + " "
		}
		if strings.TrimSpace(got) != want {
			t.Errorf("%q is logged, want %q", got, want)
		}
	}
	set := func(logger, level string) {
		t.Helper()
		if err := h.levels.set(logger, level); err != nil {
			t.Error(err)
		}
	}
	said("INFO")
	set("org.apache.cassandra.db", "DEBUG") // this is another package
	said("INFO")
	set("org.apache.cassandra", "TRACE")
	said("DEBUG INFO")
	set("org.apache.cassandra", "ERROR")
	said("")
	set("", "")
	said("INFO")
	set("ROOT", "OFF")
	said("")
	set("ROOT", "nonsense")
	said("DEBUG INFO")
	if all := h.levels.all(); len(all) != 1 || all["ROOT"] != "DEBUG" {
		t.Errorf("%v", all)
	}
}

// TestTooManyLoggers fills the list of loggers. A further one must be refused, and a known one must still change.
func TestTooManyLoggers(t *testing.T) {
	l := newLogLevels()
	for i := 1; i < maxLoggers; i++ {
		if err := l.set(strconv.Itoa(i), "WARN"); err != nil {
			t.Fatal(err)
		}
	}
	if l.set("further", "WARN") == nil || l.set(rootLogger, "DEBUG") != nil || l.all()[rootLogger] != "DEBUG" {
		t.Error("a change of a level is ignored without an error")
	}
}

// TestPartsLogAsService checks that one logger of nodetool setlogginglevel covers a node and its parts.
func TestPartsLogAsService(t *testing.T) {
	for _, f := range []any{node.Open, repairpart.New, ballots.New} {
		if got := loggerOf(reflect.ValueOf(f).Pointer()); got != "org.apache.cassandra.service" {
			t.Errorf("a %T logs as %s", f, got)
		}
	}
}
