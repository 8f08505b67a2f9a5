package tuning

import (
	"maps"
	"sync"
)

// Store holds the current values of the settings that can change while a node runs. It is safe for concurrent use.
type Store struct {
	mu       sync.Mutex // guards the rest, and is held while a watcher runs
	values   Values
	shown    map[string]string
	watchers map[*Setting]func(int)
}

// NewStore returns a store that begins with the configured values.
func NewStore(configured Values) *Store {
	s := &Store{values: Values{}, shown: map[string]string{}, watchers: map[*Setting]func(int){}}
	maps.Copy(s.values, configured)
	return s
}

// Get returns the value in force.
func (s *Store) Get(of *Setting) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values.Of(of)
}

// Set changes the value of a setting until the node restarts. The caller must have checked that the value is within the setting's bounds.
func (s *Store) Set(of *Setting, value int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[of], s.shown[of.Name] = value, of.Text(value)
	if f := s.watchers[of]; f != nil {
		f(value)
	}
}

// Watch registers f to be called with each new value of a setting. f must not use the store.
func (s *Store) Watch(of *Setting, f func(int)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watchers[of] = f
}

// Show records the text that system_views.settings displays for the named setting. It is meant for settings that have their own nodetool
// command and are kept outside the store. If the text is empty, the configured value is displayed.
func (s *Store) Show(name, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.shown[name] = text; text == "" {
		delete(s.shown, name)
	}
}

// Shown returns the values for system_views.settings, by name.
func (s *Store) Shown() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.shown)
}
