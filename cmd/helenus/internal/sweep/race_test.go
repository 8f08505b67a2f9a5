//go:build race

package sweep

// raceDetector says whether the race detector is on. It makes pools drop items, so allocation counts are meaningless.
const raceDetector = true
