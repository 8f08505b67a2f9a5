package check

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

// TestOnlyExcusedFailuresAreRepeated has a check that fails once, in a client in Go and in the output of another program.
func TestOnlyExcusedFailuresAreRepeated(t *testing.T) {
	only := func(excused string) func(string) bool { return func(reason string) bool { return reason == excused } }
	for name, c := range map[string]struct {
		excuses func(string) bool
		want    string
	}{
		"no node is killed": {nil, Failed},
		"another reason":    {only("timeout"), Failed},
		"a killed node":     {only("EOF"), Again},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, calls := Want{Nodes: 3, Excuses: c.excuses}, 0
			run := w.Run(map[string]func() error{"connect": func() error {
				calls++
				if calls == 1 {
					return errors.New("EOF")
				}
				return nil
			}})
			parsed := w.Parse(strings.NewReader("connect\tagain\tEOF\nconnect\tok\n"))
			repeated := slices.Contains(run, Result{"connect", OK, ""})
			if run[0].State != c.want || parsed[0].State != c.want || repeated != (c.want == Again) {
				t.Errorf("%s: the results are %v and %v, want %s first", name, run, parsed, c.want)
			}
		})
	}
}
