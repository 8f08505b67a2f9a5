package guardrail

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Client is the sender of a request.
type Client interface {
	// Exempt reports whether the client is a superuser. It is only called after a violation.
	Exempt() bool
}

// Guard checks the guardrails for one request or one SSTable. A nil Guard allows everything. Its errors are *cql.Error. It is not safe for
// concurrent use.
type Guard struct {
	rails    *Rails
	config   *Config
	client   Client // nil for the node's own work, whose violations are only logged
	warnings []string
}

// CellBytes is the overhead in bytes that each cell adds to the size of a collection. The cell's path and value are counted separately.
const CellBytes = 20

// maxWarnings limits the warnings about one request. Each element of a collection can cause one.
const maxWarnings = 100

// On reports whether a rule has to be checked.
func (g *Guard) On(r Rule) bool { return g != nil && g.config.On(r) }

// Mark returns the number of warnings so far.
func (g *Guard) Mark() int {
	if g == nil {
		return 0
	}
	return len(g.warnings)
}

// Rewind drops the warnings that were added since an earlier call of Mark, whose result it takes. Call Rewind before repeating a step of
// the request.
func (g *Guard) Rewind(mark int) {
	if g != nil {
		g.warnings = g.warnings[:mark]
	}
}

// Take returns the warnings for the client and forgets them. A violation that made the request fail is among the warnings too.
func (g *Guard) Take() (warnings []string) {
	if g != nil {
		warnings, g.warnings = g.warnings, nil
	}
	return warnings
}

// violate reports a violation. It returns an error if the request must be refused.
func (g *Guard) violate(r Rule, l level, text string) error {
	if g.client != nil && g.client.Exempt() {
		return nil
	}
	x := &rules[r]
	text = "Guardrail " + cmp.Or(x.name, x.stem) + " violated: " + text
	if x.reason != "" {
		text = strings.TrimSuffix(text, ".") + ". " + x.reason
	}
	g.rails.logViolation(r, l, text)
	if g.client == nil {
		return nil
	}
	if len(g.warnings) < maxWarnings {
		g.warnings = append(g.warnings, text)
	}
	if l == fail {
		return cql.Invalidf("%s", text)
	}
	return nil
}

// Exceeds reports whether n is above a threshold of r.
func (g *Guard) Exceeds(r Rule, n int64) bool {
	if g == nil {
		return false
	}
	v := &g.config.values[r]
	return v[warn].on && n > v[warn].n || v[fail].on && n > v[fail].n
}

// Limit compares n with the thresholds of the guardrail r. The parameter "what" names the checked object in the warning or error.
func (g *Guard) Limit(r Rule, n int64, what string) error {
	if !g.On(r) {
		return nil
	}
	return g.limit(r, n, what)
}

func (g *Guard) limit(r Rule, n int64, what string) error {
	for _, l := range [...]level{fail, warn} {
		v := &g.config.values[r][l]
		limit := v.n
		switch r {
		case MaxTimestamp:
			limit = time.Now().UnixMicro() + limit
		case MinTimestamp:
			limit = time.Now().UnixMicro() - limit
		}
		beyond := n > limit
		if r == MinReplication || r == MinTimestamp {
			beyond = n < limit
		}
		if !v.on || !beyond {
			continue
		}
		text, word := rules[r].text, "warning"
		if l == fail {
			text, word = cmp.Or(rules[r].failText, text), "failure"
		}
		return g.violate(r, l, strings.NewReplacer("$what", what, "$value", fmt.Sprint(n), "$limit", fmt.Sprint(limit), "$level", word).Replace(text))
	}
	return nil
}

// Use is called when a request uses the feature that the guardrail r controls. It returns an error if the guardrail forbids the feature.
func (g *Guard) Use(r Rule) error { return g.UseAs(r, rules[r].text) }

// UseAs is called when a request uses the feature that the guardrail r controls. It returns an error if the guardrail forbids the feature.
// The parameter "feature" is the name that the warning or error shows.
func (g *Guard) UseAs(r Rule, feature string) error {
	switch {
	case !g.On(r):
		return nil
	case g.config.values[r][fail].on:
		return g.violate(r, fail, feature+" is not allowed")
	}
	return g.violate(r, warn, feature+" is not recommended")
}

// Forbids reports whether the guardrail r disables a feature for this client.
func (g *Guard) Forbids(r Rule) bool {
	return g != nil && g.config.values[r][fail].on && !g.client.Exempt()
}

// Levels checks the consistency levels of a request against ReadLevels or WriteLevels.
func (g *Guard) Levels(r Rule, levels ...cql.Consistency) error {
	if !g.On(r) {
		return nil
	}
	_, err := g.values(r, levelNames(levels))
	return err
}

// Properties checks the names of table properties against the guardrails. It returns the properties that must be ignored.
func (g *Guard) Properties(names []string) (ignored []string, err error) {
	if g == nil {
		return nil, nil
	}
	return g.values(TableProperties, slices.Sorted(slices.Values(names)))
}

var valuesTexts = [...]string{
	fail:   "Provided values %s are not allowed for %s (disallowed values are: %s)",
	ignore: "Ignoring provided values %s as they are not supported for %s (ignored values are: %s)",
	warn:   "Provided values %s are not recommended for %s (warned values are: %s)",
}

func (g *Guard) values(r Rule, given []string) (ignored []string, err error) {
	for _, l := range [...]level{fail, ignore, warn} {
		listed := g.config.values[r][l].words
		found := sliceutil.Filter(given, func(v string) bool { return slices.Contains(listed, v) && !slices.Contains(ignored, v) })
		if len(found) == 0 || g.client.Exempt() {
			continue
		}
		if err := g.violate(r, l, fmt.Sprintf(valuesTexts[l], bracketed(found), rules[r].text, bracketed(listed))); err != nil {
			return nil, err
		}
		if l == ignore {
			ignored = found
		}
	}
	return ignored, nil
}
