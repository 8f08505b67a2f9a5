package applications

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// outcomes reads a list in which "!" is an error, "-" is an answer without rows, and commas separate the rows of any other answer.
func outcomes(text string) []outcome {
	return sliceutil.Map(strings.Fields(text), func(word string) outcome {
		switch word {
		case "!":
			return outcome{Error: "timeout"}
		case "-":
			return outcome{}
		}
		return outcome{Rows: strings.Split(word, ",")}
	})
}

// TestJudges checks that the models refuse each kind of wrong answer, and accept what errors can explain.
func TestJudges(t *testing.T) {
	var a author
	history := []operation{{call: call{Take: applied}, written: 1}, a.setRegister(2), a.readRegister()}
	register := func(seen string, repeats bool) error { return judgeRegister(history, outcomes(seen), repeats) }
	overwrites := func(writes, read string, ordered bool) error {
		return judgeOverwrites(outcomes(writes), outcomes(read)[0], ordered)
	}
	doubled, err := countedUpdates("17")
	if err != nil {
		t.Fatal(err)
	}
	for name, verdict := range map[string]error{
		"rows or an error":        judgeRows(outcomes("4,5 !"), []int{4, 5}),
		"a right history":         register("true - 2", false),
		"a failed write":          register("true ! 1", false),
		"a repeated condition":    register("false - 2", true),
		"unordered overwrites":    overwrites("- -", "1", false),
		"a failed last overwrite": overwrites("- !", "1", true),
		"failed appends":          judgeTally(outcomes("! - !"), []int{1, 0}, true, false),
		"a driver that repeats":   judgeTally(outcomes("- -"), doubled, false, true),
	} {
		if verdict != nil {
			t.Errorf("%s: %v", name, verdict)
		}
	}
	for name, verdict := range map[string]error{
		"an empty page":                judgeRows(outcomes("4,5 -"), []int{4, 5}),
		"a short page":                 judgeRows(outcomes("4"), []int{4, 5}),
		"a hidden write":               register("true - 1", true),
		"a wrong condition":            register("false - 2", false),
		"an invented value":            register("true ! 7", false),
		"overwrites that run backward": overwrites("- -", "1", true),
		"lost overwrites":              overwrites("- !", "-", false),
		"an update that counts twice":  judgeTally(outcomes("- !"), doubled, false, false),
		"a lost append":                judgeTally(outcomes("- -"), []int{0}, false, true),
		"appends that run backward":    judgeTally(outcomes("- -"), []int{1, 0}, true, false),
	} {
		if verdict == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
