package main

import (
	"io"
	"slices"
	"strings"
	"testing"
)

func TestReasonsAreWellFormed(t *testing.T) {
	if places, err := parsePlaces(reasons); err != nil || len(places) == 0 {
		t.Fatalf("%d places: %v", len(places), err)
	}
	for _, text := range []string{"  A.b\n", "# A heading\n  A.b\n", "Why.\n\n  A.b\n", "Why.\n  A:x\n"} {
		if _, err := parsePlaces(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestExcuse(t *testing.T) {
	lines := []*line{
		{file: "A", number: 10, text: "assert x;", methods: []string{"A.f"}, missed: 2},
		{file: "A", number: 20, methods: []string{"A$B.equals"}, missed: 4},
		{file: "A", number: 30, methods: []string{"A.g"}, missed: 3},
		{file: "A", number: 40, methods: []string{"A.h"}, reached: 2},
		{file: "C", number: 20, methods: []string{"C.f"}, missed: 2},
	}
	places, err := parsePlaces("Why.\n  assert A$*.equals A:20-25 A:30/1\n  A.h\n")
	if err != nil {
		t.Fatal(err)
	}
	err = excuse(lines, places)
	if err == nil || err.Error() != "reasons.txt:3: A.h has no unreached branch" {
		t.Errorf("the error is %v", err)
	}
	for i, want := range []int{2, 4, 1, 0, 0} {
		if lines[i].excused != want {
			t.Errorf("%s:%d has %d branches with a reason, not %d", lines[i].file, lines[i].number, lines[i].excused, want)
		}
	}
}

func TestGoals(t *testing.T) {
	lines := []*line{
		{pkg: "cql3.statements", reached: 9, missed: 3, excused: 2},
		{pkg: "cql3.conditions", reached: 10},
		{pkg: "cql3.restrictions", reached: 10},
		{pkg: "db.rows", missed: 100},
	}
	if err := printTable(io.Discard, lines); err != nil {
		t.Error(err)
	}
	lines[0].excused = 1
	if err := printTable(io.Discard, lines); err == nil || !strings.HasPrefix(err.Error(), "cql3.statements: 81.8 %") {
		t.Errorf("the error is %v", err)
	}
}

func TestParseListing(t *testing.T) {
	methods := parseListing(`Compiled from "A.java"
public final class org.example.A$B<T extends org.example.C> extends org.example.D {
  private final int field;
  org.example.A$B(int);
    LineNumberTable:
      line 3: 0
  public java.util.List<T> f(org.example.C);
    LineNumberTable:
      line 5: 0
  private static boolean lambda$f$0(T);
    LineNumberTable:
      line 5: 0
      line 6: 4
  static {};
    LineNumberTable:
      line 9: 0
}
`)
	for number, want := range map[int]string{3: "A$B.B", 5: "A$B.f", 6: "A$B.f", 9: "A$B.static"} {
		if got := methods[position{"A", number}]; !slices.Equal(got, []string{want}) {
			t.Errorf("line %d belongs to %v, not to %s", number, got, want)
		}
	}
}
