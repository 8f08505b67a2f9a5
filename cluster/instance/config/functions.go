package config

import "time"

// Functions holds the settings of user functions.
type Functions struct {
	Enabled              bool
	WarnAfter, FailAfter time.Duration
}

var defaultFunctions = Functions{WarnAfter: 500 * time.Millisecond, FailAfter: 1500 * time.Millisecond}

var functionSettings = []setting{
	renamed("enable_user_defined_functions", truth("user_defined_functions_enabled", func(c *Config) *bool { return &c.Functions.Enabled })),
	duration("user_defined_functions_warn_timeout", "user_defined_function_warn_timeout", func(c *Config) *time.Duration { return &c.Functions.WarnAfter }),
	duration("user_defined_functions_fail_timeout", "user_defined_function_fail_timeout", func(c *Config) *time.Duration { return &c.Functions.FailAfter }),
}
