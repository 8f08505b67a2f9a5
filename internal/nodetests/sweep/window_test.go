package sweep

import (
	"fmt"
	"hash/fnv"
	"os"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
)

// inHalf returns true for half of all keys, such as seeds or the names of cases. HELENUS_SEED chooses another half.
func inHalf(key ...any) bool {
	sum := fnv.New64()
	fmt.Fprint(sum, key, os.Getenv("HELENUS_SEED"))
	return harness.Rand(sum.Sum64()).IntN(2) == 0
}

// drawWindow turns the undo window on for half of all keys, and off for the others. It applies to the next start of the rig's nodes. The
// window is short, so that its history also expires in virtual time.
func (r *rig) drawWindow(key any) {
	r.window = "0s"
	if inHalf(key) {
		r.window = "2m"
	}
	r.t.Log("undo_window:", r.window)
	for _, n := range r.nodes {
		r.setWindow(n.cfg)
	}
}

// setWindow gives a node the window that drawWindow has chosen, if any.
func (r *rig) setWindow(cfg *config.Config) {
	if r.window != "" {
		_, err := cfg.Set("the test", "undo_window", r.window)
		r.must(err)
	}
}
