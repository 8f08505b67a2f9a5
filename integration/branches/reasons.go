package main

import (
	_ "embed"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// reasons says why a client of one node cannot reach certain branches. The file begins with a description of its format.
//
//go:embed reasons.txt
var reasons string

// place names unreached branches that have a reason.
type place struct {
	word     string // as reasons.txt has it
	at       int    // line in reasons.txt
	contains func(*line) bool
	most     int // of the unreached branches of a line; 0: all
}

// parsePlaces returns the places in a text with the format of reasons.txt.
func parsePlaces(text string) ([]place, error) {
	var places []place
	explained := false
	for i, row := range strings.Split(text, "\n") {
		if !strings.HasPrefix(row, " ") {
			explained = row != "" && !strings.HasPrefix(row, "#")
			continue
		}
		if !explained {
			return nil, fmt.Errorf("reasons.txt:%d: no reason stands above these places", i+1)
		}
		for word := range strings.FieldsSeq(row) {
			p, err := parsePlace(word)
			if err != nil {
				return nil, fmt.Errorf("reasons.txt:%d: %w", i+1, err)
			}
			p.at = i + 1
			places = append(places, p)
		}
	}
	return places, nil
}

var (
	methodPlace = regexp.MustCompile(`^[\w$*]+\.[\w*]+$`)
	linesPlace  = regexp.MustCompile(`^(\w+):(\d{1,5})(?:-(\d{1,5})|/([1-9]))?$`)
)

func parsePlace(word string) (place, error) {
	p := place{word: word}
	switch m := linesPlace.FindStringSubmatch(word); {
	case word == "assert":
		p.contains = func(l *line) bool {
			return strings.HasPrefix(l.text, "assert ") || strings.HasPrefix(l.text, "assert(")
		}
	case methodPlace.MatchString(word):
		matches := func(method string) bool {
			ok, _ := path.Match(word, method) // the pattern is well-formed
			return ok
		}
		p.contains = func(l *line) bool { return slices.ContainsFunc(l.methods, matches) }
	case m != nil:
		// The pattern admits only digits, and a missing number counts as 0.
		first, _ := strconv.Atoi(m[2])
		last, _ := strconv.Atoi(m[3])
		p.most, _ = strconv.Atoi(m[4])
		p.contains = func(l *line) bool { return l.file == m[1] && first <= l.number && l.number <= max(first, last) }
	default:
		return p, fmt.Errorf("%s is neither a method nor a range of lines", word)
	}
	return p, nil
}

// excuse marks the unreached branches that the places name. The error lists the places that name none.
func excuse(lines []*line, places []place) error {
	var stale []error
	for _, p := range places {
		used := false
		for _, l := range lines {
			if l.missed == 0 || !p.contains(l) {
				continue
			}
			used = true
			count := l.missed
			if p.most > 0 {
				count = min(count, p.most)
			}
			l.excused = max(l.excused, count)
		}
		if !used {
			stale = append(stale, fmt.Errorf("reasons.txt:%d: %s has no unreached branch", p.at, p.word))
		}
	}
	return errors.Join(stale...)
}
