package keysource

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestVaultOptions covers what a Vault in development mode cannot show. "make encryption" tests the calls against a real Vault.
func TestVaultOptions(t *testing.T) {
	var kept transitData
	answer := ""
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("X-Vault-Token") != "s.token" || r.Header.Get("X-Vault-Namespace") != "team":
			http.Error(w, `{"errors": ["permission denied"]}`, http.StatusForbidden)
		case answer != "":
			fmt.Fprint(w, answer)
		case r.URL.Path == "/v1/keys/encrypt/k" && json.NewDecoder(r.Body).Decode(&kept) == nil:
			fmt.Fprint(w, `{"data": {"ciphertext": "vault:v7:abc"}}`)
		case r.URL.Path == "/v1/keys/decrypt/k":
			_ = json.NewEncoder(w).Encode(map[string]any{"data": kept})
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	file := func(name string, content []byte) string {
		name = filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	sound := Vault{
		Address: server.URL, TransitKey: "k", Mount: "keys", Namespace: "team", TokenFile: file("token", []byte("s.token\r\n")),
		CAFile: file("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
	}
	if keys, err := Load([]Source{{Vault: &sound}}); err != nil || keys.KeyName() != "vault:k:v7" {
		t.Fatalf("got %q, %v", keys.KeyName(), err)
	}
	for want, change := range map[string]func(*Vault){
		"permission denied":          func(v *Vault) { v.Namespace = "" },
		"certificate":                func(v *Vault) { v.CAFile = "" },
		"404":                        func(v *Vault) { v.Mount = "" },
		"not the name of a transit":  func(v *Vault) { v.TransitKey = "../k" },
		"has no ciphertext":          func(*Vault) { answer = "{}" },
		"does not decrypt what it":   func(*Vault) { answer = `{"data": {"ciphertext": "vault:v1:abc"}}` },
		"and a file has room for 20": func(*Vault) { answer = `{"data": {"ciphertext": "vault:v1:` + strings.Repeat("a", 344) + `"}}` },
	} {
		v := sound
		answer = ""
		change(&v)
		if _, err := Load([]Source{{Vault: &v}}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s.token") {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
