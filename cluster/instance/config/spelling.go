package config

// Spelling returns a value as this package writes it, so that 60s and 1m compare equal. For "" it returns the default. It
// returns a value unchanged if it cannot parse it.
func Spelling(name, value string) string {
	c := Default()
	s, _ := find(name)
	if s == nil {
		return value
	}
	if value == "" && s.current(c) == "" && knownDefaults[name] != "null" {
		value = knownDefaults[name]
	}
	if value != "" {
		if _, err := c.Set(name, name, value); err != nil {
			return value
		}
	}
	return s.current(c)
}
