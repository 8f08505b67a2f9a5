package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// What a step needs. The week brings that about first, so any steps can follow each other, and a plan stays valid when
// some are left out.
const (
	allUp   = 1 << iota // no member is down
	current             // no member runs the older version, which would not bear the step
	three               // the first data center has three nodes or more
	sound               // no replica has lost rows, so the step cannot destroy the last copy

	calm  = allUp | current
	spare = calm | three | sound
)

// kind is something that an operator, a platform or a machine does.
type kind struct {
	name   string
	weight int
	needs  int
	run    func(*week)
}

// openings are the kinds of a first step.
var openings = []kind{
	{"ring", 6, 0, func(w *week) { w.found(w.newNodes(3 + w.rand.IntN(2))) }},
	{"alone", 2, 0, func(w *week) { w.found(w.newNodes(1)) }},
	{"oldring", 2, 0, (*week).foundOld},
	{"skewring", 2, 0, (*week).foundSkewed},
}

var kinds = []kind{
	{"stop", 5, allUp | sound, (*week).stop},
	{"kill", 5, allUp | sound, (*week).kill},
	{"restart", 3, allUp, (*week).restart},
	{"blackout", 2, allUp, (*week).blackout},
	{"upgrade", 1, allUp, (*week).upgrade},

	{"readdress", 3, calm, (*week).readdress},
	{"swap", 4, calm, (*week).swap},
	{"renumber", 3, calm, (*week).renumber},

	{"wipe", 3, spare, (*week).wipe},
	{"copy", 2, calm, (*week).copyFolder},
	{"putback", 4, spare, (*week).putBack},
	{"clone", 1, calm | three, (*week).clone},
	{"emptylog", 3, spare, (*week).emptyLog},
	{"damage", 4, spare, (*week).damage},

	{"skew", 4, calm, (*week).skew},
	{"glitch", 4, calm, (*week).glitch},
	{"trueclocks", 2, calm, (*week).correctClocks},
	{"leap", 2, calm, (*week).leap},
	{"skewjoin", 1, calm, func(w *week) { w.joinSkewed() }},
	{"latecomer", 1, spare, (*week).latecomer},

	{"fulldisk", 5, calm | sound, (*week).fullDisk},
	{"noinodes", 2, calm | sound, (*week).noInodes},
	{"baddisk", 3, calm | sound, (*week).failingDisk},
	{"stall", 2, calm | sound, (*week).stallingDisk},
	{"powercut", 5, calm | sound, (*week).powerCut},
	{"badindex", 2, calm, (*week).damageIndex},

	{"sicklink", 4, calm | three, (*week).sickLink},
	{"sickdisk", 3, calm | three, (*week).sickDisk},
	{"stutter", 1, calm | three, (*week).stutter},

	{"join", 3, calm, (*week).join},
	{"barejoin", 1, calm | sound, (*week).joinBare},
	{"deadjoin", 1, calm | three, (*week).joinAndDie},
	{"leave", 2, calm | three, (*week).leave},
	{"remove", 2, spare, (*week).remove},
	{"replace", 2, spare, (*week).replace},
	{"disaster", 1, spare, (*week).disaster},
	{"datacenter", 1, calm | three, (*week).dataCenter},
	{"replication", 2, calm | three, (*week).replication},

	{"truncate", 4, calm, (*week).truncate},
	{"recreate", 3, current, (*week).recreate},
	{"alter", 2, current, (*week).checkSchema},
	{"compressor", 3, calm | sound, (*week).changeCompressor},
	{"flush", 3, 0, (*week).flush},
	{"repair", 3, allUp, (*week).repair},
	{"purge", 4, calm, (*week).purge},
	{"away", 2, spare, (*week).away},
	{"snapshot", 2, calm | sound, (*week).snapshot},
	{"reimage", 1, spare, (*week).reimage},
	{"rewind", 1, calm | sound, (*week).rewind},
	{"backup", 1, calm | sound, (*week).backUp},
	{"restore", 2, calm | sound, (*week).restore},

	{"rekey", 0, calm | sound, (*week).rekey},
	{"wrongkey", 0, calm | sound, (*week).wrongKey},
	{"lostkey", 0, calm | sound, (*week).lostKey},
	{"changedkey", 0, calm | sound, (*week).changedKey},
	{"latekey", 0, calm | sound, (*week).lateKey},
}

// closing ends every week.
var closing = kind{"closing", 0, calm, (*week).closeWeek}

// step is a kind, and the seed of the choices within it.
type step struct {
	kind *kind
	seed uint64
}

func (s step) String() string { return fmt.Sprint(s.kind.name, ":", s.seed) }

// plan is an opening and the steps after it.
type plan []step

func (p plan) String() string { return strings.Trim(fmt.Sprint([]step(p)), "[]") }

// early has the kinds that follow an opening for a while. Most others would end its state at once.
var early = map[string][]string{
	"alone":   {"barejoin", "barejoin", "join", "restart", "readdress", "skew", "leap", "fulldisk", "fulldisk", "baddisk", "powercut", "badindex"},
	"oldring": {"upgrade", "upgrade", "upgrade", "stop", "kill", "restart", "repair", "flush"},
}

// draw returns the plan of a seed. Without an older version it has the same steps, but others in place of those that need one.
func draw(seed uint64, steps int, withOld bool) plan {
	r := rand.New(rand.NewPCG(seed, 0))
	p := plan{{weighted(r, openings), r.Uint64N(1000)}}
	first, count := early[p[0].kind.name], 2+r.IntN(5)
	for len(p) < steps {
		s := step{weighted(r, kinds), r.Uint64N(1000)}
		if first != nil && len(p) <= count {
			s.kind = named(kinds, pick(r, first))
		}
		p = append(p, s)
	}
	for i, s := range p {
		if other := insteadOfOld[s.kind.name]; other != "" && !withOld {
			p[i].kind = named(slices.Concat(openings, kinds), other)
		}
	}
	return p
}

var insteadOfOld = map[string]string{"oldring": "ring", "upgrade": "restart"}

// without returns the plan with the opening, and without the steps of some kinds.
func (p plan) without(names []string) plan {
	return append(p[:1:1], slices.DeleteFunc(slices.Clone(p[1:]), func(s step) bool { return slices.Contains(names, s.kind.name) })...)
}

// until returns the plan up to where it has had steps of some kinds in this order, or nil if it never has.
func (p plan) until(names []string) plan {
	for i, s := range p {
		if s.kind.name == names[0] {
			if names = names[1:]; len(names) == 0 {
				return p[:i+1]
			}
		}
	}
	return nil
}

func (p plan) needsOld() bool {
	return slices.ContainsFunc(p, func(s step) bool { return insteadOfOld[s.kind.name] != "" })
}

func weighted(r *rand.Rand, from []kind) *kind {
	var urn []*kind
	for i := range from {
		urn = append(urn, slices.Repeat([]*kind{&from[i]}, from[i].weight)...)
	}
	return pick(r, urn)
}

func named(from []kind, name string) *kind {
	if i := slices.IndexFunc(from, func(k kind) bool { return k.name == name }); i >= 0 {
		return &from[i]
	}
	return nil
}

// parse reads what plan.String has written.
func parse(text string) (p plan, err error) {
	from := openings
	for word := range strings.FieldsSeq(text) {
		name, number, _ := strings.Cut(word, ":")
		s := step{kind: named(from, name)}
		if s.seed, err = strconv.ParseUint(number, 10, 64); err != nil || s.kind == nil {
			return nil, fmt.Errorf("%q cannot be step %d", word, len(p)+1)
		}
		p, from = append(p, s), kinds
	}
	if p == nil {
		return nil, fmt.Errorf("%q has no steps", text)
	}
	return p, nil
}
