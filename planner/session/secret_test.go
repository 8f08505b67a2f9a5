package session

import "testing"

func TestWithoutSecret(t *testing.T) {
	for text, want := range map[string]string{
		"CREATE ROLE r WITH LOGIN = true AND PASSWORD = 'x'": "CREATE ROLE r WITH LOGIN = true AND PASSWORD *******",
		"/* İ */ alter user r with hashed password 'x'":      "/* İ */ alter user r with hashed password *******",
		"SELECT password FROM ks.logins":                     "SELECT password FROM ks.logins",
		"ALTER ROLE r":                                       "ALTER ROLE r",
		"":                                                   "",
	} {
		if got := withoutSecret(text); got != want {
			t.Errorf("%s: %s", text, got)
		}
	}
}
