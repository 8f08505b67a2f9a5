package backup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// cause is the reason why a backup may lack rows. Its text is the operator's warning, with a place for the keyspaces or tables.
type cause string

const (
	migrating cause = "the backup may lack rows of %s. A migration had not switched yet, so only a backup of its origin has them all"
	lost      cause = "the backup lacks rows of %s that all of their replicas had lost"
	owed      cause = "the backup may lack the rows of %s that nodetool status showed as owed"
	// skipped is the only cause that leaves the backup complete, because every range had a replica that was up.
	skipped cause = "the backup lacks the writes to %s that only the nodes which were down had"
)

// lack says that a backup may lack rows of a keyspace, or of one of its tables.
type lack struct {
	cause           cause
	keyspace, table string
}

func (l lack) name() string { return strings.TrimSuffix(l.keyspace+"."+l.table, ".") }

// lacks returns what the backup may lack of some of its keyspaces. Every command that judges a backup asks this function.
func (m *Manifest) lacks(keyspaces []string) (all []lack) {
	for _, name := range among(m.Keyspaces, keyspaces) {
		if slices.Contains(m.Partial, name) {
			all = append(all, lack{migrating, name, ""})
		}
		for _, table := range m.Lost[name] {
			all = append(all, lack{lost, name, table})
		}
		if slices.Contains(m.Owed, name) {
			all = append(all, lack{owed, name, ""})
		}
		if m.SkippedNodes {
			all = append(all, lack{skipped, name, ""})
		}
	}
	return all
}

func among(names, all []string) []string {
	return sliceutil.Filter(names, func(name string) bool { return slices.Contains(all, name) })
}

// namesOf returns the keyspaces and tables that lack rows for one of the given causes.
func namesOf(all []lack, causes ...cause) []string {
	return sortedSet(sliceutil.Map(sliceutil.Filter(all, func(l lack) bool { return slices.Contains(causes, l.cause) }), lack.name))
}

// partialIn returns the keyspaces and tables that make the backup partial.
func (m *Manifest) partialIn() []string { return namesOf(m.lacks(m.Keyspaces), migrating, lost, owed) }

// IsPartial reports whether the backup may lack whole ranges of rows.
func (m *Manifest) IsPartial() bool { return len(m.partialIn()) > 0 }

// checkWhole returns an error if one of the lacks makes a backup partial, unless the operator has accepted that.
func checkWhole(all []lack, accepted bool) error {
	reasons := reasonsOf(all, migrating, lost, owed)
	if len(reasons) == 0 || accepted {
		return nil
	}
	return fmt.Errorf("%s\nChoose another backup with --name, or give --partial to restore what this one has", strings.Join(reasons, "\n"))
}

// State returns "complete", or "partial" if the backup may lack whole ranges of rows, or "incomplete" if it has not been finished.
func (m *Manifest) State() string {
	switch {
	case !m.Complete:
		return "incomplete"
	case m.IsPartial():
		return "partial"
	}
	return "complete"
}

// Warnings returns a line for each reason why the backup may lack rows.
func (m *Manifest) Warnings() []string { return warningsOf(m.lacks(m.Keyspaces)) }

func warningsOf(all []lack) []string {
	return sliceutil.Map(reasonsOf(all, migrating, lost, owed, skipped), func(reason string) string { return "Warning: " + reason })
}

// reasonsOf returns a sentence for each of the given causes that occurs among the lacks.
func reasonsOf(all []lack, causes ...cause) (lines []string) {
	for _, c := range causes {
		if names := namesOf(all, c); len(names) > 0 {
			lines = append(lines, fmt.Sprintf(string(c), strings.Join(names, ", ")))
		}
	}
	return lines
}

func (r *Report) warnOf(all []lack) {
	for _, line := range warningsOf(all) {
		r.printf("%s", line)
	}
}

// hasDebtors reports whether each node that owes rows of a keyspace, as far as node n knows, takes part in the backup and names those rows.
func (c *Cluster) hasDebtors(n *node, keyspace string) bool {
	debtors := n.Debtors[keyspace]
	return len(debtors) > 0 && sliceutil.All(debtors, func(host schema.UUID) bool {
		debtor := c.node(host)
		return debtor != nil && len(debtor.Held[keyspace]) > 0
	})
}

// noteLacks adds to the manifest what the nodes' layouts say about owed and lost rows. It is called before and after the snapshot. Rows
// count as lost only in a range for which no node of the backup has a whole copy.
func (m *Manifest) noteLacks(c *Cluster) error {
	damaged := map[schema.UUID]bool{}
	for _, n := range c.nodes {
		for _, name := range among(n.Owed, m.Keyspaces) {
			if !c.hasDebtors(n, name) {
				m.Owed = sortedSet(append(m.Owed, name))
			}
		}
		for id := range n.Intact {
			damaged[id] = true
		}
	}
	if len(damaged) == 0 {
		return nil
	}
	s, err := decodeSchema(m.Schema)
	if err != nil {
		return err
	}
	p, err := token.ByClass(m.Partitioner)
	if err != nil {
		return err
	}
	for id := range damaged {
		t := s.ByID.At(id)
		if t == nil || t.View != nil || !slices.Contains(m.Keyspaces, t.Keyspace) {
			continue
		}
		copies := make([]spans, len(c.nodes))
		for i, n := range c.nodes {
			intact, hasLost := n.Intact[id]
			if !hasLost {
				intact = n.Spans[t.Keyspace]
			}
			if copies[i], err = parseSpans(p, intact); err != nil {
				return err
			}
		}
		if !coverRing(copies) {
			if m.Lost == nil {
				m.Lost = map[string][]string{}
			}
			m.Lost[t.Keyspace] = sortedSet(append(m.Lost[t.Keyspace], t.Name))
		}
	}
	return nil
}
