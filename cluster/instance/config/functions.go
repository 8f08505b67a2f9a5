package config

import "time"

// Functions holds the settings of user functions.
type Functions struct {
	Enabled              bool
	WarnAfter, FailAfter time.Duration
}
