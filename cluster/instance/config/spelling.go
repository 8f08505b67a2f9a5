package config

// Spelling returns the value of a setting in a canonical form, so that 60s and 1m compare equal. For an empty value it returns the
// setting's default. A value that cannot be parsed is returned unchanged.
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
