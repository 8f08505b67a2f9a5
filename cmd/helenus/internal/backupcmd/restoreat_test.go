package backupcmd

import (
	"strings"
	"testing"
	"time"
)

func TestParseAt(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 5e8, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"2027-01-04T10:00:00Z":            "2027-01-04T10:00:00Z",
		"2027-01-04 10:00 utc":            "2027-01-04T10:00:00Z",
		"2027-01-04 10:00:00.250000+0000": "2027-01-04T10:00:00.25Z",
		"2027-01-04T10:00:00-05:00":       "2027-01-04T15:00:00Z",
		"9:30 +01":                        "2027-01-04T08:30:00Z",
		"1799056800000001":                "2027-01-04T10:00:00.000001Z",
		"10m ago":                         "2027-01-04T10:50:00Z",
		"1h30m ago":                       "2027-01-04T09:30:00Z",
		"2 Days ago":                      "2027-01-02T11:00:00Z",
		"2027-01-04T10:00:00":             "ambiguous",
		"10:00":                           "ambiguous",
		"10:00 CST":                       "ambiguous",
		"9:00 PM":                         "ambiguous",
		"23:00Z":                          "ambiguous",
		"2027-01-04":                      "is no time",
		"2027-02-30 10:00Z":               "is no time",
		"10m":                             "is no time",
		"-10m ago":                        "is no time",
		"999999 days ago":                 "is no time",
		"1799056800":                      "is no time",
		"":                                "is no time",
	} {
		at, err := parseAt(text, now)
		got := at.UTC().Format(time.RFC3339Nano)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}
