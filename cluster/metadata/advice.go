package metadata

import "cmp"

// loadCommand loads the data folder whose path follows it.
const loadCommand = "helenus sstable load --nodes HOST"

// LoadAdvice tells the operator how to bring the rows of a stopped node's data folder into a running cluster. If the path of the folder
// is not known, pass "". The text consists of whole sentences, and lacks the last full stop.
func LoadAdvice(folder string) string {
	return "To bring the rows of the old folder into the cluster, run `" + loadCommand + " " + cmp.Or(folder, "FOLDER") +
		"` within gc_grace_seconds. Later it needs --force, because deleted rows could come back"
}

// SetAsideAdvice tells the operator what to do with a data folder that a node can no longer use. Nothing shows that other nodes have all
// of its rows, so no message may advise deleting or emptying it. The parameter and the form of the text are those of LoadAdvice.
func SetAsideAdvice(folder string) string {
	if folder != "" {
		folder += " "
	}
	// The command names no path, because the folder has another one after it is set aside.
	return "The data folder " + folder + "may hold the only copy of some rows, so set it aside and do not delete it. " + LoadAdvice("")
}
