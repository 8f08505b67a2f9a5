package fql

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
)

// result is the answer of one server to a replayed request. Equal answers have equal digests. Errors are compared only by their codes.
type result struct {
	Number     int         `json:"number"`
	Target     string      `json:"target"`
	Statements []statement `json:"statements"`
	Rows       int         `json:"rows"`
	Digest     string      `json:"digest"`
	Error      string      `json:"error,omitempty"`
}

func differ(results []result) bool {
	return slices.ContainsFunc(results, func(r result) bool { return r.Digest != results[0].Digest })
}

func report(out io.Writer, results []result) {
	for _, s := range results[0].Statements {
		fmt.Fprintf(out, "request %d: %q %v\n", results[0].Number, s.Query, s.Values)
	}
	for _, r := range results {
		if r.Error != "" {
			fmt.Fprintf(out, "  %s: %s %q\n", r.Target, r.Digest, r.Error)
		} else {
			fmt.Fprintf(out, "  %s: %d rows, digest %s\n", r.Target, r.Rows, r.Digest)
		}
	}
}

// Compare reads result files that Replay wrote, and prints the requests whose results differ. It returns an error if any do.
func Compare(paths []string, out io.Writer) error {
	var inputs []*json.Decoder
	for _, path := range paths {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		inputs = append(inputs, json.NewDecoder(f))
	}
	compared, differing := 0, 0
	for ; slices.ContainsFunc(inputs, (*json.Decoder).More); compared++ {
		results := make([]result, len(inputs))
		for i, in := range inputs {
			if err := in.Decode(&results[i]); err != nil {
				return fmt.Errorf("%s has no result for request %d: %w", paths[i], compared+1, err)
			}
			if results[i].Digest == "" || !reflect.DeepEqual(results[i].Statements, results[0].Statements) {
				return fmt.Errorf("%s: request %d: the files are not results of the same log", paths[i], compared+1)
			}
		}
		if differ(results) {
			differing++
			report(out, results)
		}
	}
	fmt.Fprintf(out, "%d requests compared, %d differ\n", compared, differing)
	switch {
	case compared == 0:
		return errors.New("the files have no results")
	case differing > 0:
		return errors.New("the results differ")
	}
	return nil
}
