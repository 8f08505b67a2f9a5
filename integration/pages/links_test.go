package pages

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
)

var (
	codeBlock   = regexp.MustCompile("(?s)```.*?```")
	localLink   = regexp.MustCompile(`\]\(([\w./-]*)#?([\w-]*)\)`)
	heading     = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\w -]`)
)

// TestLinks checks that each link in the repository's pages leads to a file, and to a heading if it names one.
func TestLinks(t *testing.T) {
	root, pages := os.DirFS(start.Root()), map[string]string{}
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case d.IsDir() && (d.Name()[0] == '.' || slices.Contains([]string{"bin", "node_modules", "target", "venv"}, d.Name())):
			return fs.SkipDir
		case path.Ext(name) != ".md":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		pages[name] = codeBlock.ReplaceAllString(string(text), "")
		return err
	})
	if err != nil || len(pages) == 0 {
		t.Fatal("no pages", err)
	}
	for name, text := range pages {
		for _, m := range localLink.FindAllStringSubmatch(text, -1) {
			target := path.Join(path.Dir(name), cmp.Or(m[1], path.Base(name)))
			if _, err := fs.Stat(root, target); err != nil || m[2] != "" && !hasAnchor(pages[target], m[2]) {
				t.Errorf("%s has the broken link %s", name, m[0][1:])
			}
		}
		if dir, base := path.Split(name); dir == "docs/" && base != "README.md" && !strings.Contains(pages["docs/README.md"], "("+base+")") {
			t.Errorf("docs/README.md does not list %s", base)
		}
	}
}

// hasAnchor reports whether GitHub gives one of a page's headings this anchor.
func hasAnchor(page, anchor string) bool {
	return slices.ContainsFunc(heading.FindAllStringSubmatch(page, -1), func(m []string) bool {
		return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor
	})
}
