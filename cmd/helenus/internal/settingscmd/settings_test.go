package settingscmd

import (
	"os"
	"strings"
	"testing"
)

// TestConfigurationPage checks that docs/configuration.md is what the program prints.
func TestConfigurationPage(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	var now strings.Builder
	if err := writeSettings(&now); err != nil {
		t.Fatal(err)
	}
	if string(page) != now.String() {
		t.Error("docs/configuration.md is not what `helenus settings` prints: run make docs")
	}
}
