package session

import "strings"

// withoutSecret returns a statement's text without passwords, for traces and lists that others can see. If CREATE or
// ALTER sets a role's password, it removes the password and everything after it. Source:
// org.apache.cassandra.cql3.PasswordObfuscator.
func withoutSecret(text string) string {
	if indexFold(text, "create") < 0 && indexFold(text, "alter") < 0 {
		return text
	}
	return cutAtPassword(text)
}

// cutAtPassword removes everything after the word password.
func cutAtPassword(text string) string {
	const password = "password"
	i := indexFold(text, password)
	if i < 0 {
		return text
	}
	return text[:i+len(password)] + " *******"
}

// indexFold is strings.Index, ignoring case. word must be ASCII.
func indexFold(text, word string) int {
	for i := range len(text) - len(word) + 1 {
		if strings.EqualFold(text[i:i+len(word)], word) {
			return i
		}
	}
	return -1
}
