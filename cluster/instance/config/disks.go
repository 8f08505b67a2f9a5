package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

// setDataDirs sets data_file_directories from a single folder or a list of folders. If there are several folders, they are converted to
// absolute paths and must not overlap.
func setDataDirs(c *Config, v *yaml.Node, _ bool) error {
	if v.Kind != yaml.SequenceNode || len(v.Content) < 2 {
		dir, err := scalar(only(v))
		if err == nil && dir != "" {
			c.DataDir, c.MoreDataDirs = dir, nil
		}
		return err
	}
	dirs, err := words(v)
	if err != nil {
		return err
	}
	for i, dir := range dirs {
		if dir == "" || strings.Contains(dir, "\n") {
			return errors.New("expected the name of a folder in each entry")
		}
		if dir, err = filepath.Abs(dir); err != nil {
			return err
		}
		dirs[i] = filepath.ToSlash(dir)
		for _, other := range dirs[:i] {
			if a, b := dirs[i]+"/", other+"/"; strings.HasPrefix(a, b) || strings.HasPrefix(b, a) {
				return fmt.Errorf("the folders overlap: %s and %s", other, dirs[i])
			}
		}
	}
	c.DataDir, c.MoreDataDirs = dirs[0], dirs[1:]
	return nil
}
