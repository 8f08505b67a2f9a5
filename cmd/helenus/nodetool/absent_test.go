package nodetool

import (
	"bytes"
	"os"
	"slices"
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
	if !strings.Contains(absence("sjk").Error(), "no JVM") {
		t.Error(absence("sjk"))
	}
}

// TestCassandrasVerbs goes through the verbs and options that nodetool help of Cassandra 5.0.6 lists.
func TestCassandrasVerbs(t *testing.T) {
	text, err := os.ReadFile("testdata/options.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		v, ok := verbs[words[0]]
		if !ok {
			if absent[words[0]] == "" && words[0] != "help" {
				t.Errorf("%s is missing, and nothing says why", words[0])
			}
			continue
		}
		for _, name := range words[1:] {
			if !slices.ContainsFunc(append(v.options, format), func(o option) bool { return slices.Contains(o.names, name) }) {
				t.Errorf("%s has no option %s", words[0], name)
			}
		}
	}
}
