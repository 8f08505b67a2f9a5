package java

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the list of classes in docs/java-library.md")

// TestLibraryPage keeps the list of classes and members in the manual equal to the library.
func TestLibraryPage(t *testing.T) {
	const page, head = "../../../docs/java-library.md", "| Class | Members |\n|---|---|\n"
	loadLibrary()
	var rows, exceptions []string
	alike := map[string][]string{} // classes by their members
	for _, c := range classes {
		name := "`" + strings.NewReplacer("java.lang.", "", driver, "types.", "org.apache.cassandra.cql3.functions.", "").Replace(c.name) + "`"
		members := slices.Concat(slices.Sorted(maps.Keys(c.methods)), slices.Sorted(maps.Keys(c.fields)))
		if c.extends(cThrowable) && c != cThrowable {
			exceptions = append(exceptions, name)
		} else if members != nil {
			list := strings.Join(members, ", ")
			alike[list] = append(alike[list], name)
		}
	}
	for members, names := range alike {
		slices.Sort(names)
		rows = append(rows, "| "+strings.Join(names, ", ")+" | "+members+" |\n")
	}
	slices.Sort(rows)
	slices.Sort(exceptions)
	before, _, _ := strings.Cut(string(must(os.ReadFile(page))), head)
	want := before + head + strings.Join(rows, "") + "| Exceptions | " + strings.Join(exceptions, ", ") + " |\n"
	if *rewrite {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if string(must(os.ReadFile(page))) != want {
		t.Error("docs/java-library.md is out of date: run make docs")
	}
}
