package smoke

import (
	"bytes"
	"os"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
)

// TestNoTemplateEvaluator guards the size of the program. The evaluator of text/template looks methods up by name, so the linker must keep
// every exported method of every reachable type, which adds about 10 MB. One call of cobra's SetVersionTemplate or SetHelpTemplate links it.
func TestNoTemplateEvaluator(t *testing.T) {
	path, err := start.Binary()
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// Even a stripped program has the names of its functions, for stack traces.
	if !bytes.Contains(program, []byte("cobra.(*Command).ExecuteC")) {
		t.Fatal("the names of functions cannot be found in", path)
	}
	if bytes.Contains(program, []byte("text/template.(*state).evalField")) {
		t.Error("the program links the evaluator of text/template; go build -ldflags=-dumpdep ./cmd/helenus shows what calls it")
	}
}
