package ring

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// situation is the state of a ring, and what one of its nodes was asked in it.
type situation struct {
	ring  string // 1dc or 2dc
	nodes string // "all up", "paused 2,3", "stopped 3"
	node  int    // that was asked, from 0
	rows  []recorded
}

// recorded is a row of testdata/consistency.txt. It holds for all combinations of its lists.
type recorded struct {
	line                           int
	op                             string
	replication, replicas, version []string
	levels, serials                []string
	results                        []string // any one of these is right
}

// asked is one combination of a row.
type asked struct {
	*recorded
	replication, replicas, version, level, serial string // serial is set only for conditional writes
}

func (a asked) String() string {
	return fmt.Sprintf("%s at %s, replicas %s of %s, v%s", strings.TrimSpace(a.op+" "+a.serial), a.level, a.replicas, a.replication, a.version)
}

// loadSituations reads testdata/consistency.txt.
func loadSituations(t *testing.T) []*situation {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "consistency.txt"))
	if err != nil {
		t.Fatal(err)
	}
	var out []*situation
	for i, line := range strings.Split(string(text), "\n") {
		if strings.HasPrefix(line, "#") || line == "" {
			continue
		}
		if head, ok := strings.CutPrefix(line, "= "); ok {
			s := new(situation)
			parts := strings.Split(head, ": ")
			if _, err := fmt.Sscanf(parts[2], "node %d", &s.node); err != nil {
				t.Fatalf("line %d: %v", i+1, err)
			}
			s.ring, s.nodes = parts[0], parts[1]
			s.node--
			out = append(out, s)
			continue
		}
		cells := strings.Split(line, " | ")
		if len(cells) != 6 || len(out) == 0 {
			t.Fatalf("line %d has %d cells", i+1, len(cells))
		}
		r := recorded{
			line: i + 1, op: cells[0], replication: strings.Fields(cells[1]), replicas: strings.Fields(cells[2]), version: strings.Fields(cells[3]),
			levels: strings.Fields(cells[4]), serials: []string{""}, results: strings.Split(cells[5], " or "),
		}
		if serials, ok := strings.CutPrefix(r.op, "lwt "); ok {
			r.op, r.serials = "lwt", strings.Fields(serials)
		}
		last := out[len(out)-1]
		last.rows = append(last.rows, r)
	}
	return out
}

// all returns the combinations of a row.
func (r *recorded) all() []asked {
	var out []asked
	for _, replication := range r.replication {
		for _, replicas := range r.replicas {
			for _, version := range r.version {
				for _, level := range r.levels {
					for _, serial := range r.serials {
						out = append(out, asked{r, replication, replicas, version, level, serial})
					}
				}
			}
		}
	}
	return out
}

// answers returns the acceptable answers for each kind of request. With paused nodes, Cassandra's answer varies with
// its latency history, the random counter leader, and which short data center it names. So a recorded answer also
// counts for the other protocol version, and for the other strategy with the same replicas.
func (s *situation) answers() map[string][]string {
	out := map[string][]string{}
	for i := range s.rows {
		for _, a := range s.rows[i].all() {
			out[s.kind(a)] = append(out[s.kind(a)], a.expected()...)
		}
	}
	return out
}

// kind returns a key shared by requests with the same acceptable answers.
func (s *situation) kind(a asked) string {
	paused := strings.HasPrefix(s.nodes, "paused")
	switch {
	case a.level == "EACH_QUORUM" && !paused:
		return a.level + a.replicas + a.replication + a.serial
	case a.level == "EACH_QUORUM":
		return a.op + a.level + a.replicas + a.replication + a.serial
	case paused:
		return a.op + a.level + a.replicas + a.serial
	}
	return a.String()
}

// levels are the consistency levels at their codes.
var levels = []string{"ANY", "ONE", "TWO", "THREE", "QUORUM", "ALL", "LOCAL_QUORUM", "EACH_QUORUM", "SERIAL", "LOCAL_SERIAL", "LOCAL_ONE"}

// code returns the code of a level; one that a client need not send is 0.
func code(level string) uint16 { return uint16(max(slices.Index(levels, level), 0)) }

// expected returns the answers, as package oracle prints them, that would be Cassandra's.
func (a asked) expected() []string {
	var out []string
	for _, r := range a.results {
		out = append(out, a.answer(strings.Fields(r))...)
	}
	return out
}

// answer formats a recorded result: the error, its consistency level and its other fields.
func (a asked) answer(result []string) []string {
	switch result[0] {
	case "ok":
		return []string{"ok"}
	case "Invalid":
		return []string{strings.Replace("error 0x2200 "+strings.Join(result[1:], " "), " cl ", " "+a.level+" ", 1)}
	}
	level, f := result[1], result[2:]
	switch level {
	case "cl":
		level = a.level
	case "serial":
		level = a.serial
	}
	late := fmt.Sprintf("Operation timed out - received only %s responses.", f[0])
	switch result[0] {
	case "Unavailable":
		line := fmt.Sprintf("error 0x1000 {consistency %d, required %s, alive %s} Cannot achieve consistency level %s", code(level), f[0], f[1], level)
		if a.op == "logged batch" && level == "TWO" && f[1] == "0" {
			return []string{line + " for batchlog in local DC, required:2, available:0", line}
		}
		if level == "EACH_QUORUM" && a.replication[0] == 'N' {
			lines := []string{line + " in DC datacenter1", line + " in DC dc1", line + " in DC dc2"}
			if a.op == "counter" && f[1] == "0" { // nobody was there to lead
				lines = append(lines, line)
			}
			return lines
		}
		return []string{line}
	case "ReadTimeout":
		return []string{fmt.Sprintf("error 0x1200 {consistency %d, received %s, required %s, data %s} %s", code(level), f[0], f[1], f[2], late)}
	}
	contentions := ""
	if len(f) > 3 {
		contentions = ", contentions " + f[3]
		late = fmt.Sprintf("CAS operation timed out: received %s of %s required responses after %s contention retries", f[0], f[1], f[3])
	}
	return []string{fmt.Sprintf("error 0x1100 {consistency %d, received %s, required %s, %s%s} %s", code(level), f[0], f[1], f[2], contentions, late)}
}
