package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/vfs"
)

// settingsName is the file with the settings that were last in force, as sealed JSON. It shows what a restart has changed.
const settingsName = "history-settings.journal"

// loadSettings returns the saved settings, or nil if they are lost.
func loadSettings(fs vfs.FS, dir string) (saved map[string]string) {
	if text, err := vfs.ReadSealed(fs, path.Join(dir, settingsName), 4*maxRecord); err != nil || json.Unmarshal(text, &saved) != nil {
		return nil
	}
	return saved
}

func saveSettings(fs vfs.FS, dir string, settings map[string]string) error {
	text, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	f, err := fs.Create(path.Join(dir, settingsName))
	if err != nil {
		return err
	}
	_, err = f.WriteAt(vfs.Seal(text), 0)
	return errors.Join(err, f.Close())
}

// changedSettings returns an event for each difference.
func changedSettings(old, next map[string]string, at int64) (events []Event) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(next))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if old != nil && old[name] != next[name] {
			text := fmt.Sprintf("%s changed from %.100s to %.100s", name, cmp.Or(old[name], "its default"), cmp.Or(next[name], "its default"))
			events = append(events, Event{At: at, Kind: event.Setting, Text: text})
		}
	}
	return events
}
