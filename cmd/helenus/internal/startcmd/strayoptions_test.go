package startcmd

import (
	"log/slog"
	"strings"
	"testing"
)

func TestStrayOptions(t *testing.T) {
	for given, want := range map[string]string{
		"-f -d":                         "-f",
		"-dfit -R":                      "-f -R",
		"-f --rm --name db --network=n": "-f db",
		"-dp /run/pid -Dd=-d -Xmx1G":    "-p /run/pid -Dd=-d -Xmx1G",
		"-p -d --rack -z -h --help":     "-p -d --rack -z -h --help",
		"-f -- -d":                      "-f -- -d",
		// The command refuses these, because the user probably relies on them.
		"--admin-tokenfile=t":                   "--admin-tokenfile=t",
		"--authenticator PasswordAuthenticator": "--authenticator PasswordAuthenticator",
		"--internode-secret=s":                  "--internode-secret=s",
		"--num-tokens=4":                        "--num-tokens=4",
	} {
		var log strings.Builder
		got := strings.Join(withoutStrayOptions(strings.Fields(given), slog.New(slog.NewTextHandler(&log, nil))), " ")
		if got != want || strings.Contains(log.String(), "has no effect") == (got == given) {
			t.Errorf("%s becomes %s, want %s. The log has: %s", given, got, want, &log)
		}
	}
}
