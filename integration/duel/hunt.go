package main

import (
	"fmt"
	"strings"

	"github.com/helenusdb/helenus/integration/oracle"
)

// hunted is the result of running scripts in search of internal errors.
type hunted struct {
	statements, errors int
	internal           []string // statements that ended in an internal error, with that error
}

// hunt runs the scripts for a range of seeds and collects internal errors. Arithmetic overflow does not count, because
// Cassandra answers it with an internal error too. A lost connection ends the hunt with an error.
func hunt(address string, first, last uint64, what recipe) (h hunted, err error) {
	for seed := first; seed <= last; seed++ {
		s, err := oracle.ParseScript("hunt", script("o_hunt", seed, what))
		if err != nil {
			return h, fmt.Errorf("seed %d: %w", seed, err)
		}
		for i := range s.Steps {
			s.Steps[i].Wait = 0
		}
		r := oracle.NewRunner(address)
		answers, err := r.Run(s)
		r.Close()
		for _, a := range answers {
			h.statements++
			for _, line := range a.Lines {
				if strings.HasPrefix(line, "error ") {
					h.errors++
				}
				if strings.HasPrefix(line, "error 0x0000") && !strings.Contains(line, "java.lang.ArithmeticException") {
					h.internal = append(h.internal, fmt.Sprintf("seed %d: %s\n  %s", seed, a.Title, line))
				}
			}
		}
		if err != nil {
			return h, fmt.Errorf("seed %d, after %d statements: %w", seed, len(answers), err)
		}
	}
	return h, nil
}
