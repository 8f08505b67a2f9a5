// Package shellword writes the words of commands that a user will paste into a shell.
package shellword

import "strings"

// Quote returns a text as one word for sh. It adds quotes only if the text needs them.
func Quote(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./:,"
	if text != "" && strings.Trim(text, plain) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
