package harness

import (
	"slices"
	"strings"
	"testing"
)

// Prerequisite is something that a test needs from the machine or from the build.
type Prerequisite string

// These are the only reasons, besides its tier, for which a test may be skipped.
const (
	Root           Prerequisite = "root's rights"
	Linux          Prerequisite = "Linux"
	Unix           Prerequisite = "a system other than Windows"
	TwoCores       Prerequisite = "two cores"
	HugePages      Prerequisite = "huge pages on request"
	Namespaces     Prerequisite = "user and network namespaces"
	Addresses      Prerequisite = "loopback addresses besides 127.0.0.1"
	Disk           Prerequisite = "a temporary folder or a cache folder on ext4 or XFS"
	Gofmt          Prerequisite = "gofmt and a shell"
	PlainProgram   Prerequisite = "a program without build tags in HELENUS_BIN"
	NoRaceDetector Prerequisite = "a build without the race detector, which distorts time and memory"
)

// optionalInCI lists what a run of CI may lack. Hosted runners give no root and not always huge pages, and CI also runs the tests
// of the race detector without it.
var optionalInCI = []Prerequisite{Root, HugePages, NoRaceDetector}

// The messages of skipped tests begin with one of these texts.
const (
	skippedForTier = "this test runs with " + tierVariable + "="
	skippedForLack = "this test needs "
)

// Need skips a test unless a prerequisite is present.
func Need(t testing.TB, p Prerequisite, present bool) {
	t.Helper()
	if !present {
		t.Skip(skippedForLack + string(p))
	}
}

// ExcusesSkip reports whether CI accepts the skip of a test that has printed the given output.
func ExcusesSkip(output string) bool {
	return strings.Contains(output, skippedForTier) ||
		slices.ContainsFunc(optionalInCI, func(p Prerequisite) bool { return strings.Contains(output, skippedForLack+string(p)) })
}
