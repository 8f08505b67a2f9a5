package sweep

import "errors"

// loadFolder stands for helenus sstable load with the data folder of a stopped node, which that command refuses.
func loadFolder(_, _ *node) (string, error) {
	return "", errors.New("there are no tables in this folder")
}
