//go:build race

package harness

// Race says whether the race detector is on. It changes what code allocates and how long it takes.
const Race = true
