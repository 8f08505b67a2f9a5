package schema

import (
	"bytes"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

func withFunctions(t *testing.T, body string) *Snapshot {
	t.Helper()
	point := &UserType{Kind: types.UDT, Keyspace: "k", Name: "point", Fields: []string{"x"}, Elems: []*types.Type{types.TInt}}
	s, err := Restore(NewSnapshot(), []Change{
		&PutKeyspace{Name: "k"}, &PutType{point},
		&PutFunction{&Function{Keyspace: "k", Name: "step", Args: []*types.Type{types.TText, point}, ArgNames: []string{"s", "P"}, Returns: types.TText, Body: body}},
		&PutFunction{&Function{Keyspace: "k", Name: "all", Args: []*types.Type{point}, Returns: types.TText, Aggregate: &Aggregate{
			StateFunc: "step", StateType: types.TText, Initial: []byte{},
		}}},
	}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestFunctionsAreStored takes the way of a snapshot of the metadata log. The aggregate's name sorts before that of its
// function, and its first state is empty, not null.
func TestFunctionsAreStored(t *testing.T) {
	s := withFunctions(t, "return s;")
	var decoded []Change
	for _, c := range s.Changes() {
		b := AppendChange(nil, c)
		d, err := DecodeChange(b)
		if err != nil || !bytes.Equal(AppendChange(nil, d), b) {
			t.Fatalf("%T: %v", c, err)
		}
		if _, isFunction := c.(*PutFunction); isFunction != (b[0] == 3) {
			t.Errorf("%T has format %d", c, b[0])
		}
		for n := range b {
			if _, err := DecodeChange(b[:n]); err == nil {
				t.Errorf("%d bytes of %T were decoded", n, c)
			}
		}
		decoded = append(decoded, d)
	}
	again, err := Restore(NewSnapshot(), decoded, 0)
	if err != nil || again.Version != s.Version || again.Keyspaces.At("k").Functions[0].Aggregate.Initial == nil {
		t.Errorf("restored: %v", err)
	}
	if other := withFunctions(t, "return null;"); other.Version == s.Version {
		t.Error("the version does not depend on a body")
	}
	step := s.Keyspaces.At("k").Functions[1]
	if _, err := Apply(s, &RemoveFunction{"k", step.Name, step.Args}); err == nil {
		t.Error("the function of an aggregate was removed")
	}
}

func TestFunctionFollowsItsTypes(t *testing.T) {
	s := withFunctions(t, "return s;")
	s.Keyspaces.At("k").Functions[1].Compiled(func() any { return "old" })
	wider := &UserType{Kind: types.UDT, Keyspace: "k", Name: "point", Fields: []string{"x", "y"}, Elems: []*types.Type{types.TInt, types.TInt}}
	next, err := Apply(s, &PutType{wider})
	if err != nil {
		t.Fatal(err)
	}
	f := next.Keyspaces.At("k").Functions[1]
	if !f.Args[1].Equal(wider) || f.Compiled(func() any { return "new" }) != "new" || len(s.Keyspaces.At("k").Functions[1].Args[1].Fields) != 1 {
		t.Errorf("after ALTER TYPE: %+v", f)
	}
}

// TestBodyStaysText checks that no body can end the statement that DESCRIBE prints.
func TestBodyStaysText(t *testing.T) {
	for body, want := range map[string]string{`"$$" + 'a'`: `AS '"$$" + ''a''';`, "// $": "AS '// $';", "$ '": "AS $$$ '$$;"} {
		if got := createFunction(withFunctions(t, body).Keyspaces.At("k").Functions[1]); !strings.HasSuffix(got, want) {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
}
