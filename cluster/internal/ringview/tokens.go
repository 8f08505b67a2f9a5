package ringview

import (
	"regexp"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// ParseRanges parses a list of token ranges, such as "(1,2],(5,9]". An empty text means the whole ring.
func (v *View) ParseRanges(text string) (token.Ranges, error) {
	by := v.opts.Partitioner
	if text == "" {
		return token.Union(by, token.Range{}), nil
	}
	shape := regexp.MustCompile(`\(\s*(-?\w+)\s*,\s*(-?\w+)\s*\]`)
	if rest := strings.Trim(shape.ReplaceAllString(text, ""), ", "); rest != "" {
		return nil, operations.Argument("Unexpected string: %s", rest)
	}
	var list []token.Range
	for _, m := range shape.FindAllStringSubmatch(text, -1) {
		r, err := v.ParseRange(m[1], m[2])
		if err != nil {
			return nil, err
		}
		list = append(list, r)
	}
	return token.Union(by, list...), nil
}

// ParseRange parses the two ends of a token range that an operator has given.
func (v *View) ParseRange(start, end string) (r token.Range, err error) {
	if r.Start, err = v.ParseToken(start); err == nil {
		r.End, err = v.ParseToken(end)
	}
	return r, err
}

// ParseToken parses a token that an operator has given.
func (v *View) ParseToken(text string) (token.Token, error) {
	t, err := v.opts.Partitioner.Parse(text)
	if err != nil {
		_, name, _ := strings.Cut(v.opts.Partitioner.Class(), "dht.")
		return t, operations.Failed("Invalid token for %s. Got %s", name, text)
	}
	return t, nil
}

// RangeText formats a token range as "(1,2]".
func (v *View) RangeText(r token.Range) string {
	return "(" + v.opts.Partitioner.Format(r.Start) + "," + v.opts.Partitioner.Format(r.End) + "]"
}

// TokenTexts returns the tokens of a node as system.local shows them.
func TokenTexts(p token.Partitioner, x *ring.Node) []string {
	return sliceutil.Map(x.Tokens, func(t token.Token) string { return p.Format(t) })
}
