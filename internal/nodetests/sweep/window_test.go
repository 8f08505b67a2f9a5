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

// These are the values of undo_window. The window is short, so that its history also expires in virtual time.
const windowOff, windowOn = "0s", "2m"

// windowOf turns the undo window on for half of all keys, and off for the others.
func windowOf(key any) string {
	if inHalf(key) {
		return windowOn
	}
	return windowOff
}

func (r *rig) drawWindow(key any) { r.useWindow(windowOf(key)) }

// useWindow applies to the next start of the rig's nodes.
func (r *rig) useWindow(window string) {
	r.window = window
	r.t.Log("undo_window:", r.window)
	for _, n := range r.nodes {
		r.setWindow(n.cfg)
	}
}

// setWindow gives a node the window that useWindow has chosen, if any.
func (r *rig) setWindow(cfg *config.Config) {
	if r.window != "" {
		_, err := cfg.Set("the test", "undo_window", r.window)
		r.must(err)
	}
}
