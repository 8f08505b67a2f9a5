package config

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// TestLoginsOfSinks checks that a sink refuses each option that its login would ignore.
func TestLoginsOfSinks(t *testing.T) {
	const kafka, hook = "kafka: ['b:1'], ", "webhook: 'https://h', "
	const oauth = kafka + "sasl: OAUTHBEARER, client_id: c, client_secret_file: f, token_url: "
	for options, want := range map[string]string{
		oauth + "'https://t', scope: a b, token_ca_file: f, extensions: {pool: p-1}": "<nil>",

		oauth + "t":                                  "a token_url such as",
		oauth + "'http://t', token_ca_file: f":       "begins with https",
		oauth + "'https://t', extensions: {auth: x}": "no valid extension",
		oauth + "'https://t', extensions: [a]":       "names with their values",
		kafka + "sasl: aws-msk-iam":                  "<nil>",
		kafka + "sasl: aws-msk-iam, username: u":     "takes no username",
		kafka + "sasl: plain, username: u":           "all of sasl",
		kafka + "authorization_file: f":              "option of webhook",
		hook + "authorization_file: f":               "<nil>",
		hook + "secret_file: f, scope: s":            "need sasl: oauthbearer",
		hook:                                         "expected a secret_file",
	} {
		var document yaml.Node
		if err := yaml.Unmarshal([]byte("{"+options+"}"), &document); err != nil {
			t.Fatal(err)
		}
		if _, err := parseSink(document.Content[0]); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", options, err)
		}
	}
}
