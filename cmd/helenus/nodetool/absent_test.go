package nodetool

import (
	"bytes"
	"strings"
	"testing"
)

// TestAbsentVerbs checks that an unsupported verb is reported as such, whatever its options.
func TestAbsentVerbs(t *testing.T) {
	for name := range absent {
		if _, ok := verbs[name]; ok {
			t.Errorf("%s is here", name)
		}
		for _, args := range [][]string{{name, "-pr", "ks"}, {"-p", "1", name}, {"help", name}} {
			var out, errs bytes.Buffer
			code := Run(t.Context(), args, &out, &errs)
			if code != exitFailed || out.Len() > 0 || !strings.HasPrefix(errs.String(), "error: "+name+" is not supported") {
				t.Errorf("%v: exit code %d, %s%s", args, code, out.String(), errs.String())
			}
		}
	}
	if !strings.Contains(absence("move").Error(), "tokens of a node do not change") {
		t.Error(absence("move"))
	}
}
