package guardtest

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// situation is a state of a cluster that nodetool checkup calls unsafe.
type situation struct {
	name string
	// findings has a part of the text of each finding that the operator must get and obey, in that order. Others may follow.
	findings []string
	// bringAbout starts the cluster and harms it. It also gives the operator the remedies for advice that is no command.
	bringAbout func(*testing.T) *operator
}

func allSituations(vault string) []situation {
	return slices.Concat(ringSituations, protectionSituations(vault), healthSituations, diskSituations, feedSituations, undoSituations)
}

// TestAdviceLeadsToSafety obeys nodetool checkup until it calls the cluster safe. The cluster must then have all rows without one more node.
func TestAdviceLeadsToSafety(t *testing.T) {
	harness.Tier2(t)
	for i, s := range allSituations(startVault(t)) {
		t.Run(s.name, func(t *testing.T) {
			if i > 1 {
				harness.Tier3(t)
			}
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				o := s.bringAbout(t)
				for _, part := range s.findings {
					o.obey(o.finding(part))
				}
				// A situation may have side effects, such as too few replicas of the roles. Its own findings must not come back.
				for further := 0; o.checkup().Verdict != operations.Safe; further++ {
					f := o.finding("")
					if further == 3 || slices.ContainsFunc(s.findings, func(part string) bool { return strings.Contains(textOf(f), part) }) {
						t.Fatal("the advice has not helped: ", textOf(f))
					}
					o.obey(f)
				}
				o.loseLast()
				for table, want := range o.rows {
					if got := o.count(cql.Quorum, "SELECT p FROM "+table); got != want {
						t.Errorf("without one more node, QUORUM has %d rows of %s, want %d", got, table, want)
					}
				}
			})
		})
	}
}

func (o *operator) checkup() (c operations.Checkup) {
	if o.application != nil {
		o.application()
	}
	out, _ := site.ToolAt(harness.Context(o.T), o.machines[0].host+":7199", "checkup", "-F", "json") // the findings say more than the exit code
	must(o.T, json.NewDecoder(strings.NewReader(out)).Decode(&c))
	return c
}

// finding returns the first unsafe finding that has a text.
func (o *operator) finding(part string) operations.Finding {
	var others []string
	for _, c := range o.checkup().Checks {
		for _, f := range c.Findings {
			if f.Verdict == operations.Unsafe && strings.Contains(textOf(f), part) {
				return f
			}
			if f.Verdict != operations.Unknown || c.Name == "nodes" {
				others = append(others, string(f.Verdict)+": "+textOf(f))
			}
		}
	}
	o.Fatalf("no unsafe finding has %q:\n%s", part, strings.Join(others, "\n"))
	return operations.Finding{}
}

func textOf(f operations.Finding) string { return f.Problem + " " + f.Fix + " " + f.Command }

// obey runs the command of a finding once, as it stands, and does what its text says. A command that changes something comes after the
// remedy, and one that only reports comes before it.
func (o *operator) obey(f operations.Finding) {
	text := textOf(f)
	o.Log(text)
	reports := strings.HasSuffix(f.Command, " feeds") || strings.Contains(f.Command, " list")
	if reports {
		text += "\n" + o.machines[0].tool(strings.Fields(f.Command)[1:]...)
	}
	helped := false
	for _, part := range slices.Sorted(maps.Keys(o.remedies)) {
		if strings.Contains(text, part) {
			o.remedies[part](text)
			helped = true
		}
	}
	if f.Command != "" && !reports {
		o.runCommand(f.Command)
	} else if !helped {
		o.Fatal("the operator does not know what to do: ", text)
	}
	time.Sleep(time.Minute)
}

func (o *operator) runCommand(command string) {
	switch words := strings.Fields(command); {
	case command == "helenus backup STORE":
		o.backUp()
	case words[0] == "helenus":
		flags := map[string]string{}
		for pair := range slices.Chunk(words[2:], 2) {
			flags[pair[0]] = pair[1]
		}
		o.startNode(flags)
	case words[len(words)-1] == "HASH":
		hash, err := auth.Hash(o.password)
		must(o.T, err)
		o.runCommand(strings.Replace(command, "HASH", hash, 1))
	case words[0] == "nodetool":
		o.machines[0].tool(words[1:]...)
	case strings.Contains(command, "NEW_PASSWORD"): // this one must not work as it stands, because everybody would know the password
		o.run(strings.Replace(command, "NEW_PASSWORD", "'my own'", 1))
		o.password = "my own"
	default:
		o.run(command)
	}
}
